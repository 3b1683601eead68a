// `race` is another request, which writes once between the first run's reads and its commit.

import { DeleteCommand } from '@aws-sdk/lib-dynamodb'
import DataLoader from 'dataloader'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createConsumer, defineConsumer, OutboxUnitOfWork, type Transaction } from '../../../lib/index.js'
import { eventBridgeEvent, recordConsumer, recordOutbox, sqsEvent } from '../../../lib/testing/index.js'
import { useDynamoDbEngine } from '../../support/dynamodb-engine.js'
import { anythingGoes } from '../../support/events.js'
import { capturedOutput, emittedWarnings } from '../../support/output.js'
import { asAnotherRequest, newEvent, setUpReads } from '../set-up-reads.js'

const engine = useDynamoDbEngine()
capturedOutput()
const warnings = emittedWarnings()
afterEach(() => void vi.useRealTimers().unstubAllEnvs())

const STALE_CACHE = { code: 'CONFLICT', message: expect.stringMatching(/nothing was written.*DataLoader/) }

const keyOf = (pk: string) => ({ pk, sk: '-' })
type Item = { n: number }

/** The items `a` and `b` start with 10, and `mode` with 0. */
async function setUp() {
  const table = setUpReads(await engine.table())
  const unit = new OutboxUnitOfWork(table.outbox)
  const set = (items: Record<string, number | null>) =>
    Promise.all(
      Object.entries(items).map(([id, n]) =>
        n === null
          ? table.client.send(new DeleteCommand({ TableName: table.tableName, Key: keyOf(id) }))
          : table.seed({ ...keyOf(id), n }),
      ),
    )
  await set({ a: 10, b: 10, mode: 0 })
  const get = (id: string) => unit.current().get<Item>({ Key: keyOf(id) }) as Promise<Item>
  const newLoader = () => new DataLoader((ids: readonly string[]) => Promise.all(ids.map(get)))
  const loader = newLoader()
  const shop = {
    ...table,
    unit,
    runs: 0,
    set,
    get,
    newLoader,
    load: (id: string) => loader.load(id),
    race: async (items: Record<string, number | null>) => shop.runs === 1 && (await set(items)),
    put: (id: string, n: number, more = {}) => unit.current().put({ Item: { ...keyOf(id), n }, ...more }),
    update: (id: string, UpdateExpression: string, value: number, more = {}) =>
      unit
        .current()
        .update({ Key: keyOf(id), UpdateExpression, ExpressionAttributeValues: { ':v': value }, ...more }),
    n: async (id: string) => (await table.stored(keyOf(id)))?.['n'],
    run: (work: () => Promise<unknown>, options = {}) =>
      unit.run(
        async () => {
          shop.runs += 1
          await work()
        },
        { attempts: 5, ...options },
      ),
  }
  return shop
}
type Shop = Awaited<ReturnType<typeof setUp>>

