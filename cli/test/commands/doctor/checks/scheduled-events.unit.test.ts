import { expect, it } from 'vitest'
import {
  type ScheduledEvent,
  warnOfMissedEvents,
} from '../../../../commands/doctor/checks/scheduled-events.js'
import type { Period, Subscription } from '../../../../commands/shared/deployment/expected-delivery.js'

const reminder: ScheduledEvent = {
  createdAt: 50,
  source: 'shop',
  type: 'Due',
  detail: { data: { total: 5 } },
}

const period = (from: number, pattern: object, handles?: Period['handles']): Period => ({
  from,
  patterns: [{ source: ['shop'], ...pattern }],
  unprovenPatterns: [],
  handles,
})
const ofType = (from: number, type: string) => period(from, { 'detail-type': [type] })

/** The periods come newest first. */
function warnings(periods: Period[], sources = [{ from: 0, listed: ['shop'] }]): string[] {
  const subscription = { name: 'Mail', periods, patterns: periods[0]?.patterns, sources }
  return warnOfMissedEvents(subscription as unknown as Subscription, [reminder, reminder]).map(
    ({ what }) => what,
  )
}

it.each<[string, Period[]]>([
  ['its type was renamed', [ofType(100, 'BecameDue'), ofType(0, 'Due')]],
  ['its filter became narrower', [period(100, { detail: { data: { total: [9] } } }), period(0, {})]],
  ['its rule stays, but the handler is gone', [period(100, {}, () => false), period(0, {}, () => true)]],
  ['it took the type only after the event was written', [ofType(100, 'BecameDue'), ofType(70, 'Due')]],
  [
    'the event was written during the deployment that removed the type',
    [{ ...ofType(40, 'BecameDue'), settledAt: 60 }, ofType(0, 'Due')],
  ],
])('warns once about a consumer if %s', (_, periods) => {
  expect(warnings(periods)).toEqual([
    expect.stringContaining('Mail no longer takes at least 2 scheduled events of the type Due'),
  ])
})

it.each<[string, Period[]]>([
  ['it still takes the type', [period(100, {}), ofType(0, 'Due')]],
  ['it never took the type', [ofType(100, 'Paid'), ofType(0, 'Placed')]],
  ['it gave up the type before the event was written', [ofType(20, 'Paid'), ofType(0, 'Due')]],
  ['it got the type back', [ofType(200, 'Due'), ofType(100, 'BecameDue'), ofType(0, 'Due')]],
])('does not warn about a consumer if %s', (_, periods) => {
  expect(warnings(periods)).toEqual([])
})

it("leaves the outbox's renamed source to the check for leftovers", () => {
  const sources = [
    { from: 100, listed: ['store'] },
    { from: 0, listed: ['shop'] },
  ]
  expect(warnings([period(100, { source: ['store'] }), period(0, {})], sources)).toEqual([])
})
