import { Ajv2020 } from 'ajv/dist/2020.js'
import { describe, expect, it } from 'vitest'
import * as z from 'zod'
import { detailSchema } from '../../cli/contracts/detail-schema.js'
import { typeDeclarations } from '../../cli/contracts/type-declarations.js'
import { matchesFilters } from '../../cli/replay/filters.js'
import { defineConsumer, defineEvent } from '../../lib/index.js'
import { eventBridgeEvent, recordConsumer, recordOutbox } from '../../lib/testing/index.js'
import { thrownBy } from '../support/thrown-by.js'

const schema = z.object({ metadata: z.object({ eventId: z.string() }), data: z.object({ id: z.string() }) })
const data = { metadata: { eventId: 'theirs' }, data: { id: 'o-1' } }
const placed = (options: object = {}) =>
  defineEvent('Placed', { version: 1, aggregateType: 'Order', schema, ...options })
const detailOf = (options: object, given: unknown = data) =>
  eventBridgeEvent(
    placed(options).create({ aggregateId: 'o-1', context: { tenant: 'acme' }, data: given as never }),
  ).detail

describe('a flat event', () => {
  it('has its data at the top level, even fields named `metadata` and `data`, plus `_outbox`', () => {
    const { _outbox, ...rest } = detailOf({ shape: 'flat' })
    expect(rest).toEqual(data)
    expect(_outbox).toEqual({
      metadata: expect.objectContaining({ eventType: 'Placed', aggregateId: 'o-1' }),
    })
  })

  it('may have no data', () => {
    expect(Object.keys(detailOf({ shape: 'flat', schema: z.object({}) }, {}))).toEqual(['_outbox'])
  })

  it('reaches a handler like any other, and its transform is not repeated', async () => {
    const cents = z.object({ total: z.number().transform((euros) => euros * 100) })
    const paid = defineEvent('Paid', { version: 1, aggregateType: 'Order', schema: cents, shape: 'flat' })
    const event = paid.create({ aggregateId: 'o-1', aggregateVersion: 3, data: { total: 5 } })
    const seen: unknown[] = []
    const payments = defineConsumer('Payments', { events: [paid], effects: 'repeatable' })
    await recordConsumer(payments, { Paid: (got) => void seen.push(got) }).deliver(event)
    expect(seen).toMatchObject([{ eventId: event.eventId, aggregateVersion: 3, data: { total: 500 } }])
  })

  it('can be chosen for a replay by its context', () => {
    const event = { detail: JSON.stringify(detailOf({ shape: 'flat' })) } as never
    expect(matchesFilters(event, { context: { tenant: 'acme' } })).toBe(true)
    expect(matchesFilters(event, { context: { tenant: 'other' } })).toBe(false)
  })
})

it('a bare event is exactly its data', () => {
  expect(detailOf({ shape: 'bare' })).toEqual(data)
})

describe.each(['flat', 'bare'])('with the shape %s', (shape) => {
  it('recordOutbox records the event', async () => {
    const { outbox, events } = recordOutbox()
    const event = placed({ shape }).create({ aggregateId: 'o-1', data })
    await outbox.transact((tx) => tx.publish(event))
    expect(events).toEqual([
      {
        eventType: 'Placed',
        aggregateType: 'Order',
        aggregateId: 'o-1',
        data,
        metadata: expect.objectContaining({ eventId: event.eventId }),
      },
    ])
  })

  it.each([
    ['an array', [], 'data'],
    ['null', null, 'data'],
    ["a copy of another event's detail", { _outbox: {} }, 'data._outbox'],
  ])('%s is refused as data', (_, given, path) => {
    expect(thrownBy(() => detailOf({ shape, schema: z.unknown() }, given)).details.path).toBe(path)
  })

  it.each([
    ['an object', schema],
    ['a union', z.union([schema, z.object({ other: z.string() })])],
  ])('the contract of %s describes what is on the bus', async (_, schema) => {
    const contract = detailSchema(placed({ shape, schema }), 'placed.json')
    const fits = new Ajv2020({ strict: false, validateFormats: false }).compile(contract)
    expect(fits(detailOf({ shape, schema }))).toBe(true)
    expect(fits(detailOf({ schema }))).toBe(false)
    expect((await typeDeclarations(contract, 'Placed')).includes('_outbox')).toBe(shape === 'flat')
  })
})

it.each([
  ['shape', { shape: 'legacy' }],
  ['version', { shape: 'bare', version: 2 }],
  ['aggregateIdPath', { aggregateIdPath: 'data..id' }],
  ['aggregateIdPath', { aggregateIdPath: () => 'o-1' }],
])('defineEvent refuses an invalid `%s` (%#)', (path, options) => {
  expect(thrownBy(() => placed(options)).details.path).toBe(path)
})