describe('a rerun that puts an item from a cache', () => {
  it.each([
    ['without a condition', {}, {}],
    ['with an idempotency key', {}, { idempotency: { key: 'request', input: 1 } }],
    ['with a condition that holds', { ConditionExpression: 'attribute_exists(pk)' }, {}],
    ['with a condition that fails', { ConditionExpression: 'attribute_not_exists(pk)' }, {}],
  ])('%s gets a conflict that names the cache, and no further run', async (_, condition, options) => {
    const shop = await setUp()
    const selling = shop.run(async () => {
      const { n } = await shop.load('a')
      await shop.race({ a: 5 })
      shop.put('a', n - 1, condition)
    }, options)
    await expect(selling).rejects.toMatchObject(STALE_CACHE)
    expect([shop.runs, await shop.n('a')]).toEqual([2, 5])
  })

  it('does not overwrite an item that the cache knows as absent', async () => {
    const shop = await setUp()
    const booking = shop.run(async () => {
      const seat = await shop.load('seat')
      await shop.race({ seat: 1 })
      if (seat === undefined) shop.put('seat', 2)
    })
    await expect(booking).rejects.toMatchObject(STALE_CACHE)
    expect(await shop.n('seat')).toBe(1)
  })

  it('is refused even if a run in between has read the item again', async () => {
    const shop = await setUp()
    const selling = shop.run(async () => {
      const { n } = await shop.load('a')
      await shop.race({ a: 5 })
      if (shop.runs === 2) {
        await Promise.all([shop.get('a'), shop.get('b')])
        await shop.set({ b: 1 })
      }
      shop.put('a', n - 1)
    })
    await expect(selling).rejects.toMatchObject(STALE_CACHE)
    expect([shop.runs, await shop.n('a')]).toEqual([3, 5])
  })

  it('does not run again if an item that it has really read is stale too', async () => {
    const shop = await setUp()
    const selling = shop.run(async () => {
      const { n } = await shop.load('a')
      shop.put('b', (await shop.get('b')).n)
      await shop.set({ a: 5, b: shop.runs })
      shop.put('a', n - 1)
    })
    await expect(selling).rejects.toMatchObject(STALE_CACHE)
    expect(shop.runs).toBe(2)
  })

  it('is refused although the item is unchanged, because each run may have changed the cached object', async () => {
    const shop = await setUp()
    const selling = shop.run(async () => {
      const [stock] = await Promise.all([shop.load('a'), shop.get('b')])
      await shop.race({ b: 9 })
      stock.n -= 1
      shop.put('a', stock.n)
    })
    await expect(selling).rejects.toMatchObject(STALE_CACHE)
    expect([shop.runs, await shop.n('a')]).toEqual([2, 10])
  })
})

describe('a rerun that writes without reading the item whose change has failed the run before', () => {
  const order = (shop: Shop) => shop.put('order', 1)

  it.each<[string, (shop: Shop) => unknown]>([
    ['puts another item', order],
    ['only publishes an event', (shop) => shop.unit.current().publish(newEvent())],
    ['updates that item', (shop) => shop.update('a', 'ADD n :v', -1)],
    ['deletes that item', (shop) => shop.unit.current().delete({ Key: keyOf('a') })],
    ['reads an unchanged item too', (shop) => shop.get('b').then(() => order(shop))],
    ['reads a new item too', (shop) => shop.get(`new${shop.runs}`).then(() => order(shop))],
  ])('gets a conflict and no further run, if it %s', async (_, write) => {
    const shop = await setUp()
    const ordering = shop.run(async () => {
      const { n } = await shop.load('a')
      await shop.race({ a: 0 })
      if (n > 0) await write(shop)
    })
    await expect(ordering).rejects.toMatchObject(STALE_CACHE)
    expect([shop.runs, await shop.n('a'), await shop.n('order')]).toEqual([2, 0, undefined])
  })

  it('gets a conflict if two cached items have changed', async () => {
    const shop = await setUp()
    const ordering = shop.run(async () => {
      await Promise.all([shop.load('a'), shop.load('b')])
      await shop.race({ a: 0, b: 0 })
      order(shop)
    })
    await expect(ordering).rejects.toMatchObject(STALE_CACHE)
  })

  it('gets a conflict if the item was first cached in a rerun', async () => {
    const shop = await setUp()
    const ordering = shop.run(async () => {
      if ((await shop.get('mode')).n) await shop.load('a')
      await shop.set(shop.runs === 1 ? { mode: 1 } : { a: 0 })
      order(shop)
    })
    await expect(ordering).rejects.toMatchObject(STALE_CACHE)
    expect([shop.runs, await shop.n('order')]).toEqual([3, undefined])
  })

  it('gets a conflict if its own query no longer finds the item, because that looks like a cache', async () => {
    const shop = await setUp()
    const ordering = shop.run(async () => {
      const coupon = (await shop.n('a')) && (await shop.get('a'))
      await shop.race({ a: null })
      shop.put('order', coupon ? 90 : 100)
    })
    await expect(ordering).rejects.toThrow('read the item in each run')
  })

  it('is not held against the runs after one that had a reason to leave the item out', async () => {
    const shop = await setUp()
    await shop.run(async () => {
      if (!(await shop.get('mode')).n) await shop.get('a')
      await shop.race({ mode: 1, a: 0 })
      shop.put('order', 1, shop.runs === 2 ? { ConditionExpression: 'attribute_exists(pk)' } : {})
    })
    expect([shop.runs, await shop.n('order')]).toEqual([3, 1])
  })

  it.each([
    ['its own transactions', false],
    ['an outbox', true],
  ])('fails the delivery in a consumer with %s', async (_, hasOutbox) => {
    const { deliver, outbox, set, n } = await setUp()
    let customer: Item | undefined
    const errors = await deliver(
      async (_, tx) => {
        customer ??= await tx.get<Item>({ Key: keyOf('a') })
        await set({ a: 0 })
        if (customer?.n) tx.put({ Item: { ...keyOf('order'), n: 1 } })
      },
      [newEvent()],
      hasOutbox ? { outbox } : {},
    )
    expect([errors, await n('order')]).toMatchObject([[STALE_CACHE], undefined])
  })

  it('fails the delivery if another event of the batch has changed the item', async () => {
    const { deliver, sent, n } = await setUp()
    const [hasRead, hasBlocked] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    let customer: Item | undefined
    const errors = await deliver(
      async ({ data }, tx) => {
        if (data === 'block') {
          await hasRead.promise
          tx.put({ Item: { ...(await tx.get({ Key: keyOf('a') })), n: 0 } })
          return hasBlocked.resolve()
        }
        customer ??= await tx.get<Item>({ Key: keyOf('a') })
        hasRead.resolve()
        await hasBlocked.promise
        while ((await n('a')) !== 0);
        if (customer?.n) tx.put({ Item: { ...keyOf('order'), n: 1 } })
      },
      [newEvent('order'), newEvent('block')],
    )
    expect([errors, await n('order')]).toMatchObject([[STALE_CACHE], undefined])
    // The inbox knew of the change, and did not send the order's first run.
    expect(sent.filter((name) => name === 'TransactWriteItems')).toHaveLength(1)
  })
})

