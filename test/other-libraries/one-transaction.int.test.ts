import { randomUUID } from 'node:crypto'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { ScanCommand } from '@aws-sdk/lib-dynamodb'
import { PutTransaction } from 'dynamodb-toolbox/entity/actions/transactPut'
import { Outbox } from 'serverless-outbox'
import { afterAll, describe, expect, it } from 'vitest'
import { sampleWith } from '../docs/stack-samples.js'
import { setUpCliCloud } from '../support/cli/cli-cloud.js'
import { documentClientWriter } from './document-client-writer.js'
import { electroDbShop, electroDbWriter } from './electrodb-writer.js'
import { lowLevelWriter } from './low-level-writer.js'
import { toolboxOrders, toolboxWriter } from './toolbox-writer.js'
import { orderPlaced } from './writer.js'

const { cloud, documents, tableName } = await setUpCliCloud()
const client = new DynamoDBClient(cloud.clientConfig)
afterAll(() => client.destroy())
const outbox = new Outbox({ tableName, source: 'shop', client: documents })

/** Returns the order's item and the rows of its events. */
async function itemsOf(orderId: string): Promise<Record<string, unknown>[]> {
  const { Items = [] } = await documents.send(
    new ScanCommand({
      TableName: tableName,
      ConsistentRead: true,
      FilterExpression: 'contains(pk, :id)',
      ExpressionAttributeValues: { ':id': orderId },
    }),
  )
  return Items
}

/** The details of the order's events that the bus accepted. */
function publishedOf(orderId: string): readonly string[] {
  return cloud.events().flatMap(({ detailText }) => (detailText.includes(orderId) ? [detailText] : []))
}

const newOrder = () => ({ orderId: randomUUID(), total: 4.5 })

describe.each([
  ['ElectroDB', electroDbWriter],
  ['dynamodb-toolbox', toolboxWriter],
  ['the DocumentClient', documentClientWriter],
  ['the low-level client', lowLevelWriter],
])('a transaction written with %s', (_, writerOf) => {
  const writer = writerOf({ client, documents, tableName, outbox })

  it('commits the order and its events once per token, and the events arrive unchanged', async () => {
    const order = newOrder()
    const events = [1, 2].map((total) => orderPlaced.create({ aggregateId: order.orderId, data: { total } }))
    const send = await writer.request(order, events, randomUUID())
    await send()
    await Promise.all(
      events.map(({ eventId }) => cloud.waitForEvent(({ detailText }) => detailText.includes(eventId))),
    )
    // A client sends the request again after a lost response.
    await send()
    await cloud.quiet()

    const items = await itemsOf(order.orderId)
    const rows = items.filter(({ obDetail }) => obDetail !== undefined)
    expect(items.filter(({ obDetail }) => obDetail === undefined)).toMatchObject([{ total: 4.5 }])
    expect(rows.map(({ obStatus }) => obStatus)).toEqual(['PUBLISHED', 'PUBLISHED'])
    expect([...publishedOf(order.orderId)].sort()).toEqual(rows.map(({ obDetail }) => obDetail).sort())
    const places = rows.map(({ obDetail }) => JSON.parse(String(obDetail)).metadata)
    expect(places.map(({ eventIndex, eventCount }) => [eventIndex, eventCount]).sort()).toEqual([
      [0, 2],
      [1, 2],
    ])
  })

  it('writes nothing if the condition of the order or of an event fails', async () => {
    const order = newOrder()
    const event = orderPlaced.create({ aggregateId: order.orderId, data: { total: 1 } })
    await (await writer.request(order, [event]))()
    const before = await itemsOf(order.orderId)
    expect(before).toHaveLength(2)

    const failure = async (...request: Parameters<typeof writer.request>): Promise<unknown> =>
      (await writer.request(...request))().catch((error: unknown) => error)
    const other = orderPlaced.create({ aggregateId: order.orderId, data: { total: 2 } })
    expect(writer.reasons(await failure(order, [other]))).toEqual(['ConditionalCheckFailed', 'None'])
    const another = newOrder()
    expect(writer.reasons(await failure(another, [event]))).toEqual(['None', 'ConditionalCheckFailed'])
    await cloud.quiet()

    const after = await itemsOf(order.orderId)
    expect(after.map(({ sk }) => sk).sort()).toEqual(before.map(({ sk }) => sk).sort())
    expect(await itemsOf(another.orderId)).toEqual([])
    expect(publishedOf(order.orderId)).toHaveLength(1)
  })
})

it("ElectroDB's parameters work in `transact`, with their condition and an idempotency key", async () => {
  const shop = electroDbShop({ documents, tableName })
  const placed = newOrder()
  const place = (key: string) =>
    outbox.transact(
      (tx) => {
        tx.put(shop.entities.order.create(placed).params())
        tx.publish(orderPlaced.create({ aggregateId: placed.orderId, data: { total: placed.total } }))
      },
      { idempotency: { key: `acme:ada:${key}`, input: placed } },
    )
  for (const _ of [1, 2]) await place('1')
  await expect(place('2')).rejects.toMatchObject({ code: 'CONDITION_FAILED' })
  expect(await itemsOf(placed.orderId)).toHaveLength(2)
})

it("the page's ElectroDB update after `tx.get` pays an order once, and changes its derived index key", async () => {
  const shop = electroDbShop({ documents, tableName })
  const { orderId, total } = newOrder()
  const sample = sampleWith('docs/other-libraries.md', 'tx.update')
  const run = new Function(`return async ({ outbox, shop, orderId, events }) => { ${sample} }`)()
  const pay = () =>
    run({ outbox, shop, orderId, events: [orderPlaced.create({ aggregateId: orderId, data: { total } })] })
  await expect(pay()).rejects.toThrow('cannot be paid')

  await shop.entities.order.create({ orderId, total }).go()
  const results = await Promise.allSettled([pay(), pay()])
  expect(results.filter(({ status }) => status === 'rejected')).toMatchObject([
    { reason: { message: 'The order cannot be paid' } },
  ])
  const items = await itemsOf(orderId)
  expect(items).toHaveLength(2)
  expect(items).toContainEqual(
    expect.objectContaining({ status: 'paid', gsi1pk: expect.stringContaining('status_paid') }),
  )
})

it("dynamodb-toolbox's parameters work in `transact`, with an idempotency key", async () => {
  const orders = toolboxOrders({ documents, tableName })
  const placed = newOrder()
  for (const _ of [1, 2])
    await outbox.transact(
      (tx) => {
        tx.put(orders.build(PutTransaction).item(placed).params().Put)
        tx.publish(orderPlaced.create({ aggregateId: placed.orderId, data: { total: placed.total } }))
      },
      { idempotency: { key: 'acme:ada:toolbox', input: placed } },
    )
  expect(await itemsOf(placed.orderId)).toHaveLength(2)
})
