import { expect, it } from 'vitest'
import {
  judgeTimer,
  searchForStrandedTimers,
} from '../../../../commands/shared/deployment/stranded-timers.js'

/** It is written at 100, and sent at 300. */
const TIMER = { source: 'shop', type: 'Due', detail: { plan: 'pro' }, writtenAt: 100, publishedAt: 300 }

/** A deployment takes ten milliseconds. */
function period(
  from: number,
  types: string[],
  { pattern = {}, ...more }: Record<string, object | boolean> = {},
) {
  const takesAll = types.includes('*')
  return {
    from,
    settledAt: from + 10,
    patterns: [{ source: ['shop'], ...(!takesAll && { 'detail-type': types }), ...pattern }],
    unprovenPatterns: [],
    handles: (type: string) => takesAll || types.includes(type),
    ...(takesAll && { namesBesideAll: (type: string) => types.includes(type) }),
    ...more,
  }
}

/** The periods come oldest first. */
const consumer = (name: string, ...periods: object[]) => ({
  name,
  queueArn: name,
  periods: periods.reverse(),
  sources: [],
  sameInboxSince: 0,
})

const DUE = period(0, ['Due'])
const RENAMED = [DUE, period(200, ['New'])]
const BILLING = consumer('Billing', ...RENAMED)
/** Up to 0.18.0, a deployment did not say which types a consumer names beside `'*'`. */
const oldCatchAll = (from: number) => ({ ...period(from, ['*']), namesBesideAll: undefined })
const filter = (plan: string) => ({ pattern: { detail: { plan: [plan] } } })

it.each([
  ['its type was renamed', [BILLING], { Billing: 'stranded false' }],
  [
    'two consumers took it',
    [BILLING, consumer('Mail', ...RENAMED)],
    { Billing: 'stranded false', Mail: 'stranded false' },
  ],
  [
    'only an audit log takes it',
    [BILLING, consumer('Audit', period(0, ['*']))],
    { Billing: 'stranded false' },
  ],
  [
    "its consumer named it beside `'*'`",
    [consumer('Billing', period(0, ['Due', '*']), period(200, ['New']))],
    { Billing: 'stranded false' },
  ],
  [
    'it was written during the release',
    [consumer('Billing', DUE, period(95, ['New']))],
    { Billing: 'stranded false' },
  ],
  [
    'it was sent before the release',
    [consumer('Billing', DUE, period(400, ['New']))],
    { Billing: 'stranded true' },
  ],
  [
    'the release may still be rolled back',
    [consumer('Billing', DUE, period(200, ['New'], { isDeploying: true }))],
    { Billing: 'maybe deploying' },
  ],
  [
    'its consumer takes it again',
    [consumer('Billing', ...RENAMED, period(400, ['Due']))],
    { Billing: 'expected' },
  ],
  [
    'it was sent during the release, and its consumer takes it again',
    [consumer('Billing', DUE, period(295, ['New']), period(400, ['Due']))],
    { Billing: 'expected' },
  ],
  [
    'another consumer has taken it since',
    [BILLING, consumer('Mail', period(400, ['Due']))],
    { Mail: 'expected' },
  ],
  [
    'both have',
    [consumer('Billing', ...RENAMED, period(400, ['Due'])), consumer('Mail', period(400, ['Due']))],
    { Billing: 'expected' },
  ],
])('a timer is owed if %s', (_, subscriptions, expected) => {
  const owed = [...judgeTimer({ subscriptions, otherPatterns: [], otherTargets: [] }, TIMER)]
  expect(
    Object.fromEntries(owed.map(([name, { expectation }]) => [name, Object.values(expectation).join(' ')])),
  ).toEqual(expected)
})

it.each([
  ['it was written after the release', [consumer('Billing', DUE, period(50, ['New']))]],
  [
    'it was written before the subscription',
    [consumer('Billing', period(150, ['Due']), period(200, ['New']))],
  ],
  ['the filter excluded it', [consumer('Billing', period(0, ['Due'], filter('free')), period(200, ['New']))]],
  ['only the filter has changed', [consumer('Billing', DUE, period(200, ['Due'], filter('free')))]],
  [
    'only the source has changed',
    [consumer('Billing', DUE, period(200, ['Due'], { pattern: { source: ['bank'] } }))],
  ],
  ["its consumer now has a `'*'` handler", [consumer('Billing', DUE, period(200, ['*']))]],
  ["only a `'*'` handler took it", [consumer('Audit', period(0, ['*']), period(200, ['New']))]],
  ["it moved to a consumer that also has `'*'`", [BILLING, consumer('Mail', period(200, ['Due', '*']))]],
  ['it may have moved to such a consumer', [BILLING, consumer('Mail', oldCatchAll(200))]],
  ['it may have moved there since', [BILLING, consumer('Mail', oldCatchAll(400))]],
  ['another consumer has always taken it', [BILLING, consumer('Mail', DUE)]],
  ['it moved to another consumer in time', [BILLING, consumer('Mail', period(200, ['Due']))]],
  [
    'that consumer has given it up since',
    [BILLING, consumer('Mail', period(200, ['Due']), period(400, ['New']))],
  ],
  [
    'it has moved back since',
    [
      consumer('Billing', ...RENAMED, period(400, ['Due'])),
      consumer('Mail', period(200, ['Due']), period(400, ['New'])),
    ],
  ],
  [
    'a plain rule took it meanwhile',
    [consumer('Billing', ...RENAMED, period(400, ['Due'], { isHandedOver: () => true }))],
  ],
  ["another app's consumer takes it", [BILLING], DUE.patterns],
])('a timer is owed to nobody if %s', (_, subscriptions, otherPatterns = []) => {
  expect(judgeTimer({ subscriptions, otherPatterns, otherTargets: [] }, TIMER).size).toBe(0)
})

it.each([
  ['took its type when it was sent', { from: 200, until: 400 }, 0],
  ['was removed before', { from: 200, until: 299 }, 1],
  ['came and went afterwards', { from: 301, until: 400 }, 1],
  ['had no handler for it', { from: 200, until: 400, handles: () => false }, 1],
  ['was an audit log', { from: 200, until: 400, namesBesideAll: () => false }, 1],
])('a removed target counts only if it may have handled the timer: it %s', (_, target, owed) => {
  const otherTargets = [{ pattern: { source: ['shop'] }, ...target }]
  expect(judgeTimer({ subscriptions: [BILLING], otherPatterns: [], otherTargets }, TIMER).size).toBe(owed)
})

it.each([
  ['an event that is not scheduled', BILLING, 100, false],
  ['a timer that has a consumer', consumer('Billing', DUE), 290, false],
  ['a timer without one', BILLING, 290, true],
])(
  'reads more deployments only for a timer without a consumer: %s',
  async (_, subscription, dueAt, reads) => {
    // Any read of this deployment fails.
    const find = searchForStrandedTimers({ options: {}, clock: { now: () => 500 } }, { outbox: {} }, [
      { subscription },
    ])
    const event = { occurredAt: new Date(100).toISOString(), dueAt, publishedAt: 300 }
    expect(
      await find(event, TIMER).then(
        () => false,
        () => true,
      ),
    ).toBe(reads)
  },
)
