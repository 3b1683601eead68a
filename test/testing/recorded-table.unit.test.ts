import { DynamoDBClient, GetItemCommand } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient, GetCommand } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { describe, expect, it, onTestFinished } from 'vitest'
import { defineConsumer, type Transaction } from '../../lib/index.js'
import { recordConsumer, recordOutbox } from '../../lib/testing/index.js'
import { orderPaid, payment } from '../support/events.js'

const client = new DynamoDBClient({})
const documents = DynamoDBDocumentClient.from(client)

/** Mocks both classes, and returns a function that lists the calls that reached them. */
function mockClients(): () => unknown[] {
  const [ofDocuments, ofClient] = [mockClient(DynamoDBDocumentClient), mockClient(DynamoDBClient)]
  ofDocuments.on(GetCommand).resolves({ Item: { left: 3 } })
  ofClient.on(GetItemCommand).resolves({ Item: { name: { S: 'tea' } } })
  onTestFinished(() => {
    ofDocuments.restore()
    ofClient.restore()
  })
  return () => [...ofDocuments.calls(), ...ofClient.calls()].map(({ args }) => args[0].constructor)
}

async function reserve(tx: Transaction): Promise<string> {
  const stock = await documents.send(new GetCommand({ TableName: 'stock', Key: { pk: 'a' } }))
  const product = await client.send(new GetItemCommand({ TableName: 'products', Key: { pk: { S: 'a' } } }))
  tx.put({ Item: { pk: product.Item?.['name']?.S, sk: '-', left: stock.Item?.['left'] } })
  tx.publish(payment('o-2'))
  return 'reserved'
}

describe.each(['before', 'after'])('with aws-sdk-client-mock set up %s the recorder', (when) => {
  function setUp<Recorder>(record: () => Recorder) {
    const early = when === 'before' ? mockClients() : undefined
    return { ...record(), calls: early ?? mockClients() }
  }

  it("recordOutbox records a repeated request once, and only the callback's reads reach the mocks", async () => {
    const { outbox, writes, events, calls } = setUp(recordOutbox)
    const request = () => outbox.transact(reserve, { idempotency: { key: 'k', input: 1 } })
    expect([await request(), await request()]).toEqual(['reserved', 'reserved'])
    expect(writes).toMatchObject([{ Put: { Item: { pk: 'tea', left: 3 } } }])
    expect(events).toHaveLength(1)
    expect(calls()).toEqual([GetCommand, GetItemCommand])
  })

  it("recordConsumer holds and skips events, and only the handler's reads reach the mocks", async () => {
    const stock = defineConsumer('Stock', { events: [orderPaid], effects: 'transaction', order: 'fromFirst' })
    const { deliver, writes, events, held, calls } = setUp(() =>
      recordConsumer(stock, () => ({ OrderPaid: async (_, tx) => void (await reserve(tx)) })),
    )
    const first = payment('o-1', 1)
    await deliver(first, first, payment('o-1', 3))
    expect(writes).toMatchObject([{ Put: { Item: { pk: 'tea', left: 3 } } }])
    expect([events.length, held.length]).toEqual([1, 1])
    expect(calls()).toEqual([GetCommand, GetItemCommand])
  })
})
