import { CloudWatch } from '@aws-sdk/client-cloudwatch'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { itemsOrdered } from '../../examples/recipes/several-items/definitions.js'
import { orderPaid, orderPlaced } from '../docs/guide-shop-events.js'
import { newsletterDue, resetRequested } from '../docs/mail-consumers.js'
import { setUpCheckout } from './set-up-checkout.js'

const weekend = await setUpCheckout()
const { cloud, provider } = weekend
const cloudWatch = new CloudWatch(cloud.clientConfig)
afterAll(() => cloudWatch.destroy())

const MANAGER = 'CheckoutShop/Manager'
const RESERVATIONS = 'CheckoutStock/Reservations'
const STOCK_TABLE = 'CheckoutStock/Outbox/Table'
const CONFIRMED = ['OrderConfirmed']
const DECISIONS = [...CONFIRMED, 'OrderCancelled', 'RefundRequested', 'ReleaseRequested']

const numbered = (name: string, length: number): string[] => Array.from({ length }, (_, n) => `${name}-${n}`)

function outcomeOf(orderId: string, types: string[] = DECISIONS): string[] {
  return types.flatMap((type) =>
    weekend.published(type).flatMap(({ metadata }) => (metadata.aggregateId === orderId ? [type] : [])),
  )
}

const restock = (sku: string, available: number): Promise<void> =>
  weekend.put({ pk: `SKU#${sku}`, sk: 'STOCK', available }, STOCK_TABLE)

const available = async (sku: string): Promise<unknown> =>
  (await weekend.items(`SKU#${sku}`, STOCK_TABLE))[0]?.['available']

async function checkOut(orderId: string, sku: string, pays = true): Promise<void> {
  const result = await cloud.invoke('CheckoutShop/PlaceOrder', { orderId, sku, pays })
  expect(result).toMatchObject({ kind: 'success' })
}

const putStock = (sku: string, left: number): Promise<void> =>
  weekend.put({ pk: `STOCK#${sku}`, sk: 'STOCK', left })

const stockLeft = async (prefix: string): Promise<unknown[]> =>
  (await weekend.items(`STOCK#${prefix}`)).map(({ left }) => left)

const orderItems = (aggregateId: string, ...skus: string[]): Promise<void> =>
  weekend.publish(itemsOrdered, { aggregateId, data: { lines: skus.map((sku) => ({ sku, quantity: 1 })) } })

const answersTo = (orderId: string): string[] => outcomeOf(orderId, ['ItemsReserved', 'ItemsRefused'])

function setStatus(status: 'placed' | 'paid', ...orderIds: string[]): Promise<void> {
  return weekend.transact((tx) => {
    for (const aggregateId of orderIds) {
      tx.put({ Item: { pk: `ORDER#${aggregateId}`, sk: 'ORDER', ...(status === 'paid' && { paid: true }) } })
      tx.publish((status === 'paid' ? orderPaid : orderPlaced).create({ aggregateId, data: { total: 20 } }))
    }
  })
}

const statusesInCrm = (id: string): unknown[] =>
  provider.effects('statuses').flatMap(({ orderId, status }) => (orderId === id ? [status] : []))

describe('after three hours of failures', () => {
  let duringFailure: Record<string, unknown[]>

  beforeAll(async () => {
    await Promise.all([restock('plate', 10), putStock('fork', 5), putStock('spoon', 1)])
    const failures = [
      // The deadline overtakes the stock's answer for the first order, and is itself late for the second.
      weekend.failWrites(MANAGER, 'ORDER#in-time', 'StockReserved'),
      weekend.failWrites(MANAGER, 'ORDER#late', 'DeadlinePassed'),
      weekend.failWrites('Shop/Warehouse', 'STOCK#fork'),
      provider.fail('statuses', { only: 'blocked', takesEffect: true }),
    ]
    await checkOut('in-time', 'plate')
    await checkOut('late', 'plate', false)
    await orderItems('cutlery', 'fork', 'spoon')
    await orderItems('last-spoon', 'spoon')
    await setStatus('placed', 'blocked')
    await setStatus('paid', 'blocked', 'free')
    await cloud.clock.skip('20m')
    await checkOut('late', 'plate')
    const log = cloud.logLines('Shop/Crm').filter((line) => line.includes('fetch failed'))
    const tried = ['OrderPlaced', 'OrderPaid'].filter((type) => log.join().includes(type))
    duringFailure = { tried, otherOrder: statusesInCrm('free') }
    await weekend.endAfter('160m', ...failures)
  })

  it('the checkout keeps the money and the stock only of the order that was paid in time', async () => {
    expect(outcomeOf('in-time')).toEqual(CONFIRMED)
    expect(outcomeOf('late')).toEqual(['OrderCancelled', 'RefundRequested', 'ReleaseRequested'])
    expect(await available('plate')).toBe(9)
  })

  it('an order of several items is refused whole if one of them was sold in the meantime', async () => {
    expect(answersTo('cutlery')).toEqual(['ItemsRefused'])
    expect([await stockLeft('fork'), await stockLeft('spoon')]).toEqual([[5], [0]])
  })

  it("the FIFO queue has held back only the failing order's later event, and the CRM is up to date", () => {
    expect(duringFailure).toEqual({ tried: ['OrderPlaced'], otherOrder: ['paid'] })
    expect(statusesInCrm('blocked').at(-1)).toBe('paid')
  })

  it('an order is booked once, even by an event that the inbox does not know', async () => {
    await weekend.publish(orderPaid, { aggregateId: 'blocked', data: { total: 99 } })
    expect(await weekend.items('BOOKING#blocked')).toMatchObject([{ total: 20 }])
  })
})

