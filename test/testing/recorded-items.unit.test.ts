import { describe, expect, it } from 'vitest'
import { defineConsumer, type Transaction } from '../../lib/index.js'
import { recordConsumer, recordOutbox } from '../../lib/testing/index.js'
import { orderPaid, payment } from '../support/events.js'

const Key = { pk: 'STOCK#mug', sk: 'STOCK' }
const mugs = { ...Key, left: 5 }
const gifts = defineConsumer('Gifts', { events: [orderPaid], effects: 'transaction' })

async function take(tx: Transaction) {
  const item = await tx.get<typeof mugs>({ Key })
  if (item) tx.put({ Item: { ...item, left: item.left - 1 } })
}

it('a test follows one item through a writer and then a handler', async () => {
  const writer = recordOutbox({ items: [mugs] })
  const consumer = recordConsumer(gifts, { OrderPaid: (_, tx) => take(tx) }, { items: writer.items })
  await writer.outbox.transact((tx) => take(tx).then(() => tx.publish(payment('o-1'))))
  await consumer.deliver(...writer.events, ...writer.events)
  expect(consumer.items.get<typeof mugs>({ Key })?.left).toBe(3)
  expect(writer.items.get({ Key })).toEqual({ ...Key, left: 3 })
  expect(mugs.left).toBe(5)
})

it('`writes` has what the code wrote, without guards or checks', async () => {
  const [reading, plain] = [recordOutbox({ items: [mugs] }), recordOutbox()]
  await reading.outbox.transact((tx) => Promise.all([tx.get({ Key: { ...Key, sk: 'SETTINGS' } }), take(tx)]))
  await plain.outbox.transact((tx) => tx.put({ Item: { ...Key, left: 4 } }))
  expect(reading.writes).toStrictEqual(plain.writes)
})

it('a deletion removes the item, and a failed commit changes nothing', async () => {
  const { outbox, items, failNext } = recordOutbox({ items: [mugs] })
  failNext(new Error('The table is gone'))
  await expect(outbox.transact(take)).rejects.toThrow('gone')
  expect(items.get({ Key })).toEqual(mugs)
  await outbox.transact((tx) => tx.delete({ Key }))
  expect(await outbox.transact((tx) => tx.get({ Key }))).toBeUndefined()
})

it('of two concurrent calls that create an item, one gets a conflict', async () => {
  const { outbox } = recordOutbox()
  const create = async (tx: Transaction) =>
    (await tx.get({ Key })) ?? tx.put({ Item: mugs, ConditionExpression: 'attribute_not_exists(pk)' })
  const results = await Promise.allSettled([outbox.transact(create), outbox.transact(create)])
  expect(results).toMatchObject([{ status: 'fulfilled' }, { reason: { code: 'CONFLICT' } }])
})

it('concurrent calls with `attempts` lose no update', async () => {
  const { outbox, items } = recordOutbox({
    items: [mugs],
    clock: { now: Date.now, sleep: async () => undefined },
  })
  await Promise.all([1, 2, 3].map(() => outbox.transact(take, { attempts: 3 })))
  expect(items.get({ Key })).toMatchObject({ left: 2 })
})

it('items that are listed by table stay apart', () => {
  const { items } = recordOutbox({
    items: { customers: [{ customerId: 1 }], orders: [{ orderId: 7, customerId: 2 }] },
  })
  expect(items.get({ TableName: 'customers', Key: { customerId: 1 } })).toEqual({ customerId: 1 })
  expect(items.get({ TableName: 'customers', Key: { customerId: 2 } })).toBeUndefined()
})

describe('the recorder does not guess', () => {
  it.each<[string, (tx: Transaction) => unknown]>([
    ['read', (tx) => tx.get({ TableName: 'stock', Key })],
    ['written', (tx) => tx.delete({ TableName: 'stock', Key })],
  ])('whether an item that was %s in one table is also in another', async (_, work) => {
    const { outbox, items } = recordOutbox({ items: [mugs] })
    await outbox.transact(work)
    expect(() => items.get({ Key })).toThrow(/`items\[0\]`.*`stock`.*`recorded`/)
  })

  it('whether a table that is not listed is empty', () => {
    expect(() => recordOutbox({ items: { stock: [mugs] } }).items.get({ Key })).toThrow(
      /`recorded`.*`tableName`/,
    )
  })

  it('that a read means an item whose sort key it lacks', async () => {
    const reading = recordOutbox({ items: [mugs] }).outbox.transact((tx) => tx.get({ Key: { pk: Key.pk } }))
    await expect(reading).rejects.toMatchObject({ details: { path: 'Key.sk' } })
  })

  it('the result of an update of a read item, which it records as it was written', async () => {
    const { outbox, writes } = recordOutbox({ items: [mugs] })
    const Update = { Key, UpdateExpression: 'REMOVE colour' }
    await outbox.transact((tx) => tx.get({ Key }).then(() => tx.update(Update)))
    expect(writes).toMatchObject([{ Update }])
    await expect(outbox.transact(take)).rejects.toThrow(/after a `tx.update`/)
  })

  it('the result of an update', async () => {
    const { outbox } = recordOutbox({ items: [mugs] })
    await outbox.transact((tx) => tx.update({ Key, UpdateExpression: 'REMOVE colour' }))
    await expect(outbox.transact(take)).rejects.toThrow(/after a `tx.update`/)
  })

  it.each([
    ['the missing part of a given key', [{ pk: Key.pk, left: 1 }], 'items[0].sk'],
    ['which of two items with one key is meant', [mugs, mugs], 'items[1]'],
  ])('%s', async (_, items, path) => {
    await expect(recordOutbox({ items }).outbox.transact(take)).rejects.toMatchObject({
      code: 'INVALID_CONFIGURATION',
      details: { path },
    })
  })

  it('the missing part of a key that is read', async () => {
    const { deliver } = recordConsumer(
      gifts,
      { OrderPaid: (_, tx) => tx.get({ Key: { pk: Key.pk } }) },
      { items: [mugs] },
    )
    await expect(deliver(payment('o-1'))).rejects.toMatchObject({ details: { path: 'Key.sk' } })
  })

  it.each([
    [mugs, '`items`'],
    [null, '`items`'],
    [['mug'], '`items[0]`'],
    [[{ ...Key, at: new Date(0) }], '`items[0]`'],
  ])('what `items: %j` means', (items, path) => {
    expect(() => recordOutbox({ items: items as never })).toThrow(path)
  })
})

it('a recorded event has its `availableAt`, which is not enumerable', async () => {
  const { outbox, events } = recordOutbox()
  const availableAt = new Date('2030-01-01T00:00:00.123Z')
  const later = orderPaid.create({ aggregateId: 'o-1', availableAt, data: { cents: 1, currency: 'EUR' } })
  await outbox.transact((tx) => tx.publish(later, payment('o-1')))
  expect(events.map((event) => event.availableAt)).toEqual([availableAt, undefined])
  expect({ ...events[0] }).not.toHaveProperty('availableAt')
})

it('a given item that DynamoDB would not accept is refused without quoting its value', () => {
  const items = [{ pk: 'a', sk: '-', link: new URL('https://example.com/?token=secret') }]
  expect(() => recordOutbox({ items })).toThrow(/^(?!.*secret).*`items\[0\]`/)
})
