import { expect, it } from 'vitest'
import { z } from 'zod'
import { unreachableHandlerWarnings } from '../../../lib/consumer/setup/subscribed.js'
import { defineEvent } from '../../../lib/index.js'
import { type Subscribed, subscribedText } from '../../../lib/subscribed-variable.js'

const common = { version: 1, schema: z.object({ id: z.string() }) }
const parcelSent = defineEvent('ParcelSent', { ...common, aggregateType: 'Parcel' })
const parcelLost = defineEvent('ParcelLost', { ...common, aggregateType: 'Parcel' })
const vanLeft = defineEvent('VanLeft', { ...common, aggregateType: 'Van' })
const handlers = [parcelSent, parcelLost, vanLeft].map((definition) => ({ definition }))

const warningsUnder = (subscribed: Subscribed): string[] =>
  unreachableHandlerWarnings(handlers, { OUTBOX_SUBSCRIBED: subscribedText(subscribed) })

it('names each handler whose type the stack does not list, and the fix', () => {
  expect(warningsUnder({ eventTypes: ['ParcelSent', 'VanBroke'] })).toEqual([
    expect.stringMatching(/^The handler for `ParcelLost` gets no events.* Add it to `events`/),
    expect.stringMatching(/^The handler for `VanLeft` gets no events/),
  ])
})

it('names a handler of another aggregate type than `allEventsOf`', () => {
  expect(warningsUnder({ aggregateTypes: ['Parcel'] })).toEqual([
    expect.stringMatching(/^The handler for `VanLeft` .* than `Van`\. Correct `allEventsOf`/),
  ])
})

it.each(['flat', 'bare'] as const)('names the handler of a %s event only under `allEventsOf`', (shape) => {
  const under = (subscribed: Subscribed): string[] =>
    unreachableHandlerWarnings([{ definition: { ...parcelSent, shape } }], {
      OUTBOX_SUBSCRIBED: subscribedText(subscribed),
    })
  expect(under({ aggregateTypes: ['Parcel'] })).toEqual([expect.stringMatching(/`ParcelSent`.*`shape`/)])
  expect(under({ eventTypes: ['ParcelSent'] })).toEqual([])
})

it('says nothing if every handler is subscribed', () => {
  expect(warningsUnder({ eventTypes: ['VanLeft', 'ParcelLost', 'ParcelSent', 'VanBroke'] })).toEqual([])
  expect(warningsUnder({})).toEqual([])
})

it.each([undefined, '', 'later=abcd', '%{'])('says nothing if the variable is %j', (value) => {
  expect(unreachableHandlerWarnings(handlers, { OUTBOX_SUBSCRIBED: value })).toEqual([])
})

it('writes a text that functions of other releases can read', () => {
  expect(subscribedText({ eventTypes: ['ParcelSent', 'ParcelLost'], aggregateTypes: ['Parcel'] })).toBe(
    'types=rp14.863B&aggregates=gEWD',
  )
})
