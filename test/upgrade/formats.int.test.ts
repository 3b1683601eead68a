import { describe, expect, it, vi } from 'vitest'
import { z } from 'zod'
import { putDropRecord, readRecords } from '../../cli/commands/shared/events/drop-records.js'
import { createConsumer, defineConsumer, deliveryOf, Outbox } from '../../lib/index.js'
import { countBacklog } from '../../lib/store/backlog.js'
import { OwnerIndex } from '../../lib/store/owner-index.js'
import { fenceTime } from '../../lib/store/row.js'
import { sqsEvent } from '../../lib/testing/index.js'
import { masked, record } from './record-format.js'
import {
  batchOf,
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
  markedBatch,
  NOW,
  paid,
  recording,
  request,
  requestAs,
  SKIP,
  setUpFormats,
  succeeded,
  tableWith,
  write,
} from './set-up-formats.js'

// Today's code reads the rows and the inbox items of each format. Formats 7 to 9 changed none of them. What those
// formats added has test files of its own, and so has what format 13 added.

const engine = setUpFormats()

// If this fails, you have changed what is stored. That is a new format, which needs a recording of its own.
it("the newest recording is what today's code writes", async () => {
  // The commands wrote the replays' records, which replay-records.int.test.ts reads and writes again.
  const { replays: _, ...recorded } = recording(13)
  expect(masked(await record(engine))).toEqual(masked(recorded))
})

describe.each([1, 2, 3, 4, 5, 6, 10, 11, 12, 13])('with the rows of format %i', (format) => {
  const { rows, mixed, inProgress } = recording(format)

  it("a consumer handles an aggregate in order, and continues with today's events", async () => {
    const handled: string[] = []
    const consumer = eager(await engine.table(), ({ aggregateVersion, order }) =>
      handled.push(`${aggregateVersion} ${order}`),
    )
    expect(await consumer(batchOf([...rows, ...(await write(engine, [3, 3]))]), context)).toEqual(succeeded)
    expect(handled).toEqual(['1 first', '1 next', '2 next', '3 next', '3 next'])
  })

  it('a consumer handles each event of a transaction that mixed versions', async () => {
    const effect = vi.fn()
    expect(await mailer(await engine.table(), effect)(batchOf(mixed), context)).toEqual(succeeded)
    expect(effect.mock.calls.map(([{ data }]) => data.step).toSorted()).toEqual([0, 1, 2])
  })

  it('an effect that was in progress waits for its timeout, and then happens once', async () => {
    const effect = vi.fn()
    const consumer = mailer(await tableWith(engine, [inProgress]), effect)
    const deliver = () => consumer(batchOf(rows.slice(0, 1)), context)
    expect(await deliver()).not.toEqual(succeeded)
    expect(effect).not.toHaveBeenCalled()
    vi.setSystemTime(NOW + MINUTE + 1)
    expect([await deliver(), await deliver()]).toEqual([succeeded, succeeded])
    expect(effect).toHaveBeenCalledOnce()
  })
})

describe.each([3, 4, 5, 6, 10, 11, 12, 13])('in format %i', (format) => {
  const { rows, holding = [], operated, transformed = [], request: requested, tries } = recording(format)

  it('a held event is handled from its copy, and not again from its message', async () => {
    const handled: string[] = []
    const consumer = ledger(await tableWith(engine, holding), handled)
    await consumer(batchOf(rows.slice(-1)), context)
    expect(handled).toEqual(['a2', 'a3'])
    const bodies = holding.flatMap(({ obHeldBody }) => (obHeldBody ? [JSON.parse(String(obHeldBody))] : []))
    expect([await consumer(sqsEvent(bodies), context), handled]).toEqual([succeeded, ['a2', 'a3']])
  })

  it('a drop and a skip are read with all their fields', async () => {
    const table = await tableWith(engine, operated)
    expect(await readRecords({ documents: table.client }, { name: 'things', ...table })).toEqual({
      drops: [DROP],
      skips: [SKIP],
    })
  })

  it('a repeated request gets its recorded result, and publishes nothing', async () => {
    const table = await tableWith(engine, [requested])
    expect(await request(table, 2)).toEqual({ step: 1 })
    expect(await items(table)).toEqual([requested])
  })

  it("a message's late tries still count", async () => {
    expect(await lateTry(await tableWith(engine, [tries]), rows)).toMatchObject({ obLateTries: 2 })
  })

  it('a consumer skips the transform that the writer has run, and adds its own default', async () => {
    const got: unknown[] = []
    const schema = z.object({ total: inCents, at: z.date().default(new Date(0)) })
    const books = defineConsumer('books', { events: [{ ...paid(inCents), schema }], effects: 'repeatable' })
    await createConsumer(books, { Paid: ({ data }) => void got.push(data) })(
      batchOf(transformed.slice(0, 1)),
      context,
    )
    expect(got).toEqual([{ total: 500, at: new Date(0) }])
  })
})

