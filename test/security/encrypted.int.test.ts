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
import { Outbox } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import type { LocalCloud } from 'serverless-outbox/local'
import { expect, it, onTestFinished } from 'vitest'
import { newFence } from '../../lib/store/row.js'
import { startEnforcedCloud } from '../support/cloud/enforced-cloud.js'
import { editRow, readRows } from '../support/cloud/rows.js'
import { thingHappened } from '../support/events.js'

interface KeyStatement {
  readonly Principal: { readonly Service?: unknown; readonly AWS?: unknown }
  readonly Action: string | readonly string[]
  readonly Condition?: Readonly<Record<string, Readonly<Record<string, unknown>>>>
}

interface Fixture {
  readonly cloud: LocalCloud
  readonly documents: DynamoDBDocumentClient
  readonly tableName: string
  readonly outbox: Outbox
  readonly messages: (path: string) => Promise<readonly string[]>
  readonly handled: () => string
}

/** @param keeps which statements of the key's policy stay */
async function start(keeps: (statement: KeyStatement) => boolean = () => true): Promise<Fixture> {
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
  outbox.addConsumer('Shipping', {
    events: [thingHappened],
    inbox: true,
    handler: new LambdaFunction(stack, 'Handler', {
      runtime: Runtime.NODEJS_24_X,
      handler: 'index.handler',
      code: Code.fromAsset(folder, { exclude: ['assembly'] }),
    }),
  })
  const resource = encryptionKey.node.defaultChild as CfnKey
  const policy = stack.resolve(resource.keyPolicy) as { readonly Statement: readonly KeyStatement[] }
  const Statement = policy.Statement.filter(keeps)
  expect(Statement.length).toBeLessThanOrEqual(policy.Statement.length)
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

const happened = (text: string) => thingHappened.create({ aggregateId: text, data: { text } })
const isFor = (service: string) => (statement: KeyStatement) =>
  JSON.stringify(statement.Principal).includes(service)
const isOfQueues = (statement: KeyStatement): boolean =>
  isFor('events.amazonaws.com')(statement) &&
  statement.Condition?.['StringEquals']?.['kms:EncryptionContext:aws:events:event-bus:arn'] === undefined

it('with a key on everything, in a VPC, an event is delivered, consumed, archived; a dead one is told and redriven', async () => {
  const fixture = await start()
  const { cloud, outbox, messages, handled } = fixture
  const event = happened('whole')
  const broken = happened('broken')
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

  await editRow(fixture, broken, { obDetail: detail })
  const queues = new SQSClient(cloud.clientConfig)
  onTestFinished(() => queues.destroy())
  await queues.send(
    new SendMessageCommand({ QueueUrl: cloud.physicalId('Shop/Outbox/RedriveQueue'), MessageBody: notice }),
  )
  await cloud.clock.advance('3m')
  expect(handled()).toContain(broken.eventId)

  await editRow(fixture, event, { obDue: newFence(cloud.clock.now() - 2 * 60 * 60 * 1000) })
  await cloud.clock.advance('3m')
  expect((await readRows(fixture)).map(({ sk }) => sk)).not.toContain(event.eventId)
  const objects = new S3Client({ ...cloud.clientConfig, forcePathStyle: true })
  onTestFinished(() => objects.destroy())
  const { KeyCount } = await objects.send(
    new ListObjectsV2Command({ Bucket: cloud.physicalId('Shop/Outbox/Archive') }),
  )
  expect(KeyCount).toBe(1)
})

it('without the statement for queues, what is published waits in the undelivered queue, which the key does not encrypt', async () => {
  const fixture = await start((statement) => !isOfQueues(statement))
  const { cloud, outbox, messages, handled } = fixture
  const event = happened('undelivered')
  await outbox.transact((tx) => tx.publish(event))
  await cloud.clock.advance('5m')
  const [row] = await readRows(fixture)
  expect(row).toMatchObject({ obStatus: 'PUBLISHED' })
  expect(handled()).not.toContain(event.eventId)
  expect((await messages('Shop/Outbox/Shipping/UndeliveredQueue')).join()).toContain(event.eventId)
})

it('without any statement for EventBridge, an event that it accepted is in the dead-letter queue of the bus', async () => {
  const fixture = await start((statement) => !isFor('events.amazonaws.com')(statement))
  const { cloud, outbox, messages, handled } = fixture
  const event = happened('unreadable')
  await outbox.transact((tx) => tx.publish(event))
  await cloud.clock.advance('1m')
  expect(handled()).not.toContain(event.eventId)
  expect((await messages('Shop/Outbox/EventBusDeadLetterQueue')).join()).toContain(event.eventId)
})

it('without the statement for CloudWatch Logs the deployment fails, and names the log', async () => {
  await expect(start((statement) => !isFor('logs.')(statement))).rejects.toThrow(
    /RelayLogs.*does not let CloudWatch Logs use it/s,
  )
})

it('without the account behind it, the key opens to no role: events wait, and none is lost', async () => {
  const fixture = await start((statement) => statement.Principal.AWS === undefined)
  const { cloud, outbox } = fixture
  await outbox.transact((tx) => tx.publish(happened('waiting')))
  await cloud.clock.advance('5m')
  const [row] = await readRows(fixture)
  expect(row).toMatchObject({ obStatus: 'PENDING' })
})
