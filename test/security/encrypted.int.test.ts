import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { ListObjectsV2Command, S3Client } from '@aws-sdk/client-s3'
import { ReceiveMessageCommand, SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { App, Duration, Stack } from 'aws-cdk-lib'
import { IpAddresses, SubnetType, Vpc } from 'aws-cdk-lib/aws-ec2'
import { type CfnKey, Key } from 'aws-cdk-lib/aws-kms'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { defineConsumer, Outbox } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import type { LocalCloud } from 'serverless-outbox/local'
import { expect, it, onTestFinished } from 'vitest'
import { newFence } from '../../lib/store/row.js'
import { startEnforcedCloud } from '../../local/test/support/enforced-cloud.js'
import { editRow, readRows } from '../support/cloud/rows.js'
import { thingHappened } from '../support/events.js'

interface KeyStatement {
  readonly Principal: { readonly Service?: unknown; readonly AWS?: unknown }
  readonly Action: string | readonly string[]
  readonly Condition?: Readonly<Record<string, Readonly<Record<string, unknown>>>>
}

interface Setup {
  readonly cloud: LocalCloud
  readonly documents: DynamoDBDocumentClient
  readonly tableName: string
  readonly outbox: Outbox
  readonly messages: (path: string) => Promise<readonly string[]>
  readonly handled: () => string
}

/** @param keeps selects the statements that stay in the key's policy */
async function setUp(keeps: (statement: KeyStatement) => boolean = () => true): Promise<Setup> {
  const folder = await mkdtemp(join(tmpdir(), 'outbox-encrypted-'))
  await writeFile(
    join(folder, 'index.mjs'),
    'export const handler = async ({ Records }) => Records.forEach(({ body }) => console.log(body))',
  )
  const app = new App({
    outdir: join(folder, 'assembly'),
    context: { 'aws:cdk:enable-path-metadata': true },
  })
  const stack = new Stack(app, 'Shop', { env: { region: 'us-east-1' } })
  const encryptionKey = new Key(stack, 'Key')
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    verify: true,
    source: 'guarantees',
    encryptionKey,
    archive: true,
    retention: Duration.hours(25),
    monitoring: false,
    vpc: new Vpc(stack, 'Vpc', {
      ipAddresses: IpAddresses.cidr('10.0.0.0/16'),
      natGateways: 0,
      subnetConfiguration: [{ name: 'inner', subnetType: SubnetType.PRIVATE_ISOLATED }],
    }),
  })
  outbox.addConsumer(defineConsumer('Shipping', { events: [thingHappened], effects: 'transaction' }), {
    handler: new LambdaFunction(stack, 'Handler', {
      runtime: Runtime.NODEJS_26_X,
      handler: 'index.handler',
      code: Code.fromAsset(folder, { exclude: ['assembly'] }),
    }),
  })
  const resource = encryptionKey.node.defaultChild as CfnKey
  const policy = stack.resolve(resource.keyPolicy) as { readonly Statement: readonly KeyStatement[] }
  const Statement = policy.Statement.filter(keeps)
  resource.keyPolicy = { Version: '2012-10-17', Statement }
  app.synth()

  const cloud = await startEnforcedCloud({ assembly: join(folder, 'assembly') })
  const documents = DynamoDBDocumentClient.from(new DynamoDBClient(cloud.clientConfig))
  const queues = new SQSClient(cloud.clientConfig)
  onTestFinished(async () => {
    await cloud.stop()
    documents.destroy()
    queues.destroy()
    await rm(folder, { recursive: true })
  })
  const tableName = cloud.physicalId('Shop/Outbox/Table')
  return {
    cloud,
    documents,
    tableName,
    outbox: new Outbox({ tableName, source: 'guarantees', client: documents }),
    messages: async (path) => {
      const { Messages = [] } = await queues.send(
        new ReceiveMessageCommand({ QueueUrl: cloud.physicalId(path), MaxNumberOfMessages: 10 }),
      )
      return Messages.map(({ Body = '' }) => Body)
    },
    handled: () => cloud.logLines('Shop/Handler').join('\n'),
  }
}

