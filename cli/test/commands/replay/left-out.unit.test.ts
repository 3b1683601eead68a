import { describe, expect, it } from 'vitest'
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
      replayed: { eventType: 'Placed' },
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
    earlierReplays: [],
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
  [
    'from the release that subscribed to it, which `verify` may have resent',
    { event: { publishedAt: 10 * DAY - 1 }, subscription: { periods: [{ ...period, releasedAt: 9 * DAY }] } },
  ],
  ['without metadata', { event: { detail: {} } }],
  ['whose outside effect began', { record: { kind: 'started', until: 0 } }],
])('does not risk repeating an event %s', (_, facts) => {
  expect(classify(facts)).toBe('maybeHandled')
})

describe('an event from before the consumer, after a replay', () => {
  const event = { publishedAt: DAY }
  const replayOn = (day: number, more = {}) => ({
    event,
    earlierReplays: [{ from: day * DAY, to: day * DAY, filters: {}, ...more }],
  })
  const since50 = (before: object) => ({
    periods: [
      { ...period, from: 50 * DAY },
      { ...period, ...before },
    ],
  })
  const otherType = since50({ patterns: [{ 'detail-type': ['Paid'] }] })
  const outside = { inbox: { ttlSeconds: 35 * 86_400 }, effects: 'outside' }

  it.each<[string, Parameters<typeof classify>[0]]>([
    ['that its inbox has forgotten', replayOn(20)],
    [
      'that bypassed its former patterns',
      { ...replayOn(20, { bypassesPatterns: true }), subscription: otherType },
    ],
    ['of yesterday, if it has no metadata', { ...replayOn(99), event: { ...event, detail: {} } }],
    ["to an outside effect's former name", { ...replayOn(99), subscription: renamed, consumer: outside }],
  ])('is left out: %s', (_, facts) => {
    expect(classify(facts)).toBe('maybeHandled')
  })

  it.each<[string, Parameters<typeof classify>[0]]>([
    ['that its inbox would remember', replayOn(70)],
    ['that its inbox has forgotten, with --include-old', { ...replayOn(20), includeOld: true }],
    ['of other events', replayOn(20, { filters: { eventTypes: ['Paid'] } })],
    ['from before the consumer', replayOn(5)],
    ['from before it subscribed to the type', { ...replayOn(20), subscription: otherType }],
    [
      'from before its handler',
      { ...replayOn(20, { bypassesPatterns: true }), subscription: since50({ handles: () => false }) },
    ],
    ["to a view's former name", { ...replayOn(20), subscription: renamed }],
  ])('is sent: %s', (_, facts) => {
    expect(classify(facts)).toBeUndefined()
  })
})

it('--include-old sends an event whose record may have expired, but none that is in doubt for another reason', () => {
  expect(classify({ event: old, includeOld: true })).toBeUndefined()
  expect(classify({ event: { ...old, detail: {} }, includeOld: true })).toBe('maybeHandled')
  expect(classify({ event: old, isDropped: true, includeOld: true })).toBe('dropped')
})

it('does not guess what a filter does', () => {
  const subscription = { patterns: [{ detail: { data: { n: [{ numeric: ['>', 1] }] } } }] }
  expect(classify({ subscription })).toBe('maybeUnwanted')
})
