import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { SQSClient } from '@aws-sdk/client-sqs'
import { PutCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { afterAll, afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { z } from 'zod'
import { putDropRecord, putSkipRecord, readRecords } from '../../cli/commands/shared/events/drop-records.js'
import type * as RowSummary from '../../cli/commands/shared/rows/row-summary.js'
import { positionBefore } from '../../cli/commands/skip/plan.js'
import { InboxStore } from '../../lib/consumer/inbox-store.js'
import { LateTries } from '../../lib/consumer/late-tries.js'
import * as current from '../../lib/index.js'
import { sqsEvent } from '../../lib/testing/index.js'
import { systemClock } from '../../lib/util/clock.js'
import { type EngineTable, useDynamoDbEngine } from '../support/dynamodb-engine.js'
import { checkOut, releaseCode } from '../support/earlier-releases.js'
import { capturedOutput } from '../support/output.js'

// docs/data-model.md lists what each format changes. Each format's recording comes from the code that introduced it.
// Today's code must work with all of them, and each release with today's.

type Release = typeof current
type Item = Record<string, string | number>

interface Recording {
  /** The rows of one transaction: two events of version 1, and one of version 2. */
  readonly rows: readonly Item[]
  /** The rows of a transaction that the formats number differently: version 2, no version, version 1. */
  readonly mixed: readonly Item[]
  /** The inbox record of a consumer that crashed during the first event's effect. */
  readonly inProgress: Item
  /** Since format 3: the rows of 5 euros from a writer that converts them to cents, and of 500 cents as text. */
  readonly transformed?: readonly Item[]
  /** Since format 3: the inbox of a consumer with `hold` that has handled `rows` but the last, and holds version 3. */
  readonly holding?: readonly Item[]
  /** Since format 3: the records of a drop and of a skip. */
  readonly operated?: readonly Item[]
  /** Since format 3: the record of an idempotency key. */
  readonly request?: Item
  /** Since format 3: the count of a message's tries after `giveUpAfter`. */
  readonly tries?: Item
}

const NOW = 4_000_000_000_000
const MINUTE = 60_000
const context = { getRemainingTimeInMillis: () => MINUTE }
const succeeded = { batchItemFailures: [] }

capturedOutput()
const engine = useDynamoDbEngine()
const sqs = mockClient(SQSClient)
sqs.onAnyCommand().resolves({})
afterAll(() => sqs.restore())
const first = await releaseCode('0.1.0')
const second = await releaseCode('0.2.0')
const RELEASES = [
  ['0.1.0', first],
  ['0.2.0', second],
] as const
const recording = (format: number): Recording =>
  JSON.parse(readFileSync(new URL(`formats/${format}.json`, import.meta.url), 'utf8'))

beforeEach(() => void vi.useFakeTimers({ toFake: ['Date'], now: NOW }))
afterEach(() => void vi.useRealTimers())

const changed = (release: Release) =>
  release.defineEvent('Changed', { version: 1, aggregateType: 'Thing', schema: z.object({ step: z.int() }) })

const items = async ({ client, tableName }: EngineTable): Promise<Item[]> =>
  (await client.send(new ScanCommand({ TableName: tableName }))).Items ?? []

const paid = (release: Release, total: z.ZodType) =>
  release.defineEvent('Paid', { version: 1, aggregateType: 'Order', schema: z.object({ total }) })
const inCents = z.number().transform((euros) => euros * 100)

function write(release: Release, versions: readonly (number | undefined)[]): Promise<Item[]> {
  const events = versions.map((aggregateVersion, step) =>
    changed(release).create({ aggregateId: 'a', aggregateVersion, data: { step } }),
  )
  return commit(release, events)
}

async function commit(release: Release, events: readonly current.OutboxEvent[]): Promise<Item[]> {
  const table = await engine.table()
  const outbox = new release.Outbox({ tableName: table.tableName, client: table.client, source: 'things' })
  await outbox.transact((tx) => tx.publish(...events))
  const rows = await items(table)
  return events.flatMap(({ eventId }) => rows.filter(({ sk }) => sk === eventId))
}

function batchOf(rows: readonly Item[]) {
  const envelope = { version: '0', id: '1', account: '111122223333', region: 'eu-west-1', resources: [] }
  return sqsEvent(
    rows.map(({ obSource, obType, obTime, obDetail }) => ({
      ...envelope,
      source: String(obSource),
      'detail-type': String(obType),
      time: String(obTime),
      detail: JSON.parse(String(obDetail)),
    })),
  )
}

const mailer = (release: Release, { tableName, client }: EngineTable, effect: () => unknown) =>
  release.createConsumer({
    name: 'mailer',
    inbox: { effects: 'outside', tableName, client },
    events: [release.on(changed(release), effect)],
  })

const ledger = (release: Release, { tableName, client }: EngineTable, handled: unknown[] = []) =>
  release.createConsumer({
    name: 'ledger',
    allEventsOf: 'Thing',
    inbox: { effects: 'transaction', tableName, client },
    hold: {
      start: 'first',
      queueUrl: 'queue',
      deadLetterQueueUrl: 'dead',
      deadlineSeconds: 900,
      retrySeconds: 10,
    },
    events: [
      release.on(changed(release), ({ aggregateVersion }, _tx) => void handled.push(aggregateVersion)),
    ],
  })

async function recordHolding(rows: readonly Item[]): Promise<Item[]> {
  const table = await engine.table()
  await ledger(current, table)(batchOf([...rows.slice(0, -1), ...(await write(current, [3]))]), context)
  // The others are ordinary records of handled events.
  const stored = (await items(table)).filter((item) => !('obHandledAt' in item))
  return stored.toSorted((a, b) => String(a['sk']).localeCompare(String(b['sk'])))
}

const THING = { consumer: 'ledger', aggregateType: 'Thing', aggregateId: 'a' }
const [AT, BY] = [new Date(NOW).toISOString(), 'arn:aws:iam::111122223333:user/operator']
const DROP = {
  droppedAt: AT,
  droppedBy: BY,
  ...THING,
  messageId: 'm',
  eventId: 'e',
  eventType: 'Changed',
  reason: 'Timeout',
}
const SKIP = {
  skippedAt: AT,
  skippedBy: BY,
  ...THING,
  from: { version: 1, index: 0, count: 1 },
  to: { version: 3, index: 0 },
  isBack: false,
}

function recordOperated(table: EngineTable): Item[] {
  const outbox = { name: 'things', ...table }
  return [putDropRecord(outbox, DROP), putSkipRecord(outbox, SKIP)].map(({ Item = {} }) => Item)
}

const ONCE = { idempotency: { key: 'alice:1', input: { b: 'text', a: [true, null] } } }

/** Sends the same request each time. It returns `step`, unless it is recognised as a repeat. */
function request(release: Release, { tableName, client }: EngineTable, step: number) {
  return new release.Outbox({ tableName, client, source: 'things' }).transact((tx) => {
    tx.publish(changed(release).create({ aggregateId: 'a', data: { step } }))
    return { step }
  }, ONCE)
}

async function recordRequest(): Promise<Item | undefined> {
  const table = await engine.table()
  await request(current, table, 1)
  return (await items(table)).find((item) => 'outboxItem' in item)
}

function addLateTry(table: EngineTable): Promise<number> {
  const parts = { client: table.client, consumer: 'ledger', clock: systemClock, random: Math.random }
  return new LateTries({ ...parts, table: { ...table, ttlSeconds: 1 } }).add(
    '5b0e7c52-93d1-4f6a-8c27-1e4a9d03b7f8',
  )
}

async function recordTries(): Promise<Item | undefined> {
  const table = await engine.table()
  await addLateTry(table)
  return (await items(table))[0]
}

async function record(release: Release): Promise<Recording> {
  const rows = await write(release, [1, 1, 2])
  const table = await engine.table()
  let inProgress: Item = {}
  await mailer(release, table, async () => {
    inProgress = (await items(table))[0] ?? {}
  })(batchOf(rows.slice(0, 1)), context)
  const mixed = await write(release, [2, undefined, 1])
  if (release !== current) return { rows, mixed, inProgress }
  const transformed = await commit(release, [
    paid(release, inCents).create({ aggregateId: 'a', data: { total: 5 } }),
    paid(release, z.string().transform(Number)).create({ aggregateId: 'a', data: { total: '500' } }),
  ])
  return {
    rows,
    mixed,
    inProgress,
    transformed,
    holding: await recordHolding(rows),
    operated: recordOperated(table),
    request: await recordRequest(),
    tries: await recordTries(),
  }
}

/** Hides the IDs, hashes, times and random suffixes that differ in each run. */
const masked = (value: Recording): unknown =>
  JSON.parse(
    JSON.stringify(value)
      .replace(/[0-9a-f]{8}-[0-9a-f-]{27}/g, 'id')
      .replace(/(?<=data\.total\\":\\")[\w-]{12}/g, 'hash')
      .replace(/\d{4}-\d\d-\d\dT[\d:.]+Z(#[0-9a-f]+)?/g, 'time'),
  )

it.each([
  [1, first],
  [2, second],
  [3, current],
])('the recording of format %i is what its release writes', async (format, release) => {
  expect(masked(await record(release))).toEqual(masked(recording(format)))
})

describe.each([
  { change: 'an upgrade from 0.1.0', format: 1, before: first, after: current },
  { change: 'an upgrade from 0.2.0', format: 2, before: second, after: current },
  { change: 'a rollback to 0.1.0', format: 3, before: current, after: first },
  { change: 'a rollback to 0.2.0', format: 3, before: current, after: second },
])('after $change', ({ format, before, after }) => {
  it('a consumer continues an aggregate in order, and skips what it handled before', async () => {
    const { tableName, client } = await engine.table()
    const handled: unknown[] = []
    const consumer = (release: Release) =>
      release.createConsumer({
        name: 'ledger',
        inbox: { effects: 'transaction', tableName, client },
        events: [
          release.on(changed(release), ({ aggregateVersion, order }, _tx) => {
            handled.push(`${aggregateVersion} ${order}`)
          }),
        ],
      })
    const { rows } = recording(format)
    expect(await consumer(before)(batchOf(rows.slice(0, 1)), context)).toEqual(succeeded)
    const later = await write(after, [3, 3])
    expect(await consumer(after)(batchOf([...rows, ...later]), context)).toEqual(succeeded)
    expect(handled).toEqual(['1 first', '1 next', '2 next', '3 next', '3 next'])
  })

  it('a consumer handles each event of a transaction that mixed versions', async () => {
    const { tableName, client } = await engine.table()
    const steps: number[] = []
    const consumer = after.createConsumer({
      name: 'ledger',
      inbox: { effects: 'transaction', tableName, client },
      events: [after.on(changed(after), ({ data }, _tx) => void steps.push(data.step))],
    })
    expect(await consumer(batchOf(recording(format).mixed), context)).toEqual(succeeded)
    expect(steps.toSorted()).toEqual([0, 1, 2])
  })

  it('an effect that was in progress waits for its timeout, and then happens once', async () => {
    const table = await engine.table()
    const { rows, inProgress } = recording(format)
    await table.client.send(new PutCommand({ TableName: table.tableName, Item: inProgress }))
    const effect = vi.fn()
    const batch = batchOf(rows.slice(0, 1))
    expect(await mailer(after, table, effect)(batch, context)).not.toEqual(succeeded)
    expect(effect).not.toHaveBeenCalled()
    vi.setSystemTime(NOW + MINUTE + 1)
    for (const release of [after, after, before])
      expect(await mailer(release, table, effect)(batch, context)).toEqual(succeeded)
    expect(effect).toHaveBeenCalledOnce()
  })
})

describe("the recording of a held event's copy", () => {
  const { rows, holding = [] } = recording(3)
  const held = sqsEvent(
    holding.flatMap(({ obHeldBody }) => (obHeldBody ? [JSON.parse(String(obHeldBody))] : [])),
  )

  async function restored(): Promise<EngineTable> {
    const table = await engine.table()
    for (const Item of holding) await table.client.send(new PutCommand({ TableName: table.tableName, Item }))
    return table
  }

  it.each(RELEASES)('is handled once if a rollback to %s comes after it has run', async (_, release) => {
    const [table, handled] = [await restored(), []]
    await ledger(current, table, handled)(batchOf(rows.slice(-1)), context)
    expect(handled).toEqual([2, 3])
    expect(await ledger(release, table, handled)(held, context)).toEqual(succeeded)
    expect(handled).toEqual([2, 3])
  })

  it.each(RELEASES)('is ignored after a rollback to %s, and after the next upgrade', async (_, release) => {
    const [table, handled] = [await restored(), []]
    await ledger(release, table, handled)(batchOf(rows.slice(-1)), context)
    expect(handled).toEqual([2])
    expect(await ledger(release, table, handled)(held, context)).toEqual(succeeded)
    await ledger(current, table, handled)(batchOf(await write(current, [4])), context)
    expect(handled).toEqual([2, 3, 4])
  })
})

describe('the recording of a drop and a skip', () => {
  async function restored(): Promise<EngineTable> {
    const table = await engine.table()
    for (const Item of recording(3).operated ?? [])
      await table.client.send(new PutCommand({ TableName: table.tableName, Item }))
    return table
  }

  it('is read with all its fields', async () => {
    const table = await restored()
    expect(await readRecords({ documents: table.client }, { name: 'things', ...table })).toEqual({
      drops: [DROP],
      skips: [SKIP],
    })
  })

  it('is not mistaken for an event by the commands of 0.2.0, even in a scan', async () => {
    const table = await restored()
    const folder = checkOut('0.2.0', ['lib'])
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const { selectedRow }: typeof RowSummary = await import(join(folder, 'lib/cli/rows/row-summary.ts'))
    const stored = [...(await items(table)), ...recording(3).rows.slice(0, 1)]
    const events = stored.map(
      (item) => selectedRow({ partition: String(item['pk']), sort: String(item['sk']) }, item)?.type,
    )
    expect(events).toEqual([undefined, undefined, 'Changed'])
  })

  it.each(RELEASES)('stays as it is after a rollback to %s, and the skip still holds', async (_, release) => {
    const [table, handled] = [await restored(), []]
    const { tableName, client } = table
    const before = await items(table)
    const store = new InboxStore(client, 'ledger', { ...table, ttlSeconds: 1 })
    await client.send(
      new PutCommand({
        ...store.moveTo(positionBefore(SKIP.to), THING, undefined, NOW),
        TableName: tableName,
      }),
    )
    const event = changed(release).create({ aggregateId: 'a', aggregateVersion: 3, data: { step: 0 } })
    await new release.Outbox({ tableName, client, source: 'things' }).transact((tx) => tx.publish(event))
    // The relay and the sweeper only get items that have an owner.
    const rows = (await items(table)).filter((item) => 'obShard' in item)
    expect(await ledger(release, table, handled)(batchOf(rows), context)).toEqual(succeeded)
    expect(handled).toEqual([3])
    expect(await items(table)).toEqual(expect.arrayContaining(before))
  })
})

it.each(RELEASES)(
  'the recording of an idempotency key is ignored after a rollback to %s, and counts after the next upgrade',
  async (_, release) => {
    const [table, Item] = [await engine.table(), recording(3).request]
    await table.client.send(new PutCommand({ TableName: table.tableName, Item }))
    expect(await request(release, table, 2)).toEqual({ step: 2 })
    expect(await request(current, table, 3)).toEqual({ step: 1 })
    // The relay and the sweeper only get items that have an owner.
    expect((await items(table)).filter((item) => !('obShard' in item))).toEqual([Item])
    expect(await items(table)).toHaveLength(2)
  },
)

it.each(RELEASES)(
  'the recording of late tries is ignored after a rollback to %s, and counts after the next upgrade',
  async (_, release) => {
    const [table, { rows, tries }, handled] = [await engine.table(), recording(3), []]
    await table.client.send(new PutCommand({ TableName: table.tableName, Item: tries }))
    expect(await ledger(release, table, handled)(batchOf(rows), context)).toEqual(succeeded)
    expect([handled, await addLateTry(table)]).toEqual([[1, 1, 2], 1])
  },
)

describe('the schema information in a format 3 event', () => {
  const { rows, transformed = [] } = recording(3)

  async function handled(release: Release, definition: Parameters<Release['on']>[0], items: readonly Item[]) {
    const got: unknown[] = []
    const events = [release.on(definition, ({ data }) => void got.push(data))]
    expect(await release.createConsumer({ name: 'books', events })(batchOf(items), context)).toEqual(
      succeeded,
    )
    return got
  }

  it("lets a consumer run its own transform on a plain writer's data", async () => {
    const schema = z.object({ step: z.int().transform((step) => step + 10) })
    expect(await handled(current, { ...changed(current), schema }, rows.slice(0, 1))).toEqual([{ step: 10 }])
  })

  it("lets a consumer skip the writer's transform, and run one that the writer cannot have", async () => {
    const withDate = z.object({ total: inCents, at: z.date().default(new Date(0)) })
    const shared = { ...paid(current, inCents), schema: withDate }
    expect(await handled(current, shared, transformed.slice(0, 1))).toEqual([{ total: 500, at: new Date(0) }])
    const inEuros = z.number().transform((cents) => cents / 100)
    expect(await handled(current, paid(current, inEuros), transformed.slice(1))).toEqual([{ total: 5 }])
  })

  it.each(RELEASES)('is ignored after a rollback to %s', async (_, release) => {
    expect(await handled(release, paid(release, z.int()), transformed)).toEqual([
      { total: 500 },
      { total: 500 },
    ])
  })
})
