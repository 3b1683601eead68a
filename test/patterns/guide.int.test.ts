import { compileFunction } from 'node:vm'
import { describe, expect, it } from 'vitest'
import { orderPacked } from '../../examples/recipes/compensation/definitions.js'
import { orderCancelled, orderPaid, orderPlaced, reminderDue } from '../docs/guide-shop-events.js'
import { sampleWith } from '../docs/stack-samples.js'
import { type Failure, PROVIDER_URL } from './fake-provider.js'
import { SCHEDULED, setUpGuide } from './set-up-guide.js'

const weekend = await setUpGuide()
const { cloud, provider } = weekend

const countEffects = (kind: string, id: string): number =>
  provider.effects(kind).filter(({ reference }) => reference === id).length

const countEvents = (type: string, id: string): number =>
  weekend.published(type).filter(({ metadata }) => metadata.aggregateId === id).length

const place = (aggregateId: string): Promise<void> =>
  weekend.publish(orderPlaced, { aggregateId, aggregateVersion: 1, data: { total: 20 } })

describe('the compensation recipe', () => {
  const BOOKED = { outcome: 'booked', bookings: 1, CourierBooked: 1, OrderCancelled: 0 }
  const CANCELLED = { outcome: 'cancelled', bookings: 0, CourierBooked: 0, OrderCancelled: 1 }

  const pack = (aggregateId: string, events = 1): Promise<void> =>
    weekend.transact((tx) => {
      tx.put({ Item: { pk: `ORDER#${aggregateId}`, sk: 'ORDER', version: 1 } })
      for (let count = 0; count < events; count++)
        tx.publish(orderPacked.create({ aggregateId, aggregateVersion: 1, data: {} }))
    })

  async function resultOf(id: string): Promise<object> {
    const [order] = await weekend.items(`ORDER#${id}`, 'Shop/Outbox/Table')
    return {
      outcome: order?.['outcome'],
      bookings: countEffects('bookings', id),
      CourierBooked: countEvents('CourierBooked', id),
      OrderCancelled: countEvents('OrderCancelled', id),
    }
  }

  it('books once for two events of an order, although the first responses are lost', async () => {
    const lost = provider.fail('bookings', { takesEffect: true })
    await pack('twice', 2)
    await weekend.endAfter('1m', lost)
    expect(await resultOf('twice')).toEqual(BOOKED)
  })

  it('keeps a refused order cancelled, although its event comes again and the courier would now accept', async () => {
    const refusal = provider.fail('bookings', { only: 'POST', status: 422 })
    await pack('refused')
    await weekend.endAfter('1m', refusal)
    await weekend.publish(orderPacked, { aggregateId: 'refused', aggregateVersion: 1, data: {} })
    expect(await resultOf('refused')).toEqual(CANCELLED)
  })

  it('deletes a booking that the courier completes after the order was cancelled', async () => {
    const refusal = provider.fail('bookings', { only: 'POST', status: 422 })
    await pack('slow')
    refusal.end()
    await cloud.clock.skip('2m')
    await provider.answer(
      new Request(`${PROVIDER_URL}/bookings`, { method: 'POST', body: '{"reference":"slow"}' }),
    )
    await cloud.clock.skip('15m')
    expect(await resultOf('slow')).toEqual(CANCELLED)
  })

  it('cancels during a failure of three hours, and deletes a booking whose response was lost', async () => {
    const lost = provider.fail('bookings', { takesEffect: true })
    await pack('outage')
    await cloud.clock.skip('80m')
    expect.soft(await resultOf('outage')).toEqual({ ...CANCELLED, bookings: 1 })
    await weekend.endAfter('100m', lost)
    expect(await resultOf('outage')).toEqual(CANCELLED)
  })

  it('gives each order one outcome when its dead letter is redriven on the third day', async () => {
    const failures = [
      provider.fail('bookings', { only: '"given-up"' }),
      weekend.failWrites('Shop/Book', 'ORDER#unsaved', 'outcome'),
    ]
    for (const id of ['given-up', 'unsaved']) await pack(id)
    await weekend.endAfter('3d', ...failures)
    await weekend.redrive('Booking')
    expect(await resultOf('given-up')).toEqual(CANCELLED)
    expect(await resultOf('unsaved')).toEqual(CANCELLED)
  })
})

