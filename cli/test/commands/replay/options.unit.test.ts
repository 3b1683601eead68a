import { expect, it } from 'vitest'
import { filtersOf } from '../../../commands/filter-options.js'
import { originOf, type ReplayOptions, usageError } from '../../../commands/replay/options.js'

const NOW = Date.parse('2026-11-30T12:00:00.000Z')
const SINCE = '2026-11-30T09:00:00.000Z'
const AGGREGATE = { aggregateType: 'Order', aggregateId: 'o-1' }

it.each([
  [{ since: SINCE }, 'range'],
  [{ until: SINCE }, 'range'],
  [{ aggregate: AGGREGATE }, 'rows'],
  [{ aggregate: AGGREGATE, since: SINCE }, 'range'],
  [{ event: 'a' }, 'range'],
  [{ since: SINCE, from: 'rows' }, 'rows'],
  [{ aggregate: AGGREGATE, event: 'a' }, 'rows'],
  [{ aggregate: AGGREGATE, from: 'archive' }, 'archive'],
  [{}, undefined],
] as const)('originOf(%j) is %s', (options, expected) => {
  expect(originOf(options)).toBe(expected)
})

it('filtersOf searches for a named event around the time in its ID', () => {
  expect(filtersOf({ event: '01a22e1e-2045-7081-ad6e-df3717003731' })).toEqual({
    eventId: '01a22e1e-2045-7081-ad6e-df3717003731',
    since: '2026-11-30T20:19:56.005Z',
    until: '2026-11-30T20:21:56.005Z',
  })
  expect(filtersOf({ event: 'x' })).toEqual({ eventId: 'x' })
  expect(filtersOf({ event: '01a22e1e-2045-7081-ad6e-df3717003731', since: SINCE })).toEqual({
    eventId: '01a22e1e-2045-7081-ad6e-df3717003731',
    since: SINCE,
  })
})

it.each<[ReplayOptions, string | undefined]>([
  [{ since: SINCE }, undefined],
  [{ since: SINCE, to: 'Shipping', consumerStack: 'Ship', rate: 5, type: ['A'] }, undefined],
  [{ resume: 'r', yes: true, rate: 5, json: true }, undefined],
  [{ history: true }, undefined],
  [{ resume: 'r', includeOld: true, mayPublish: true }, undefined],
  [{ since: SINCE, to: 'Mail', includeOld: true }, undefined],
  [{ from: 'event-bridge', since: SINCE, archive: 'all', dryRun: true }, undefined],
  [
    {},
    'no events are selected: use --since or --event, or --aggregate for events that are still in the table',
  ],
  [{ from: 'rows', since: SINCE }, undefined],
  [{ from: 'rows', type: ['A'] }, '--from rows needs --since, --event or --aggregate <Type/id>'],
  [
    { since: SINCE, archive: 'x' },
    '--archive names an EventBridge archive, so it only works with --from event-bridge',
  ],
  [{ event: 'a', again: true }, '--again needs --to <consumer>'],
  [{ event: 'a', again: true, to: 'Mail' }, undefined],
  [{ resume: 'r', again: true }, "--resume keeps the replay's original settings: leave out --again"],
  [{ since: SINCE, consumerStack: 'x' }, '--consumer-stack only works with --to'],
  [{ since: '2026-11-30T12:00:00.000Z' }, 'expected --since to be before now, got 2026-11-30T12:00:00.000Z'],
  [{ since: SINCE, until: SINCE }, `expected --since to be before --until, got ${SINCE} and ${SINCE}`],
  [{ from: 'event-bridge' }, '--from event-bridge needs --since, because EventBridge replays a time range'],
  [
    { from: 'event-bridge', since: SINCE, type: ['A'], aggregate: AGGREGATE, rate: 5 },
    'EventBridge replays every event in the time range, at its own pace: leave out --type, --aggregate, --rate',
  ],
  [
    { resume: 'r', since: SINCE, to: 'x' },
    "--resume keeps the replay's original settings: leave out --since, --to",
  ],
  [{ resume: 'r', skipMalformed: true, skipDenied: true, skipFailing: true }, undefined],
  [{ history: true, limit: 5 }, undefined],
  [{ since: SINCE, limit: 5 }, '--limit only works with --history'],
  [{ since: SINCE, to: 'Shipping', toQueue: 'url' }, undefined],
  [{ since: SINCE, toQueue: 'url' }, '--to-queue only works with --to'],
  [{ since: SINCE, from: 'archive', bucket: 'b' }, undefined],
  [{ since: SINCE, bucket: 'b' }, '--bucket names an S3 archive: add --from archive, or leave out --bucket'],
  [
    { since: SINCE, to: 'Shipping', skipDenied: true },
    '--skip-denied cannot be combined with --to, because a queue allows either all events or none',
  ],
  [{ history: true, type: ['A'] }, '--history lists all replays: leave out --type'],
  [{ history: true, resume: 'r' }, '--resume cannot be combined with --history'],
])('usageError(%j) is %j', (options, expected) => {
  expect(usageError(options, NOW)).toBe(expected)
})
