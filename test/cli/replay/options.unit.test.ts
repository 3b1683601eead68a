import { describe, expect, it } from 'vitest'
import { archiveBucket } from '../../../lib/cli/archive/archive.js'
import { awsClients } from '../../../lib/cli/aws/clients.js'
import { filtersOf } from '../../../lib/cli/filter-options.js'
import { originOf, type ReplayOptions, usageError } from '../../../lib/cli/replay/options.js'
import { originOfRange, planOf, resumedPlan } from '../../../lib/cli/replay/plan.js'
import { archiveLag, inboxNote } from '../../../lib/cli/replay/preview.js'
import { nothingFound, resumeCommand } from '../../../lib/cli/replay/report.js'
import { run } from '../../../lib/cli/run.js'
import { bytesText } from '../../../lib/cli/text.js'
import { timeArgument } from '../../../lib/cli/time-argument.js'
import { NO_PROGRESS, type ReplayPlan, type ReplayRecord } from '../../../lib/replay/replay-plan.js'
import { assertResumable } from '../../../lib/replay/replay-records.js'
import { archived, packed } from '../../support/archive/objects.js'
import { storedArchive } from '../../support/archive/stored-archive.js'

const NOW = Date.parse('2026-11-30T12:00:00.000Z')
const SINCE = '2026-11-30T09:00:00.000Z'
const AGGREGATE = { aggregateType: 'Order', aggregateId: 'o-1' }

describe('timeArgument', () => {
  const time = timeArgument(() => NOW)

  it.each([
    ['2026-11-30', '2026-11-30T00:00:00.000Z'],
    ['2026-11-30T09:30Z', '2026-11-30T09:30:00.000Z'],
    ['2026-11-30T09:30:01.5Z', '2026-11-30T09:30:01.500Z'],
    ['90m', '2026-11-30T10:30:00.000Z'],
    ['2h', '2026-11-30T10:00:00.000Z'],
    ['3d', '2026-11-27T12:00:00.000Z'],
    ['2026-11-30T00:30+01:00', '2026-11-29T23:30:00.000Z'],
    ['2026-11-30 09:30:00 -0530', '2026-11-30T15:00:00.000Z'],
    ['2026-11-30 09:30:00.123+00', '2026-11-30T09:30:00.123Z'],
    ['2026-11-30 09:30 UTC', '2026-11-30T09:30:00.000Z'],
    ['"2026-11-30t09:30:00.123456z",\r', '2026-11-30T09:30:00.124Z'],
    ['5 min', '2026-11-30T11:55:00.000Z'],
    ['3 h 20 min ago', '2026-11-30T08:40:00.000Z'],
    ['1h30m', '2026-11-30T10:30:00.000Z'],
    ['1.5 Hours', '2026-11-30T10:30:00.000Z'],
    ['1w', '2026-11-23T12:00:00.000Z'],
  ])('reads %j as %s', (text, expected) => {
    expect(time(text)).toBe(expected)
  })

  it.each([
    '',
    'yesterday',
    '2026-11-30T09:30',
    '2026-11-30T09:30 CET',
    '2026-11-30T09:30+25:00',
    '2026-11-30T24:00Z',
    '2026-02-31T00:30+01:00',
    '01/02/2026',
    '2026-02-31',
    '2026-13-01',
    '2',
    '1M',
    '1 month',
    '1.000s',
    '1,5h',
    '2h tomorrow',
    '-2h',
    '999999w',
  ])('rejects %j, and shows the expected format', (text) => {
    expect(() => time(text)).toThrow('Expected a time in UTC, such as 2026-11-30 or 2026-11-30T09:00Z')
  })
})

describe('the options of a replay', () => {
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
    [{ since: SINCE, consumerStack: 'x' }, '--consumer-stack only works with --to'],
    [
      { since: '2026-11-30T12:00:00.000Z' },
      'expected --since to be before now, got 2026-11-30T12:00:00.000Z',
    ],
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
    [
      { since: SINCE, bucket: 'b' },
      '--bucket names an S3 archive: add --from archive, or leave out --bucket',
    ],
    [
      { since: SINCE, to: 'Shipping', skipDenied: true },
      '--skip-denied cannot be combined with --to, because a queue allows either all events or none',
    ],
    [{ history: true, type: ['A'] }, '--history lists all replays: leave out --type'],
    [{ history: true, resume: 'r' }, '--resume cannot be combined with --history'],
  ])('usageError(%j) is %j', (options, expected) => {
    expect(usageError(options, NOW)).toBe(expected)
  })
})

