import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { PutCommand } from '@aws-sdk/lib-dynamodb'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { z } from 'zod'
import { putDropRecord, putSkipRecord, readRecords } from '../../cli/commands/shared/events/drop-records.js'
import type * as RowSummary from '../../cli/commands/shared/rows/row-summary.js'
import { InboxStore } from '../../lib/consumer/inbox/inbox-store.js'
import { positionBefore } from '../../lib/consumer/message/order.js'
import * as current from '../../lib/index.js'
import { sqsEvent } from '../../lib/testing/index.js'
import { checkOut, releaseCode, releaseModules } from '../support/earlier-releases.js'
import { type Commands, masked, record, recordMarks } from './record-format.js'
import {
  batchOf,
  changed,
  context,
  DROP,
  eager,
  type Item,
  inCents,
  items,
  lateTry,
  ledger,
  MINUTE,
  mailer,
  NOW,
  paid,
  type Release,
  recording,
  request,
  SKIP,
  setUpFormats,
  succeeded,
  THING,
  tableWith,
  withRetry,
  write,
} from './set-up-formats.js'

// docs/older-releases.md lists what each format changes. Each format's recording comes from the code that introduced it.
// Today's code must work with all of them, and each release with today's.

const engine = setUpFormats()
const first = await releaseCode('0.1.0')
const second = await releaseCode('0.2.0')
const third = await releaseModules<Release & Commands>('0.3.0', ['lib/index', 'lib/cli/drop/drop-records'])
const MODULES = ['lib/index', 'cli/commands/shared/events/drop-records']
const fourth = await releaseModules<Release & Commands>('0.4.0', MODULES)
const fifth = await releaseModules<Release & Commands>('0.5.0', MODULES)
const sixth = await releaseModules<Release & Commands>('0.6.0', MODULES)
const todaysCommands: Commands = { putDropRecord, putSkipRecord, readRecords }
/** Those before format 3. */
const RELEASES = [
  ['0.1.0', first],
  ['0.2.0', second],
] as const

it.each([
  [1, '0.1.0', first, undefined],
  [2, '0.2.0', second, undefined],
  [3, '0.3.0', third, third],
  [4, '0.4.0', fourth, fourth],
  [5, '0.5.0', fifth, fifth],
  [6, '0.6.0', sixth, sixth],
  [6, "today's code", current, todaysCommands],
])('the recording of format %i is what %s writes', async (format, _, release, commands) => {
  // kept-letters.unit.test.ts checks the keeper, and replay-records.int.test.ts the replays. The drop has its own test below.
  const { kept: _kept, replays: _replays, droppedMissing: _dropped, ...inTables } = recording(format)
  const written = await record(engine, release, commands)
  const marks = format < 4 ? {} : await recordMarks(engine, release, written.rows)
  expect(masked({ ...written, ...marks })).toEqual(masked(inTables))
})