const positionIn = (inbox: readonly Item[] = []) => inbox.filter(({ sk }) => sk === 'ORDER')

describe.each([4, 5, 6, 10, 11, 12, 13])("with format %i's marks in the inbox", (format) => {
  const { rows, failing, unheld, unstarted, unordered = [], holding } = recording(format)

  /** Delivers today's events with these versions to a consumer that starts anywhere. */
  async function handledWith(stored: readonly Item[] | undefined, ...versions: number[]): Promise<string[]> {
    const handled: string[] = []
    const consumer = ledger(await tableWith(engine, stored), handled, { order: 'fromHere' })
    for (const version of versions) await consumer(batchOf(await write(engine, [version])), context)
    return handled
  }

  it('an event that has failed as a copy is handled once from its message', async () => {
    const handled: string[] = []
    const consumer = ledger(await tableWith(engine, failing), handled)
    vi.setSystemTime(NOW + MINUTE)
    const deliver = () => consumer(batchOf(rows.slice(-1), { attempt: 2 }), context)
    expect([await deliver(), await deliver(), handled]).toEqual([succeeded, succeeded, ['a2']])
  })

  it('a position from a consumer that did not wait lets the first gap pass', async () => {
    expect(await handledWith(unheld, 5, 7)).toEqual(['a5'])
  })

  it('a failed first event makes the later ones wait', async () => {
    expect(await handledWith(positionIn(unstarted), 2)).toEqual([])
    expect(await handledWith(positionIn(unstarted), 2, 1)).toEqual(['a1', 'a2'])
  })

  it('a time without `order` makes an earlier position stale', async () => {
    // The recorded position is from the same millisecond as the mark.
    const position = positionIn(holding)
    const mark = { ...unordered[0], obUnorderedAt: new Date(NOW + 1).toISOString() }
    vi.setSystemTime(NOW + MINUTE)
    expect(await handledWith(position, 5)).toEqual([])
    expect(await handledWith([...position, mark], 5)).toEqual(['a5'])
  })
})

it("format 6's drop of a missing event is read and written whole", async () => {
  const { droppedMissing: item = {} } = recording(6)
  const [, name = ''] = String(item['pk']).split('#')
  const outbox = { name, ...(await tableWith(engine, [item])) }
  const { drops } = await readRecords({ documents: outbox.client }, outbox)
  expect(drops).toMatchObject([{ consumer: 'Shipping', messageId: null, reason: 'Missing' }])
  expect(drops.map((drop) => putDropRecord(outbox, drop).Item)).toEqual([
    { ...item, sk: expect.stringContaining(`${drops[0]?.droppedAt}#`) },
  ])
})

describe.each([11, 12, 13])('in format %i', (format) => {
  const { rows, tenantRequest, user, failedTry, scheduled = [], stopped } = recording(format)

  it("a failed try's record lets the next try run, but not a retry that comes too late", async () => {
    const effect = vi.fn()
    const retry = async (sentAt: number) =>
      mailer(await tableWith(engine, [failedTry]), effect)(
        batchOf(rows.slice(0, 1), { attempt: 2, sentAt: new Date(sentAt) }),
        context,
      )
    await retry(NOW)
    expect(effect).toHaveBeenCalledOnce()
    vi.setSystemTime(NOW + 2 * 1_440 * MINUTE)
    await retry(NOW)
    expect(effect).toHaveBeenCalledOnce()
  })

  it('a scheduled event says when it was due', async () => {
    const effect = vi.fn()
    await mailer(await engine.table(), effect)(batchOf(scheduled), context)
    expect(effect.mock.calls).toHaveLength(1)
    expect(effect.mock.calls[0]?.[0].availableAt).toBe(new Date(NOW + MINUTE).toISOString())
  })

  it('a stopped aggregate refuses even the version that follows its position', async () => {
    vi.setSystemTime(NOW + 2 * MINUTE)
    const handled: string[] = []
    await ledger(await tableWith(engine, stopped), handled)(batchOf(await write(engine, [3])), context)
    expect(handled).toEqual([])
    const running = stopped?.map(({ obRestartedAt: _, ...position }) => position)
    await ledger(await tableWith(engine, running), handled)(batchOf(await write(engine, [3])), context)
    expect(handled).toEqual(['a3'])
  })

  it("a request without a result is a repeat for its own tenant, and another tenant's is refused", async () => {
    const table = await tableWith(engine, [tenantRequest])
    await requestAs(table, 'north')
    await expect(requestAs(table, 'south')).rejects.toMatchObject({ code: 'IDEMPOTENCY_KEY_REUSED' })
    expect(await items(table)).toEqual([tenantRequest])
  })

  it('the items that were written without a read are read without their revisions', async () => {
    const { tableName, client } = await tableWith(engine, user?.unread)
    const keys = ['PUT', 'UPDATED'].map((pk) => ({ pk, sk: 'TOTAL' }))
    const read = await new Outbox({ tableName, client, source: 'things' }).transact((tx) =>
      Promise.all(keys.map((Key) => tx.get({ Key }))),
    )
    expect(read).toEqual(keys.map((Key) => ({ ...Key, n: 1 })))
  })
})

