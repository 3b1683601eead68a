import { expect, it } from 'vitest'
import { type CandidateFacts, whyLeftOut } from '../../../commands/replay/left-out.js'

const DAY = 86_400_000
const NOW = 100 * DAY
const patterns = [{ 'detail-type': ['Placed'] }]
const period = { from: 10 * DAY, patterns, unprovenPatterns: [], handles: () => true, name: 'Mail' }

function classify({
  event,
  subscription,
  ...rest
}: { [Name in keyof CandidateFacts]?: Partial<CandidateFacts[Name]> }) {
  return whyLeftOut({
    event: {
      type: 'Placed',
      publishedAt: NOW - DAY,
      occurredAt: new Date(event?.publishedAt ?? NOW - DAY).toISOString(),
      detail: {
        metadata: {
          eventId: 'e',
          eventType: 'Placed',
          schemaVersion: 1,
          aggregateType: 'Order',
          aggregateId: 'o',
          eventIndex: 0,
          eventCount: 1,
        },
        data: { n: 9e9 },
      },
      ...event,
    },
    subscription: {
      patterns,
      periods: [period],
      sources: [],
      sameInboxSince: 10 * DAY,
      functionDeployments: [],
      ...subscription,
    },
    consumer: { inbox: { ttlSeconds: 35 * 86_400 }, effects: 'transaction' },
    record: { kind: 'absent' },
    isDropped: false,
    skips: [],
    now: NOW,
    ...rest,
  } as CandidateFacts)
}

const old = { publishedAt: 20 * DAY }
const changed = (today: object) => ({
  sameInboxSince: NOW,
  periods: [{ ...period, from: NOW, ...today }, period],
})
const renamed = changed({ name: 'Post' })

it.each<[string, Parameters<typeof classify>[0]]>([
  ['that its inbox would remember', {}],
  ['from before the consumer, however old', { event: { publishedAt: DAY } }],
  ['from before its new name, however old', { event: old, subscription: renamed }],
  ['from before its new table, however old', { event: old, subscription: changed({ inboxTable: 'new' }) }],
  ['from before its new queue, which its inbox would remember', { subscription: changed({}) }],
  [
    'from before its handler',
    {
      event: old,
      subscription: {
        periods: [
          { ...period, from: NOW },
          { ...period, handles: () => false },
        ],
      },
    },
  ],
  ['to a consumer without an inbox', { event: old, consumer: {} }],
])('sends an unrecorded event %s', (_, facts) => {
  expect(classify(facts)).toBeUndefined()
})

it.each<[string, Parameters<typeof classify>[0]]>([
  ['that its inbox may have forgotten', { event: old }],
  ['that its inbox may have forgotten, although its queue is new', { event: old, subscription: changed({}) }],
  ['without metadata', { event: { detail: {} } }],
  ['whose outside effect began', { record: { kind: 'started', until: 0 } }],
])('does not risk repeating an event %s', (_, facts) => {
  expect(classify(facts)).toBe('maybeHandled')
})

it('does not guess what a filter does', () => {
  const subscription = { patterns: [{ detail: { data: { n: [{ numeric: ['>', 1] }] } } }] }
  expect(classify({ subscription })).toBe('maybeUnwanted')
})
