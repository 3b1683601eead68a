import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { compileFunction } from 'node:vm'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { SQS } from '@aws-sdk/client-sqs'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import { type App, Stack } from 'aws-cdk-lib'
import { CfnAlarm } from 'aws-cdk-lib/aws-cloudwatch'
import { transformSync } from 'esbuild'
import { Outbox } from 'serverless-outbox'
import { LocalCloud, loadIamSimulator } from 'serverless-outbox/local'
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { SEED } from '../../local/test/support/seed.js'
import { block, FAILURES, guideShop } from './guide-shop.js'
import { orderPaid, orderPlaced } from './guide-shop-events.js'

let app: App
let cloud: LocalCloud
let client: DynamoDBClient
let sqs: SQS

const mailed: string[] = []
let mailStatus = 200
const mailService = createServer(async (request, response) => {
  const orderId = await text(request)
  if (mailStatus === 200) mailed.push(orderId)
  response.writeHead(mailStatus, { connection: 'close' }).end()
})

// The timeout is long because five functions are bundled.
beforeAll(async () => {
  await once(mailService.listen(0, '127.0.0.1'), 'listening')
  app = await guideShop(`http://127.0.0.1:${(mailService.address() as AddressInfo).port}`)
  cloud = await LocalCloud.start({
    assembly: app.synth().directory,
    authoriser: await loadIamSimulator(),
    seed: SEED,
  })
  client = new DynamoDBClient(cloud.clientConfig)
  sqs = new SQS(cloud.clientConfig)
})

function fixTheCause(): void {
  mailStatus = 200
  cloud.faults.clear()
}

afterEach(fixTheCause)

afterAll(async () => {
  mailService.close()
  for (const one of [client, sqs]) one?.destroy()
  await cloud?.stop()
})

/** @returns the event's ID */
async function placeOrder(aggregateId: string): Promise<string> {
  const tableName = cloud.physicalId('Shop/Outbox/Table')
  const outbox = new Outbox({ client, tableName, source: 'shop.orders', clock: cloud.clock })
  const event = orderPlaced.create({ aggregateId, data: { total: 20 } })
  await outbox.transact((tx) => tx.publish(event))
  await cloud.quiet()
  return event.eventId
}

async function itemOf(table: string, Key: Record<string, string>): Promise<Record<string, unknown>> {
  return (await DynamoDBDocument.from(client).get({ TableName: cloud.physicalId(table), Key })).Item ?? {}
}

async function messagesIn(QueueUrl: string): Promise<number> {
  const { Attributes = {} } = await sqs.getQueueAttributes({ QueueUrl, AttributeNames: ['All'] })
  return (
    Number(Attributes.ApproximateNumberOfMessages) + Number(Attributes.ApproximateNumberOfMessagesNotVisible)
  )
}

describe('a service with a plain rule', () => {
  const revenue = async (): Promise<number> =>
    Number((await itemOf('Finance/Table', { pk: 'REVENUE' }))['amount'] ?? 0)

  it('gets the event, and skips its duplicate', async () => {
    const before = await revenue()
    const eventId = await placeOrder('42')
    const detail = cloud.events().find(({ detailText }) => detailText.includes(eventId))?.detailText ?? ''
    expect(JSON.parse(detail)).toMatchObject({
      metadata: { eventId, aggregateId: '42' },
      data: { total: 20 },
    })
    expect(await revenue()).toBe(before + 20)

    const message = { body: `{"id":"another","detail":${detail}}` }
    expect(await cloud.invoke('Finance/Function', { Records: [message] })).toMatchObject({ kind: 'success' })
    expect(await revenue()).toBe(before + 20)
  })

  it('does not take a failed write for a duplicate', async () => {
    const before = await revenue()
    cloud.faults.inject({ service: 'dynamodb', caller: 'Finance/Function', kind: 'throttle' })
    await placeOrder('43')
    expect(await revenue()).toBe(before)

    fixTheCause()
    await cloud.clock.advance('4m')
    expect(await revenue()).toBe(before + 20)
  })
})

describe('in the SQS console', () => {
  async function queueNamed(QueueNamePrefix: string): Promise<{ url: string; arn: string | undefined }> {
    const { QueueUrls = [] } = await sqs.listQueues({ QueueNamePrefix })
    expect(QueueUrls, QueueNamePrefix).toHaveLength(1)
    const [url = ''] = QueueUrls
    const { Attributes } = await sqs.getQueueAttributes({ QueueUrl: url, AttributeNames: ['QueueArn'] })
    return { url, arn: Attributes?.QueueArn }
  }

  /** Makes the console's calls for the page's steps, with the names from one row of its table. */
  async function followSteps(row: string, orderId: string, reason: string): Promise<void> {
    const [, cells = ''] = readFileSync(FAILURES, 'utf8').split(`\n| ${row} `)
    const [, from = '', , to = '', , attribute = ''] = cells.split('`')
    const [source, destination] = [await queueNamed(from), await queueNamed(to)]
    const eventId = await placeOrder(orderId)

    const poll = { QueueUrl: source.url, MessageAttributeNames: ['All'], VisibilityTimeout: 0 }
    expect((await sqs.receiveMessage(poll)).Messages).toMatchObject([
      {
        Body: expect.stringMatching(/"total": ?20/),
        MessageAttributes: {
          eventId: { StringValue: eventId },
          attempts: { StringValue: '1' },
          [attribute]: { StringValue: reason },
        },
      },
    ])

    fixTheCause()
    await sqs.startMessageMoveTask({ SourceArn: source.arn })
    await cloud.clock.advance('5s')
    const { Results } = await sqs.listMessageMoveTasks({ SourceArn: source.arn })
    expect(Results).toMatchObject([{ Status: 'FAILED' }])
    expect(mailed).not.toContain(orderId)

    await sqs.startMessageMoveTask({ SourceArn: source.arn, DestinationArn: destination.arn })
    await cloud.clock.advance('2m')
    expect(mailed.filter((id) => id === orderId)).toHaveLength(1)
    expect(await messagesIn(source.url)).toBe(0)
  }

  it('an outbox with one consumer has seven queues', async () => {
    expect((await sqs.listQueues({ QueueNamePrefix: 'Shop-' })).QueueUrls).toHaveLength(7)
  })

  it("you can find, read and redrive a consumer's dead letter", async () => {
    mailStatus = 422
    await followSteps('the consumer `Mail`', '44', 'AddressRejected')
  })

  it("you can find, read and redrive the outbox's dead letter", async () => {
    cloud.faults.inject({
      service: 'events',
      operation: 'PutEvents',
      caller: 'Shop/Outbox/Relay',
      kind: 'partial',
      code: 'MalformedDetail',
    })
    await followSteps('the outbox', '45', 'MalformedDetail')
  })
})

