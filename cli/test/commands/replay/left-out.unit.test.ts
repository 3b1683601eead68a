import { expect, it } from 'vitest'
import { type Case, whyLeftOut } from '../../../commands/replay/left-out.js'

const DAY = 86_400_000
const NOW = 100 * DAY
const patterns = [{ 'detail-type': ['Placed'] }]
const period = { from: 10 * DAY, patterns, unprovenPatterns: [], handles: () => true }

function judge({ event, subscription, ...rest }: { [Name in keyof Case]?: Partial<Case[Name]> }) {
  return whyLeftOut({
    event: {
      type: 'Placed',
      publishedAt: NOW - DAY,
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
    subscription: { patterns, periods: [period], sources: [], sameInboxSince: 10 * DAY, ...subscription },
    consumer: { inbox: { ttlSeconds: 35 * 86_400 } },
    record: { kind: 'absent' },
    isDropped: false,
    skips: [],
    now: NOW,
    ...rest,
  } as Case)
}

const old = { publishedAt: 20 * DAY }

it.each<[string, Parameters<typeof judge>[0]]>([
  ['that its inbox would remember', {}],
  ['from before the consumer, however old', { event: { publishedAt: DAY } }],
  ['from before its new name, however old', { event: old, subscription: { sameInboxSince: NOW } }],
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
  expect(judge(facts)).toBeUndefined()
})

it.each<[string, Parameters<typeof judge>[0]]>([
  ['that its inbox may have forgotten', { event: old }],
  ['without metadata', { event: { detail: {} } }],
  ['whose outside effect began', { record: { kind: 'started', until: 0 } }],
])('does not risk repeating an event %s', (_, facts) => {
  expect(judge(facts)).toBe('maybeHandled')
})

it('does not guess what a filter does', () => {
  const subscription = { patterns: [{ detail: { data: { n: [{ numeric: ['>', 1] }] } } }] }
  expect(judge({ subscription })).toBe('maybeUnwanted')
})