describe('after a redrive on the third day', () => {
  beforeAll(async () => {
    await restock('bowl', 1)
    const crmOutage = provider.fail('statuses', { only: 'placed' })
    const stockOutage = weekend.failWrites(RESERVATIONS, 'SKU#bowl')
    await checkOut('bowl-0', 'bowl')
    await checkOut('bowl-1', 'bowl')
    await setStatus('placed', 'redriven')
    await weekend.endAfter('3d', crmOutage, stockOutage)
    await setStatus('paid', 'redriven')
    await weekend.redrive('Reservations', 'CheckoutStock')
    await weekend.redrive('Crm')
  })

  it('the checkout confirms one of two paid orders for the last unit, and refunds the other', async () => {
    const outcomes = [outcomeOf('bowl-0'), outcomeOf('bowl-1')]
    expect(outcomes.toSorted()).toEqual([['OrderCancelled', 'RefundRequested'], CONFIRMED])
    expect(await available('bowl')).toBe(0)
  })

  it('the older event does not set the status in the CRM back', () => {
    expect(statusesInCrm('redriven')).toEqual(['paid', 'paid'])
  })
})

describe('an order of several items', () => {
  it('can name a product twice', async () => {
    await Promise.all([putStock('mug', 3), putStock('tea', 3)])
    await orderItems('twice', 'mug', 'tea', 'mug')
    await orderItems('too-many', 'mug', 'tea', 'mug')
    expect([answersTo('twice'), answersTo('too-many')]).toEqual([['ItemsReserved'], ['ItemsRefused']])
    expect([await stockLeft('mug'), await stockLeft('tea')]).toEqual([[1], [2]])
  })

  it('is refused at the first try if a product is unknown', async () => {
    await putStock('pot', 1)
    await orderItems('unknown', 'unheard-of', 'pot')
    expect(weekend.published('ItemsRefused').at(-1)?.data).toEqual({ missing: ['unheard-of'] })
    expect(await stockLeft('pot')).toEqual([1])
  })

  it('fits one transaction with as many products as its schema allows', async () => {
    const skus = numbered('tile', 98)
    await Promise.all(skus.map((sku) => putStock(sku, 1)))
    await orderItems('largest', ...skus)
    expect(await stockLeft('tile')).toEqual(skus.map(() => 0))
    await expect(orderItems('too-large', ...skus, 'mug')).rejects.toThrow('lines')
  })
})

it("a mailing keeps to the provider's rate limit while its calls fail, and a password reset overtakes it", async () => {
  const readers = numbered('reader', 40)
  const outage = provider.fail('mails', { only: 'reader-1', takesEffect: true })
  await weekend.transact((tx) => {
    for (const aggregateId of readers) tx.publish(newsletterDue.create({ aggregateId, data: {} }))
    tx.publish(resetRequested.create({ aggregateId: 'reset', data: {} }))
  })
  await weekend.endAfter('30s', outage)

  const mailed = provider.effects('mails').map(({ to }) => to)
  expect(mailed.toSorted()).toEqual([...readers, 'reset'].toSorted())
  expect(mailed.at(-1)).not.toBe('reset')
  const log = ['Shop/Newsletter', 'Shop/PasswordReset'].flatMap((path) => cloud.logLines(path)).join()
  const calls = [...log.matchAll(/Called the provider at (\d+)/g)].map(([, at]) => Number(at))
  expect(calls.length).toBeGreaterThan(mailed.length)
  const times = calls.toSorted((a, b) => a - b)
  expect(times.filter((at, index) => at - (times[index - 1] ?? 0) < 500)).toEqual([])
})

describe("the checkout's extra alarms", () => {
  async function firing(): Promise<string[]> {
    const ids = ['MostlyFailing', 'TooManyEvents']
    const AlarmNames = ids.map((id) => cloud.physicalId(`CheckoutStock/ExtraAlarms/${id}`))
    const { MetricAlarms = [] } = await cloudWatch.describeAlarms({ AlarmNames, StateValue: 'ALARM' })
    return ids.filter((_, at) => MetricAlarms.some(({ AlarmName }) => AlarmName === AlarmNames[at]))
  }

  async function orderForTwelveMinutes(name: string): Promise<void> {
    for (const id of numbered(name, 4)) {
      await checkOut(id, 'teapot')
      await cloud.clock.skip('3m')
    }
  }

  it('are silent for an old failing event, and report a bad release behind it', async () => {
    const oldFailure = weekend.failWrites(RESERVATIONS, 'SKU#cracked')
    await checkOut('old', 'cracked')
    await orderForTwelveMinutes('good')
    expect(await firing()).toEqual([])

    const badRelease = weekend.failWrites(RESERVATIONS, 'SKU#teapot')
    await orderForTwelveMinutes('bad')
    expect(await firing()).toEqual(['MostlyFailing'])
    await weekend.endAfter('1s', oldFailure, badRelease)
    expect(await firing()).toEqual([])
  })

  it('report one looping order', async () => {
    await restock('loop', 70)
    await checkOut('loop', 'loop')
    await cloud.clock.skip('11m')
    expect(await firing()).toEqual(['TooManyEvents'])
  })
})
