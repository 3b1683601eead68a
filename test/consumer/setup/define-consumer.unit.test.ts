import { describe, expect, it } from 'vitest'
import { defineConsumer, defineEvent } from '../../../lib/index.js'
import { orderCancelled, orderPaid, thingHappened } from '../../support/events.js'
import { thrownBy } from '../../support/thrown-by.js'

const events = [orderPaid]
const effects = 'transaction'

describe('defineConsumer', () => {
  it('returns plain data, which later changes to its options do not reach', () => {
    const options = { events: [orderPaid], effects, order: { fromVersion: 0 } } as const
    const definition = defineConsumer('Shipping', options)
    Object.assign(options.order, { fromVersion: 7 })
    Object.assign(options.events, [orderCancelled])

    expect(definition).toEqual({
      kind: 'consumer',
      name: 'Shipping',
      events: [orderPaid],
      effects: 'transaction',
      order: { fromVersion: 0 },
      takesOtherTypes: false,
    })
  })

  it.each([[{ allEvents: true }], [{ allEventsOf: 'Order' }]] as const)(
    'needs no `events` with %j',
    (all) => {
      expect(defineConsumer('Audit', { ...all, effects: 'repeatable' }).takesOtherTypes).toBe(true)
    },
  )

  it('reports order for events of several aggregate types', () => {
    const definition = defineConsumer('Search', {
      events: [orderPaid, thingHappened],
      effects,
      order: 'report',
    })
    expect(definition.order).toBe('report')
  })

  it.each(['', 'a#b', 'x'.repeat(65), undefined])('refuses the name %j', (name) => {
    expect(thrownBy(() => defineConsumer(name as string, { events, effects })).details.path).toBe('name')
  })

  const star = defineEvent('*', { version: 1, aggregateType: 'Order', schema: orderPaid.schema })

  it.each([
    ['no options', undefined, 'options', 'with `events` and `effects`'],
    ['no effects', { events }, 'effects', "'outside' for emails"],
    ['a prop of the construct', { events, effects, retry: true }, 'retry', 'to `addConsumer`'],
    ['no events', { effects }, 'events', 'at least one'],
    ['the name of a type', { events: ['OrderPaid'], effects }, 'events[0]', '`defineEvent`'],
    ['an event that is not loaded yet', { events: [orderPaid, undefined], effects }, 'events[1]', 'circular'],
    ['a type twice', { events: [orderPaid, orderPaid], effects }, 'events[1]', 'newest version'],
    ["the type '*'", { events: [star], effects }, 'events[0]', 'all other types'],
    ['`allEvents: false`', { events, effects, allEvents: false }, 'allEvents', '`true` or absent'],
    ['an empty `allEventsOf`', { effects, allEventsOf: '' }, 'allEventsOf', 'aggregate type'],
    ['both kinds of all', { effects, allEvents: true, allEventsOf: 'Order' }, 'allEventsOf', 'already'],
    ['an event outside `allEventsOf`', { events, effects, allEventsOf: 'Thing' }, 'events[0]', '`Thing`'],
    ['an unknown order', { events, effects, order: true }, 'order', "'fromFirst'"],
    ['a negative first version', { events, effects, order: { fromVersion: -1 } }, 'order', 'from 0'],
    [
      'order without a transaction',
      { events, effects: 'outside', order: 'report' },
      'order',
      "'transaction'",
    ],
    ['waiting for all events', { effects, allEvents: true, order: 'fromHere' }, 'allEvents', '`allEventsOf`'],
    [
      'waiting for two aggregate types',
      { events: [orderPaid, thingHappened], effects, order: 'fromFirst' },
      'events',
      'each of Order, Thing',
    ],
  ])('refuses %s, and names the fix', (_, options, path, fix) => {
    const error = thrownBy(() => defineConsumer('Shipping', options as never))
    expect(error.details.path).toBe(path)
    expect(error.message).toContain(fix)
  })
})