describe('originOfRange', () => {
  const outbox = {
    name: 'shop',
    tableName: 't',
    keys: { partitionKey: 'pk' },
    ttlAttribute: 'x',
    environment: { OUTBOX_RETENTION_SECONDS: '86400', OUTBOX_ARCHIVE_BUCKET: 'b' },
  }
  const { client: empty } = storedArchive({})
  const { client: filled } = storedArchive({
    'shop/date=2026-11-30/hour=09/1.ndjson.gz': packed(archived('a')),
  })
  const YOUNG = '2026-11-29T13:00:00.000Z'
  const OLD = '2026-11-29T11:00:00.000Z'

  it.each([
    ['is younger than the retention', { since: YOUNG, until: SINCE }, 'rows'],
    ['is older than the retention', { since: '2026-11-28T00:00:00.000Z', until: OLD }, 'archive'],
    ['has no start and is older than the retention', { until: OLD }, 'archive'],
    [
      'ends when rows may still be waiting for the archive',
      { since: OLD, until: '2026-11-29T11:00:00.001Z' },
      'both',
    ],
    ['starts when rows may already be archived', { since: '2026-11-29T12:59:59.999Z', until: SINCE }, 'both'],
    ['has no start', { until: SINCE }, 'both'],
  ] as const)('picks the source for a range that %s', async (_, range, expected) => {
    expect(await originOfRange(empty, outbox, range, NOW)).toBe(expected)
  })

  it('picks both sources if the archive already has those hours, or the retention is unknown', async () => {
    const range = { since: YOUNG, until: '2026-11-30T12:00:00.000Z' }
    expect(await originOfRange(filled, outbox, range, NOW)).toBe('both')
    const environment = { OUTBOX_ARCHIVE_BUCKET: 'b' }
    expect(await originOfRange(empty, { ...outbox, environment }, range, NOW)).toBe('both')
  })
})

describe('what people are told', () => {
  it("inboxNote warns if events may be older than an inbox's TTL", () => {
    expect(inboxNote('2026-11-20T00:00:00.000Z', NOW)).toContain('skips what it has handled')
    expect(inboxNote('2026-10-20T00:00:00.000Z', NOW)).toContain(
      'WARNING: there may be events older than 35 days',
    )
    expect(inboxNote(undefined, NOW)).toContain('WARNING')
  })

  it('archiveLag says which recent events are not archived yet', () => {
    const environment = { OUTBOX_RETENTION_SECONDS: String(86_400) }
    expect(archiveLag(environment, NOW)).toBe(
      'events delivered after 2026-11-29T11:00:00.000Z are not archived yet. Use --from both to include them',
    )
    expect(archiveLag({}, NOW)).toBeUndefined()
  })

  it('archiveBucket names the prop to set if the outbox has no archive', () => {
    expect(() =>
      archiveBucket({
        name: 'shop',
        environment: {},
        tableName: 't',
        keys: { partitionKey: 'pk' },
        ttlAttribute: 'x',
      }),
    ).toThrow('Outbox shop has no archive. Set `archive: true` on the TransactionalOutbox')
  })

  it.each([
    [
      { from: 'archive', filters: { eventId: 'e\u001b]0;x\u0007' } },
      0,
      'Nothing was found: the archive has no delivered event with the id e\\u001b]0;x\\u0007.',
    ],
    [
      { from: 'both', filters: { since: SINCE } },
      2,
      `Nothing was found: the archive and the rows that wait for it have no delivered event since ${SINCE}. 2 rows are not delivered yet. A replay only sends delivered events.`,
    ],
  ] as const)('nothingFound explains an empty replay of %j', (plan, unpublished, line) => {
    expect(nothingFound(plan, { unpublished })).toBe(line)
  })

  it('resumeCommand repeats the flags that locate the outbox', () => {
    expect(resumeCommand('r1', { stack: 'Shop', region: 'eu-west-1', json: true })).toBe(
      'outbox replay --resume r1 --stack Shop --region eu-west-1',
    )
    expect(resumeCommand('r1', { local: true, outbox: "it's" })).toBe(
      "outbox replay --resume r1 --outbox 'it'\\''s' --local",
    )
    expect(resumeCommand('r1', { table: 't', sortKey: '' })).toBe(
      "outbox replay --resume r1 --table t --sort-key ''",
    )
  })

  it.each([
    [0, '0 bytes'],
    [999, '999 bytes'],
    [1_000, '1.0 KB'],
    [3_400_000, '3.4 MB'],
  ])('bytesText formats %i as %s', (bytes, expected) => {
    expect(bytesText(bytes)).toBe(expected)
  })
})

it.each([
  ['event-bus/shop', 'Use --aggregate <Type/id> or --from event-bridge.'],
  ['event-busv2/shop/abc', 'Use --aggregate <Type/id>.'],
])('without an archive, suggests only what works on %s', async (bus, advice) => {
  const clients = awsClients({ region: 'eu-west-1' })
  const plan = planOf({
    clients,
    s3: storedArchive({}).client,
    outbox: {
      name: 'shop',
      tableName: 't',
      keys: { partitionKey: 'pk' },
      ttlAttribute: 'x',
      environment: {},
    },
    eventBusArn: `arn:aws:events:eu-west-1:111122223333:${bus}`,
    now: NOW,
    options: { from: 'rows', since: SINCE },
  })
  await expect(plan).rejects.toThrow(advice)
  clients.close()
})