it('a batch runs again without the item of an event that another worker has handled', async () => {
  const { client, set, n } = await setUp()
  const orders = defineConsumer('Orders', {
    events: [anythingGoes],
    effects: 'transaction',
    batch: { maxEvents: 2 },
  })
  const messages = [newEvent('a'), newEvent('b')].map((event) => eventBridgeEvent(event))
  const runs: unknown[][] = []
  const handler = createConsumer(
    orders,
    async (events, tx) => {
      runs.push(events.map(({ data }) => data))
      for (const { data } of events) {
        await tx.get({ Key: keyOf(String(data)) })
        tx.put({ Item: { ...keyOf(`order of ${data}`), n: 1 } })
      }
      if (runs.length > 1) return
      await asAnotherRequest(() => handler(sqsEvent(messages.slice(0, 1))))
      await set({ a: 0 })
    },
    { client },
  )
  expect(await handler(sqsEvent(messages))).toEqual({ batchItemFailures: [] })
  expect([runs, await n('order of b')]).toEqual([[['a', 'b'], ['a'], ['b']], 1])
})

it('a rerun that takes its own change of a cached item for stored gets a conflict', async () => {
  const shop = await setUp()
  const paying = shop.run(async () => {
    const order = await shop.load('a')
    await shop.race({ a: 5 })
    if (order.n > 0) {
      order.n = 0
      shop.put('a', order.n)
    }
    shop.put('receipt', 1)
  })
  await expect(paying).rejects.toMatchObject(STALE_CACHE)
  expect([await shop.n('a'), await shop.n('receipt')]).toEqual([5, undefined])
})