describe('the samples that read', () => {
  const put = (table: string, Item: Record<string, unknown>): Promise<unknown> =>
    DynamoDBDocument.from(client).put({ TableName: cloud.physicalId(table), Item })

  async function outboxAs(writer: string): Promise<Outbox> {
    const client = new DynamoDBClient(await cloud.clientConfigAs(writer))
    onTestFinished(() => client.destroy())
    const tableName = cloud.physicalId('Shop/Outbox/Table')
    return new Outbox({ client, tableName, source: 'shop.orders', clock: cloud.clock })
  }

  async function pay(writer: string, id: string, requestKey: string): Promise<void> {
    const scope = { outbox: await outboxAs(writer), orderPaid, id, userId: 'ada', requestKey }
    const sample = block('docs/guide/02-write.md', 'tx.get').replace('await', 'return')
    const { code } = transformSync(sample, { loader: 'ts' })
    await compileFunction(code, Object.keys(scope))(...Object.values(scope))
  }

  it('`grantReadWrite` is enough on the guarded table, and two requests pay an order once', async () => {
    const Key = { pk: 'ORDER#50', sk: 'ORDER' }
    await put('Shop/Outbox/Table', { ...Key, version: 1, total: 20 })
    const results = await Promise.allSettled(['a', 'b'].map((key) => pay('Shop/ReadWrite', '50', key)))
    expect(results.filter(({ status }) => status === 'rejected')).toMatchObject([
      { reason: { message: 'The order cannot be paid' } },
    ])
    expect(await itemOf('Shop/Outbox/Table', Key)).toMatchObject({ version: 2, total: 20, paid: true })

    const outbox = await outboxAs('Shop/ReadWrite')
    await outbox.transact(async (tx) => {
      await tx.get({ Key: { pk: 'ONLY-READ', sk: 'ONLY-READ' } })
      if (await tx.get({ Key })) tx.delete({ Key })
    })
    expect(await itemOf('Shop/Outbox/Table', Key)).toEqual({})
  })

  it('`grantWrite` is denied, with the permissions and the grant that are needed', async () => {
    await expect(pay('Shop/Write', '51', 'c')).rejects.toThrow(
      /GetItem.*UpdateItem.*ConditionCheckItem.*grantReadWrite/,
    )
  })

  it("the page's grant is enough to give away the last gift, and then none", async () => {
    await put('Shop/Outbox/Table', { pk: 'STOCK#mug', sk: 'STOCK', left: 1 })
    for (const id of ['52', '53']) await placeOrder(id)
    expect(await itemOf('Shop/Outbox/Table', { pk: 'GIFT#52', sk: 'GIFT' })).not.toEqual({})
    expect(await itemOf('Shop/Outbox/Table', { pk: 'GIFT#53', sk: 'GIFT' })).toEqual({})
    expect(await messagesIn(cloud.physicalId('Warehouse/gifts/Consumer/Queue'))).toBe(0)
  })

  it('a second event for a unique key has no effect, and is neither retried nor a dead letter', async () => {
    const outbox = await outboxAs('Shop/Write')
    for (const total of [1, 2]) {
      await outbox.transact((tx) => tx.publish(orderPaid.create({ aggregateId: '54', data: { total } })))
      await cloud.quiet()
    }
    expect(await itemOf('Shop/Outbox/Table', { pk: 'BOOKING#54', sk: 'BOOKING' })).toMatchObject({ total: 1 })
    for (const queue of ['Queue', 'DeadLetterQueue'])
      expect(await messagesIn(cloud.physicalId(`Warehouse/books/Consumer/${queue}`))).toBe(0)
  })
})

describe('a construct of your own, in another stack', () => {
  it('keeps its table up to date', async () => {
    await placeOrder('46')
    const key = { pk: 'SHIPMENT#46', sk: 'SHIPMENT' }
    expect(await itemOf('Warehouse/Shipments/Table', key)).toEqual({
      ...key,
      total: 20,
      obRevision: expect.any(String),
    })
  })

  it("holds its consumer's alarms, which notify the outbox's topic", () => {
    const view = app.node.findChild('Warehouse').node.findChild('Shipments')
    const alarms = view.node.findAll().filter((node) => node instanceof CfnAlarm)
    expect(alarms).not.toEqual([])
    for (const { alarmActions } of alarms)
      expect(JSON.stringify(Stack.of(view).resolve(alarmActions))).toMatch(/Shop.*Alarms/)
  })
})
