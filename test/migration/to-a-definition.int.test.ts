import { mkdtemp, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { GetQueueAttributesCommand, SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { DynamoDBDocumentClient, GetCommand } from '@aws-sdk/lib-dynamodb'
import { App, Stack } from 'aws-cdk-lib'
import { AttributeType, Table } from 'aws-cdk-lib/aws-dynamodb'
import { Code } from 'aws-cdk-lib/aws-lambda'
import { CfnSchedule } from 'aws-cdk-lib/aws-scheduler'
import { Outbox, type OutboxEvent } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { expect, it, onTestFinished } from 'vitest'
import { startEnforcedCloud } from '../../local/test/support/enforced-cloud.js'
import { handlerBundle } from '../../scripts/handler-bundle.js'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { thingHappened } from '../support/events.js'
import { ledger, shipping } from './moved-consumers.js'

// The folder is removed with the other temporary files of the test run.
const folder = await mkdtemp(join(tmpdir(), 'outbox-moved-'))
const { code } = await handlerBundle(
  fileURLToPath(new URL('../..', import.meta.url)),
  fileURLToPath(new URL('moved-consumers.ts', import.meta.url)),
)
await writeFile(join(folder, 'index.mjs'), code)

/** The construct IDs of the consumers, by their functions. */
const CONSUMERS = { Shipping: 'ShippingConsumer', Ledger: 'Ledger' } as const

function assemblyOf(FORM: 'older' | 'definition'): string {
  const app = new App({ context: { 'aws:cdk:enable-path-metadata': true } })
  const stack = new Stack(app, 'Shop')
  const outbox = new TransactionalOutbox(stack, 'Outbox', { source: 'shop', monitoring: false })
  const table = new Table(stack, 'Data', {
    partitionKey: { name: 'pk', type: AttributeType.STRING },
    timeToLiveAttribute: 'expiresAt',
  })
  const propsOf = (CONSUMER: keyof typeof CONSUMERS) => {
    const handler = handlerFunction(stack, CONSUMER, {
      code: Code.fromAsset(folder),
      environment: { CONSUMER, FORM },
    })
    table.grant(handler, 'dynamodb:UpdateItem')
    return { handler, inbox: { table, keys: { partitionKey: 'pk' } } }
  }
  if (FORM === 'older') {
    outbox.addConsumer('ShippingConsumer', { ...propsOf('Shipping'), events: [thingHappened] })
    outbox.addConsumer('Ledger', { ...propsOf('Ledger'), allEventsOf: 'Thing', hold: {} })
  } else {
    outbox.addConsumer(shipping, {
      ...propsOf('Shipping'),
      id: 'ShippingConsumer',
      consumerName: 'ShippingConsumer',
    })
    outbox.addConsumer(ledger, propsOf('Ledger'))
  }
  // The relay delivers every event here. The sweeper and the keepers would only cost CPU.
  for (const node of stack.node.findAll()) if (node instanceof CfnSchedule) node.state = 'DISABLED'
  return app.synth().directory
}

async function setUp(assembly: string) {
  const cloud = await startEnforcedCloud({ assembly })
  const documents = DynamoDBDocumentClient.from(new DynamoDBClient(cloud.clientConfig))
  const sqs = new SQSClient(cloud.clientConfig)
  onTestFinished(async () => {
    await cloud.stop()
    documents.destroy()
    sqs.destroy()
  })
  const tableName = cloud.physicalId('Shop/Outbox/Table')
  const outbox = new Outbox({ tableName, source: 'shop', client: documents })
  const queues = (id: string): string[] =>
    Object.values(CONSUMERS).map((consumer) => cloud.physicalId(`Shop/Outbox/${consumer}/${id}`))
  return {
    cloud,
    queues,
    publish: (event: OutboxEvent) => outbox.transact((tx) => tx.publish(event)),
    async duplicate(event: OutboxEvent): Promise<void> {
      const MessageBody = JSON.stringify({ ...eventBridgeEvent(event), source: 'shop' })
      for (const QueueUrl of queues('Queue'))
        await sqs.send(new SendMessageCommand({ QueueUrl, MessageBody }))
    },
    async messagesIn(QueueUrl: string): Promise<number> {
      const { Attributes = {} } = await sqs.send(
        new GetQueueAttributesCommand({
          QueueUrl,
          AttributeNames: ['ApproximateNumberOfMessages', 'ApproximateNumberOfMessagesNotVisible'],
        }),
      )
      return Object.values(Attributes).reduce((sum, count) => sum + Number(count), 0)
    },
    async history(consumer: keyof typeof CONSUMERS, aggregateId: string): Promise<number[]> {
      const Key = { pk: `HISTORY#${consumer}#${aggregateId}` }
      const TableName = cloud.physicalId('Shop/Data')
      const { Item } = await documents.send(new GetCommand({ TableName, Key, ConsistentRead: true }))
      return Item?.['history'] ?? []
    },
  }
}

const happened = (aggregateId: string, aggregateVersion: number): OutboxEvent =>
  thingHappened.create({ aggregateId, aggregateVersion, data: { text: 'x' } })

const ascending = (versions: readonly number[]): number[] => versions.toSorted((a, b) => a - b)

it('consumers move to a definition and back under load, and every event has one effect', async () => {
  const older = assemblyOf('older')
  const { cloud, queues, publish, duplicate, messagesIn, history } = await setUp(older)
  const before = [queues('Queue'), queues('DeadLetterQueue')]
  const load: OutboxEvent[] = []
  const publishNext = (): Promise<unknown> => {
    const event = happened('busy', load.length + 1)
    load.push(event)
    return publish(event)
  }

  for (const [step, assembly] of [assemblyOf('definition'), older].entries()) {
    // One event waits in each queue: for its next try in Shipping's, and for version 1 in Ledger's.
    const waiting = `waiting-${step}`
    const repair = cloud.faults.inject({
      caller: 'Shop/Shipping',
      service: 'dynamodb',
      kind: 'error',
      code: 'AccessDeniedException',
    })
    await publish(happened(waiting, 2))
    await cloud.clock.advance('2s')
    repair()
    expect(await Promise.all(queues('Queue').map(messagesIn)), `before step ${step}`).toEqual([1, 1])

    // Each change that can affect a consumer waits for one event, and runs concurrently with the next.
    let running = publishNext()
    await cloud.deploy(assembly, {
      onChange: async ({ type }) => {
        if (!/^AWS::(SQS::Queue|Lambda::Function|IAM::Policy)$/.test(type)) return
        await running
        running = publishNext()
      },
    })
    await running
    await cloud.clock.advance('2s')
    // The inbox knows the events that were handled before, during and after each deployment.
    for (const event of load) await duplicate(event)
    await publish(happened(waiting, 1))
    await cloud.clock.advance('7m')

    const versions = load.map((_, index) => index + 1)
    expect(await history('Ledger', 'busy'), `step ${step}`).toEqual(versions)
    expect(await history('Ledger', waiting), `step ${step}`).toEqual([1, 2])
    expect(ascending(await history('Shipping', 'busy')), `step ${step}`).toEqual(versions)
    expect(ascending(await history('Shipping', waiting)), `step ${step}`).toEqual([1, 2])
    expect([queues('Queue'), queues('DeadLetterQueue')]).toEqual(before)
    expect(await Promise.all(before.flat().map(messagesIn)), `step ${step}`).toEqual([0, 0, 0, 0])
  }
})