describe('a correct program still commits its rerun, without a warning', () => {
  const sellWith = (load: (shop: Shop) => Promise<Item>) => async (shop: Shop) => {
    const { n } = await load(shop)
    await shop.race({ a: 5 })
    shop.put('a', n - 1)
  }
  const updateWith =
    (expression: string, value: number, more = {}) =>
    async (shop: Shop) => {
      await Promise.all([shop.load('a'), shop.get('b')])
      await shop.race({ a: 5, b: 5 })
      shop.update('a', expression, value, more)
    }

  it.each<[string, (shop: Shop) => Promise<void>, Record<string, number | undefined>]>([
    ['it has no cache', sellWith((shop) => shop.get('a')), { a: 4 }],
    ['it creates its cache inside the run', sellWith((shop) => shop.newLoader().load('a')), { a: 4 }],
    ['it adds to a cached item', updateWith('ADD n :v', -1), { a: 4 }],
    ['it subtracts from a cached item', updateWith('SET n = n - :v', 1), { a: 4 }],
    [
      'it subtracts under its own condition',
      updateWith('SET n = n - :v', 1, { ConditionExpression: 'n >= :v' }),
      { a: 4 },
    ],
    ['it sets another attribute of a cached item', updateWith('SET seenAt = :v', 1), { a: 5 }],
    [
      'it picks another seat',
      async (shop) => {
        await shop.get(`seat${shop.runs}`)
        await shop.race({ seat1: 1 })
        shop.put(`seat${shop.runs}`, 2)
      },
      { seat1: 1, seat2: 2 },
    ],
    [
      'it reads a coupon again that is gone now',
      async (shop) => {
        const coupon = await shop.get('a')
        await shop.race({ a: null })
        shop.put('order', coupon ? 90 : 100)
      },
      { order: 100 },
    ],
    [
      'its own query finds that nothing is left to write',
      async (shop) => {
        if (!(await shop.n('a'))) return
        await shop.get('a')
        await shop.race({ a: null })
        shop.put('order', 90)
      },
      { order: undefined },
    ],
    [
      'an item that it reads first has changed since the failed commit, and makes the other one irrelevant',
      async (shop) => {
        if (shop.runs === 2) await shop.set({ mode: 1 })
        const price = (await shop.get('mode')).n ? 0 : (await shop.get('a')).n
        await shop.race({ a: 5 })
        shop.put('order', price)
      },
      { order: 0 },
    ],
    [
      'its cached item is unchanged, and only decides about another item',
      async (shop) => {
        const [price, { n }] = await Promise.all([shop.load('a'), shop.get('b')])
        await shop.race({ b: 5 })
        shop.put('b', n + price.n)
      },
      { b: 15 },
    ],
    [
      'its own query finds that the seat is taken now, and it reads the seat all the same',
      async (shop) => {
        const isTaken = await shop.n('seat')
        await shop.get('seat')
        if (isTaken) return shop.put('waiting', 1)
        await shop.race({ seat: 1 })
        shop.put('seat', 2)
      },
      { seat: 1, waiting: 1 },
    ],
    [
      'another branch deletes the changed item',
      async (shop) => {
        if ((await shop.get('mode')).n) return shop.unit.current().delete({ Key: keyOf('a') })
        const { n } = await shop.get('a')
        await shop.race({ mode: 1, a: 5 })
        shop.put('a', n + 1)
      },
      { a: undefined },
    ],
  ])('if %s', async (_, work, expected) => {
    const shop = await setUp()
    await shop.run(() => work(shop))
    for (const [id, n] of Object.entries(expected)) expect(await shop.n(id)).toBe(n)
    expect([shop.runs, warnings()]).toEqual([2, []])
  })
})