describe('the plan of a replay', () => {
  const plan: ReplayPlan = { from: 'archive', filters: {}, eventBusArn: 'arn', rate: 7, skipMalformed: true }

  it('keeps its settings on resume, and accepts a new rate and skip flags', () => {
    expect(resumedPlan(plan, {})).toEqual(plan)
    expect(resumedPlan(plan, { rate: 9, skipDenied: true })).toEqual({ ...plan, rate: 9, skipDenied: true })
    expect(resumedPlan({ ...plan, skipFailing: true }, {})).toEqual({ ...plan, skipFailing: true })
  })

  it('reads the bucket in --bucket if the archive was switched off', async () => {
    const { client: s3 } = storedArchive({})
    const clients = awsClients({ region: 'eu-west-1' })
    const outbox = {
      name: 'shop',
      tableName: 't',
      keys: { partitionKey: 'pk' },
      ttlAttribute: 'x',
      environment: {},
    }
    const common = { clients, s3, outbox, eventBusArn: 'arn', now: NOW }
    const options: ReplayOptions = { from: 'archive', since: SINCE }
    await expect(planOf({ ...common, options })).rejects.toThrow('Outbox shop has no archive')
    expect(await planOf({ ...common, options: { ...options, bucket: 'old' } })).toMatchObject({
      archive: 'old',
    })
    clients.close()
  })

  it('rejects --skip-denied when a replay to a queue is resumed', () => {
    const consumer = { name: 'Shipping', stack: 'Shop' }
    expect(() => resumedPlan({ ...plan, consumer }, { skipDenied: true })).toThrow(
      'Leave out --skip-denied. This replay sends to a queue, which allows either all events or none',
    )
  })
})

describe('assertResumable', () => {
  const record = (state: ReplayRecord['state'], updatedAt: string): ReplayRecord => ({
    id: 'r1',
    outbox: 'shop',
    by: 'arn:aws:iam::1:user/ada',
    startedAt: updatedAt,
    updatedAt,
    state,
    run: 'x',
    plan: { from: 'archive', filters: {}, eventBusArn: 'arn', skipMalformed: false },
    progress: NO_PROGRESS,
    failedEvents: [],
  })

  it.each([
    ['interrupted', '2026-11-30T11:59:59.000Z'],
    ['failed', '2026-11-30T11:59:59.000Z'],
    ['running', '2026-11-30T11:59:00.000Z'],
  ] as const)('accepts a replay that has been %s since %s', (state, updatedAt) => {
    expect(() => assertResumable(record(state, updatedAt), NOW)).not.toThrow()
  })

  it('rejects a replay that is done or still running', () => {
    expect(() => assertResumable(record('done', SINCE), NOW)).toThrow(`Replay r1 finished at ${SINCE}`)
    expect(() => assertResumable(record('running', '2026-11-30T11:59:30.000Z'), NOW)).toThrow(
      'Replay r1 is running: arn:aws:iam::1:user/ada saved its position at 2026-11-30T11:59:30.000Z. If that process is gone, resume in 30 s',
    )
  })
})

describe('outbox', () => {
  it.each([
    [['replay'], 2, 'no events are selected'],
    [['replay', '--aggregate', 'Order'], 2, 'Expected <Type>/<id>, such as Order/42.'],
    [['replay', '--context', 'tenant'], 2, 'Expected <key>=<value>, such as tenant=acme.'],
    [
      ['replay', '--context', 'a=1', '--context', 'a=2'],
      2,
      'Expected a only once, because an event has one value per key.',
    ],
    [['replay', '--since', 'x'], 2, 'Expected a time in UTC'],
    [['replay', '--history', '--limit', '0'], 2, 'Expected a whole number from 1 to 10000.'],
    [['replay', '--rate', '0'], 2, 'Expected a whole number from 1 to 100000.'],
    [['replay', '--from', 'nowhere'], 2, 'Allowed choices are rows, archive, both, event-bridge.'],
    [['replay', '--help'], 0, '--skip-malformed'],
    [['archive'], 2, 'Usage: outbox archive'],
    [['archive', 'rm'], 2, "unknown command 'rm'"],
    [['archive', 'ls', '--lnog'], 2, "unknown option '--lnog'"],
    [
      ['archive', 'cat', '--since', '2026-11-30', '--until', '2026-11-29'],
      2,
      'expected --since to be before --until',
    ],
    [['archive', 'ls', '--help'], 0, '--since <time>'],
  ])('%j exits with %i', async (args, code, message) => {
    const lines: string[] = []
    const add = (line: string): void => void lines.push(line)
    expect(await run(args, { out: add, error: add })).toBe(code)
    expect(lines.join('\n')).toContain(message)
  })
})