it.each([12, 13])(
  'in format %i, a published row in the index waits for nothing but its TTL',
  async (format) => {
    const { indexed = {} } = recording(format)
    const table = await tableWith(engine, [indexed])
    const [, region = ''] = String(indexed['obShard']).split('#')
    const backlog = await countBacklog(new OwnerIndex(table.client, table), region)
    expect(backlog).toMatchObject({ pending: 0, waitingForArchive: 0, lowerBounds: [] })
    expect(backlog.empty).not.toContain(indexed['obShard'])
    expect(Number(indexed[table.ttlAttribute]) * 1_000).toBe(fenceTime(String(indexed['obDue'])))
  },
)

it.each([12, 13])("in format %i, a message with a FIFO replay's attribute is a replay", async (format) => {
  const { rows, marks } = recording(format)
  const seen: boolean[] = []
  for (const mark of [marks?.sentAgain, marks?.replay]) {
    const consumer = mailer(await engine.table(), ({ isReplay }) => {
      seen.push(isReplay)
    })
    await consumer(markedBatch(rows, mark), context)
  }
  expect(seen).toEqual([false, true])
})

describe.each([12, 13])('in format %i, two days after the record of an unfinished effect,', (format) => {
  const { rows, unfinished, marks, failedTry } = recording(format)

  /** Returns `wasTried` for each run of the handler. */
  async function runsWith(stored: Item | undefined, mark?: Record<string, string>): Promise<boolean[]> {
    vi.setSystemTime(NOW + 2 * 1_440 * MINUTE)
    const runs: boolean[] = []
    const consumer = mailer(await tableWith(engine, [stored]), (event) => {
      runs.push(deliveryOf(event).wasTried)
    })
    await consumer(markedBatch(rows, mark), context)
    return runs
  }

  it('an event that has only waited runs as a first try', async () => {
    expect(await runsWith(unfinished?.waited)).toEqual([false])
  })

  it('an event whose call was refused with a pause runs as a later try', async () => {
    expect(await runsWith(unfinished?.paused)).toEqual([true])
  })

  it('a failed event runs only with a consent that it has not used', async () => {
    expect(await runsWith(failedTry, marks?.sentAgain)).toEqual([])
    expect(await runsWith(failedTry, marks?.included)).toEqual([true])
    expect(await runsWith(unfinished?.included, marks?.included)).toEqual([])
  })
})

it.each([
  [11, 'newer', []],
  [11, 'older', ['a1', 'a3']],
  [12, 'newer', []],
  [12, 'older', []],
  [13, 'newer', []],
  [13, 'older', []],
])("format %i's position, after another version 1 that is %s, lets %j run", async (format, age, expected) => {
  const running = recording(format).stopped?.map(({ obRestartedAt: _, ...position }) => position)
  const handled: string[] = []
  const consumer = ledger(await tableWith(engine, running), handled)
  vi.setSystemTime(age === 'newer' ? NOW + MINUTE : NOW - MINUTE)
  await consumer(batchOf(await write(engine, [1])), context)
  vi.setSystemTime(NOW + 2 * MINUTE)
  await consumer(batchOf(await write(engine, [3])), context)
  expect(handled).toEqual(expected)
})