describe.each([
  { change: 'an upgrade from 0.1.0', format: 1, before: first, after: current },
  { change: 'an upgrade from 0.2.0', format: 2, before: second, after: current },
  { change: 'an upgrade from 0.3.0', format: 3, before: third, after: current },
  { change: 'an upgrade from 0.4.0', format: 4, before: fourth, after: current },
  { change: 'an upgrade from 0.5.0', format: 5, before: fifth, after: current },
  { change: 'an upgrade from 0.6.0', format: 6, before: sixth, after: current },
  { change: 'a rollback to 0.1.0', format: 6, before: current, after: first },
  { change: 'a rollback to 0.2.0', format: 6, before: current, after: second },
  { change: 'a rollback to 0.3.0', format: 6, before: current, after: third },
  { change: 'a rollback to 0.4.0', format: 6, before: current, after: fourth },
  { change: 'a rollback to 0.5.0', format: 6, before: current, after: fifth },
  { change: 'a rollback to 0.6.0', format: 6, before: current, after: sixth },
])('after $change', ({ format, before, after }) => {
  it('a consumer continues an aggregate in order, and skips what it handled before', async () => {
    const [table, handled] = [await engine.table(), [] as string[]]
    const consumer = (release: Release) =>
      eager(release, table, ({ aggregateVersion, order }) => handled.push(`${aggregateVersion} ${order}`))
    const { rows } = recording(format)
    expect(await consumer(before)(batchOf(rows.slice(0, 1)), context)).toEqual(succeeded)
    const later = await write(engine, after, [3, 3])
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

describe.each([3, 4, 5, 6])("format %i's recording of a held event's copy", (format) => {
  const { rows, holding = [] } = recording(format)
  const held = sqsEvent(
    holding.flatMap(({ obHeldBody }) => (obHeldBody ? [JSON.parse(String(obHeldBody))] : [])),
  )

  const restored = () => tableWith(engine, holding)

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
    await ledger(current, table, handled)(batchOf(await write(engine, current, [4])), context)
    expect(handled).toEqual([2, 3, 4])
  })
})

describe('the recording of a drop and a skip', () => {
  const restored = () => tableWith(engine, recording(3).operated)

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

it.each([
  ['0.3.0', third],
  ['0.4.0', fourth],
  ['0.5.0', fifth],
  ['0.6.0', sixth],
  ["today's code", todaysCommands],
])("the recording of a missing event's drop is read and written whole by %s", async (_, commands) => {
  const { droppedMissing: item = {} } = recording(6)
  const [, name = ''] = String(item['pk']).split('#')
  const outbox = { name, ...(await tableWith(engine, [item])) }
  const { drops } = await commands.readRecords({ documents: outbox.client }, outbox)
  expect(drops).toMatchObject([{ consumer: 'Shipping', messageId: null, reason: 'Missing' }])
  expect(drops.map((drop) => commands.putDropRecord(outbox, drop).Item)).toEqual([
    { ...item, sk: expect.stringContaining(`${drops[0]?.droppedAt}#`) },
  ])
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
    expect(handled).toEqual([1, 1, 2])
    expect(await lateTry(current, table, await write(engine, current, [3]))).toMatchObject({ obLateTries: 2 })
  },
)

describe("after a rollback to 0.3.0, format 4's recording", () => {
  const { rows, failing, unheld, unstarted, unordered = [], recovered = [] } = recording(4)

  it('of a failed copy lets its message run once, also after the next upgrade', async () => {
    const [table, handled] = [await tableWith(engine, failing), []]
    for (const release of [third, current]) {
      const deliver = () => ledger(release, table, handled)(batchOf(rows.slice(-1), { attempt: 2 }), context)
      expect([await withRetry(deliver), handled]).toEqual([succeeded, [2]])
    }
  })

  it('of a position without `hold` is an ordinary position', async () => {
    const orders: unknown[] = []
    const consumer = eager(third, await tableWith(engine, unheld), ({ order }) => orders.push(order))
    expect([await consumer(batchOf(rows.slice(1)), context), orders]).toEqual([succeeded, ['next', 'next']])
  })

  it('of a failed first event still makes the later ones wait', async () => {
    const [table, handled] = [await tableWith(engine, unstarted), []]
    const consumer = ledger(third, table, handled, { start: 'here' })
    await consumer(batchOf(await write(engine, current, [2])), context)
    expect(handled).toEqual([])
    await consumer(batchOf(rows), context)
    expect(handled).toEqual([1, 1, 2])
  })

  it('of a recovered inbox is ignored', async () => {
    const [table, handled] = [await tableWith(engine, recovered), []]
    await ledger(third, table, handled)(batchOf(rows), context)
    expect(handled).toEqual([1, 1, 2])
    expect(await items(table)).toContainEqual(recovered[0])
  })

  it('of a definition without `order` stays as it is', async () => {
    const [table, handled] = [await tableWith(engine, unordered), []]
    expect([await ledger(third, table, handled)(batchOf(rows), context), handled]).toEqual([
      succeeded,
      [1, 1, 2],
    ])
    expect((await items(table)).filter(({ outboxItem }) => outboxItem === 'unordered')).toEqual([
      unordered[0],
    ])
  })
})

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