describe('the reminder', () => {
  const runInWriter = (text: string, id: string): Promise<void> =>
    weekend.transact((tx) =>
      compileFunction(sampleWith(SCHEDULED, text), ['tx', 'id', 'reminderDue'])(tx, id, reminderDue),
    )
  const remind = (id: string): Promise<void> => runInWriter('reminderDue.create', id)
  const cancel = (id: string): Promise<void> => runInWriter('tx.delete({ Key: {', id)
  const notices = async (prefix: string): Promise<unknown[]> =>
    (await weekend.items(`NOTICE#${prefix}`)).map(({ pk }) => String(pk).replace('NOTICE#', ''))

  it('takes effect once and on time, unless it was cancelled, moved or debounced', async () => {
    for (const id of ['a-kept', 'a-cancelled', 'a-moved']) await remind(id)
    for (let change = 0; change < 3; change++) await remind('a-debounced')
    await cloud.clock.skip('2h')
    await cancel('a-cancelled')
    await remind('a-moved')

    await cloud.clock.skip('69h')
    expect(await notices('a')).toEqual([])
    await cloud.clock.skip('2h')
    expect(await notices('a')).toEqual(['a-debounced', 'a-kept'])
    await cloud.clock.skip('2h')
    expect(await notices('a')).toEqual(['a-debounced', 'a-kept', 'a-moved'])
  })

  it('can still be cancelled while its handler fails, and survives a redrive on the third day', async () => {
    const short = ['b-retried', 'b-cancelled'].map((id) =>
      weekend.failWrites('Shop/Reminders', `NOTICE#${id}`),
    )
    const long = weekend.failWrites('Shop/Reminders', 'NOTICE#b-redriven')
    for (const id of ['b-retried', 'b-cancelled', 'b-redriven']) await remind(id)
    await cloud.clock.skip('73h')
    await cancel('b-cancelled')
    await weekend.endAfter('2h', ...short)
    expect(await notices('b')).toEqual(['b-retried'])

    await weekend.endAfter('3d', long)
    await weekend.redrive('Reminders')
    expect(await notices('b')).toEqual(['b-redriven', 'b-retried'])
  })
})

describe("the guide's billing and list, and the undo recipe", () => {
  const PAID_AND_CANCELLED = { invoices: 1, listed: 'paid', reserved: 0 }

  async function payAndCancel(aggregateId: string): Promise<void> {
    await weekend.publish(orderPaid, { aggregateId, aggregateVersion: 2, data: {} })
    await weekend.publish(orderCancelled, { aggregateId, aggregateVersion: 3, data: {} })
  }

  const failPlacing = (id: string): Failure[] => [
    weekend.failWrites('Shop/Billing', id, 'InvoiceIssued'),
    weekend.failWrites('Shop/OrderList', id, '"placed"'),
    weekend.failWrites('Shop/Stock', id, '"reserved"'),
  ]

  async function resultOf(id: string): Promise<object> {
    const [stock] = await weekend.items('STOCK#')
    const entry = (await weekend.items('ORDERS')).find(({ sk }) => sk === id)
    return {
      invoices: countEvents('InvoiceIssued', id),
      listed: entry?.['status'],
      reserved: stock?.['reservedCount'] ?? 0,
    }
  }

  it("count each event once, and keep their items' other attributes", async () => {
    await place('calm')
    expect(await resultOf('calm')).toEqual({ invoices: 1, listed: 'placed', reserved: 1 })
    const readItems = async () => [
      ...(await weekend.items('ORDERS')).filter(({ sk }) => sk === 'calm'),
      ...(await weekend.items('RESERVATION#calm')),
    ]
    for (const item of await readItems()) await weekend.put({ ...item, customer: 'c-1' })
    await payAndCancel('calm')
    expect(await resultOf('calm')).toEqual(PAID_AND_CANCELLED)
    expect(await readItems()).toMatchObject([
      { status: 'paid', customer: 'c-1' },
      { status: 'cancelled', customer: 'c-1' },
    ])
  })

  it('are right if `OrderPlaced` fails for three hours, and later events overtake it', async () => {
    const failures = failPlacing('retried')
    await place('retried')
    await cloud.clock.skip('175m')
    await payAndCancel('retried')
    await weekend.endAfter('5m', ...failures)
    expect(await resultOf('retried')).toEqual(PAID_AND_CANCELLED)
  })

  it('are right if `OrderPlaced` is redriven on the third day, after the later events', async () => {
    const failures = failPlacing('redriven')
    await place('redriven')
    await weekend.endAfter('3d', ...failures)
    await payAndCancel('redriven')
    for (const consumer of ['OrderList', 'Billing', 'Stock']) await weekend.redrive(consumer)
    expect(await resultOf('redriven')).toEqual(PAID_AND_CANCELLED)
  })
})

describe("the guide's receipt", () => {
  it("is sent once, although the inbox's record fails", async () => {
    const failure = weekend.failInboxRecord('Shop/Mail')
    await place('mailed')
    await weekend.endAfter('1m', failure)
    expect(countEffects('mails', 'mailed')).toBe(1)
  })

  it('is sent once if every response is lost, because the retries end before the provider forgets the key', async () => {
    const lost = provider.fail('mails', { takesEffect: true })
    await place('unanswered')
    await weekend.endAfter('25h', lost)
    expect(countEffects('mails', 'unanswered')).toBe(1)
  })
})

it("the guide's label is bought and saved once, although saving fails until a redrive on the third day", async () => {
  const bought = provider.effects('labels').length
  const failure = weekend.failWrites('Shop/Labels', 'LABEL#unsaved')
  await place('unsaved')
  await weekend.endAfter('3d', failure)
  await weekend.redrive('Labels')
  const trackingCodes = (await weekend.items('LABEL#unsaved')).map(({ trackingCode }) => trackingCode)
  expect(trackingCodes).toHaveLength(1)
  expect(
    provider
      .effects('labels')
      .slice(bought)
      .map(({ id }) => id),
  ).toEqual(trackingCodes)
})