describe('a rerun whose other branch replaces an item', () => {
  /** The first run reads `a` and raises it, and the second resets it. */
  const reset = (shop: Shop, { readsFirst }: { readsFirst: boolean }) =>
    shop.run(async () => {
      const isReset = (await shop.get('mode')).n === 1
      const item = isReset && !readsFirst ? undefined : await shop.get('a')
      await shop.race({ mode: 1 })
      shop.put('a', isReset ? 0 : Number(item?.n) + 1)
    })

  it('is refused if it does not read the item, because that looks like a cache', async () => {
    const shop = await setUp()
    await expect(reset(shop, { readsFirst: false })).rejects.toThrow('read the item in each run')
    expect(await shop.n('a')).toBe(10)
  })

  it('commits if it reads the item first', async () => {
    const shop = await setUp()
    await reset(shop, { readsFirst: true })
    expect([shop.runs, await shop.n('a')]).toEqual([2, 0])
  })
})

it('20 buyers with a DataLoader for each request sell no more than the stock of 10 loses', async () => {
  const { unit, newLoader, put, n } = await setUp()
  const results = await Promise.allSettled(
    Array.from({ length: 20 }, () => {
      const loader = newLoader()
      return unit.run(
        async () => {
          const stock = await loader.load('a')
          if (stock.n === 0) throw new Error('Sold out')
          put('a', stock.n - 1)
        },
        { attempts: 20 },
      )
    }),
  )
  const sold = results.filter(({ status }) => status === 'fulfilled').length
  expect(sold).toBeGreaterThan(0)
  expect(sold + (await n('a'))).toBe(10)
})

describe('a consumer whose cache outlives a run of its handler', () => {
  it.each([
    ['its own transactions', false],
    ['an outbox', true],
  ])('loses no update with %s, because the delivery fails and is retried', async (_, hasOutbox) => {
    const { deliver, outbox, n } = await setUp()
    const events = Array.from({ length: 4 }, () => newEvent())
    const failures: number[] = []
    // The locks are leases, which a busy machine could outlast.
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    while (failures.at(-1) !== 0 && failures.length < 10) {
      const cache = new Map<string, Promise<Item | undefined>>()
      const runs: string[] = []
      const errors = await deliver(
        async ({ eventId }, tx) => {
          runs.push(eventId)
          if (!cache.has(eventId)) cache.set(eventId, tx.get<Item>({ Key: keyOf('a') }))
          const stock = await cache.get(eventId)
          tx.put({ Item: { ...stock, n: Number(stock?.n) - 1 } })
        },
        events,
        hasOutbox ? { outbox } : {},
      )
      expect(errors).toMatchObject(errors.map(() => STALE_CACHE))
      for (const { eventId } of events) expect(runs.filter((id) => id === eventId).length).toBeLessThan(3)
      failures.push(errors.length)
    }
    expect(failures[0]).toBeGreaterThan(0)
    expect(await n('a')).toBe(6)
  })
})

describe('the recorders', () => {
  const stockTaker = defineConsumer('Stock', { events: [anythingGoes], effects: 'transaction' })
  type Work = (tx: Transaction) => Promise<void>
  type Items = ReturnType<typeof recordOutbox>['items']

  it.each<[string, (work: Work, items: Items) => Promise<unknown>]>([
    ['recordOutbox', (work, items) => recordOutbox({ items }).outbox.transact(work, { attempts: 5 })],
    [
      'recordConsumer',
      (work, items) =>
        recordConsumer(stockTaker, { AnythingGoes: (_, tx) => work(tx) }, { items }).deliver(newEvent()),
    ],
  ])('%s refuses a put from a stale cache too', async (_, start) => {
    const other = recordOutbox({ items: [{ ...keyOf('a'), n: 10 }] })
    let cached: Item | undefined
    const selling = start(async (tx) => {
      if (cached === undefined) {
        cached = await tx.get<Item>({ Key: keyOf('a') })
        await asAnotherRequest(() =>
          other.outbox.transact((its) => its.put({ Item: { ...keyOf('a'), n: 5 } })),
        )
      }
      tx.put({ Item: { ...cached, n: Number(cached?.n) - 1 } })
    }, other.items)
    await expect(selling).rejects.toMatchObject(STALE_CACHE)
    expect(other.items.get({ Key: keyOf('a') })).toMatchObject({ n: 5 })
  })
})