const makeEvent = (text: string) => thingHappened.create({ aggregateId: text, data: { text } })
const isFor = (service: string) => (statement: KeyStatement) =>
  JSON.stringify(statement.Principal).includes(service)
const isForQueues = (statement: KeyStatement): boolean =>
  isFor('events.amazonaws.com')(statement) &&
  statement.Condition?.['StringEquals']?.['kms:EncryptionContext:aws:events:event-bus:arn'] === undefined

it('with a customer managed key and a VPC, events are delivered, consumed, redriven and archived', async () => {
  const setup = await setUp()
  const { cloud, outbox, messages, handled } = setup
  const event = makeEvent('whole')
  const broken = makeEvent('broken')
  const [item] = await outbox.batch().add(broken).items()
  const { Item: row = {} } = item?.Put ?? {}
  const detail = row['obDetail']
  row['obDetail'] = 'broken'
  await outbox.transact((tx) => {
    tx.publish(event)
    tx.put({ Item: row })
  })
  await cloud.clock.advance('2m')
  expect(handled()).toContain(event.eventId)
  const [notice = ''] = await messages('Shop/Outbox/DeadLetterQueue')
  expect(notice).toContain(broken.eventId)

  await editRow(setup, broken, { obDetail: detail })
  const queues = new SQSClient(cloud.clientConfig)
  onTestFinished(() => queues.destroy())
  await queues.send(
    new SendMessageCommand({ QueueUrl: cloud.physicalId('Shop/Outbox/RedriveQueue'), MessageBody: notice }),
  )
  await cloud.clock.advance('3m')
  expect(handled()).toContain(broken.eventId)

  await editRow(setup, event, { obDue: newFence(cloud.clock.now() - 2 * 60 * 60 * 1000) })
  await cloud.clock.advance('3m')
  expect((await readRows(setup)).map(({ sk }) => sk)).not.toContain(event.eventId)
  const objects = new S3Client({ ...cloud.clientConfig, forcePathStyle: true })
  onTestFinished(() => objects.destroy())
  const { KeyCount } = await objects.send(
    new ListObjectsV2Command({ Bucket: cloud.physicalId('Shop/Outbox/Archive') }),
  )
  expect(KeyCount).toBe(1)
})

it("without the key's statement for queues, a published event ends up in the undelivered queue", async () => {
  const setup = await setUp((statement) => !isForQueues(statement))
  const { cloud, outbox, messages, handled } = setup
  const event = makeEvent('undelivered')
  await outbox.transact((tx) => tx.publish(event))
  await cloud.clock.advance('5m')
  const [row] = await readRows(setup)
  expect(row).toMatchObject({ obStatus: 'PUBLISHED' })
  expect(handled()).not.toContain(event.eventId)
  expect((await messages('Shop/Outbox/Shipping/UndeliveredQueue')).join()).toContain(event.eventId)
})

it("without the key's statements for EventBridge, an accepted event ends up in the bus's dead-letter queue", async () => {
  const setup = await setUp((statement) => !isFor('events.amazonaws.com')(statement))
  const { cloud, outbox, messages, handled } = setup
  const event = makeEvent('unreadable')
  await outbox.transact((tx) => tx.publish(event))
  await cloud.clock.advance('1m')
  expect(handled()).not.toContain(event.eventId)
  expect((await messages('Shop/Outbox/EventBusDeadLetterQueue')).join()).toContain(event.eventId)
})

it("without the key's statement for CloudWatch Logs, the deployment fails and names the log group", async () => {
  await expect(setUp((statement) => !isFor('logs.')(statement))).rejects.toThrow(
    /RelayLogs.*does not let CloudWatch Logs use it/s,
  )
})

it("without the key's statement for the account, no role can use the key, and events stay PENDING", async () => {
  const setup = await setUp((statement) => statement.Principal.AWS === undefined)
  const { cloud, outbox } = setup
  await outbox.transact((tx) => tx.publish(makeEvent('waiting')))
  await cloud.clock.advance('5m')
  const [row] = await readRows(setup)
  expect(row).toMatchObject({ obStatus: 'PENDING' })
})
