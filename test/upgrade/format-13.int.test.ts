// Format 13 adds a failing event's note, an outside effect's time and type, the items of `replay --again`, and the drop of a
// type's timers. Its replays and dead letters are tested with those of the other formats.

import { describe, expect, it, vi } from 'vitest'
import { getNotes, queryNotes } from '../../cli/commands/shared/consumers/failure-notes.js'
import { isTimerDrop, readRecords } from '../../cli/commands/shared/events/drop-records.js'
import { readSecondRuns } from '../../cli/commands/shared/events/second-run-log.js'
import { deliveryOf } from '../../lib/index.js'
import { LAYOUTS } from '../support/dynamodb-engine.js'
import {
  AT,
  BY,
  batchOf,
  context,
  deploymentOn,
  eager,
  MINUTE,
  mailer,
  NOW,
  recording,
  runsIn,
  setUpFormats,
  succeeded,
  tableWith,
} from './set-up-formats.js'
import { STACK_RECORDINGS } from './stack-recordings.js'

const engine = setUpFormats()
const recorded = recording(13)
const first = recorded.rows.slice(0, 1)
const eventId = String(first[0]?.['sk'])
const thing = { eventId, eventType: 'Changed', aggregateType: 'Thing', aggregateId: 'a' }
const ignore = () => undefined

it("a failing event's note is listed whole, and found by its event", async () => {
  const note = recorded.failure?.note
  const { client: documents, tableName: noteTableName } = await tableWith(engine, [note])
  const source = { queueUrl: 'queue', noteTableName }
  const expected = {
    ...thing,
    messageId: 'message-0',
    context: { tenant: 'north' },
    reason: 'Busy',
    tries: 1,
    failingSince: NOW,
    nextTryAt: NOW + MINUTE,
    handles: [expect.any(String)],
  }
  expect(await Array.fromAsync(queryNotes({ documents }, source, { now: NOW }))).toEqual([expected])
  expect(await getNotes({ documents }, source, [eventId], { now: NOW })).toEqual([expected])
})

describe.each(['completed', 'saved'] as const)("an outside effect's %s record", (kind) => {
  it('stops a duplicate', async () => {
    const effect = vi.fn()
    const consumer = mailer(await tableWith(engine, [recorded[kind]]), effect)
    expect(await consumer(batchOf(first), context)).toEqual(succeeded)
    expect(effect).not.toHaveBeenCalled()
  })

  it('is found by its type and its own time, whenever it expires', async () => {
    const table = await tableWith(engine, [{ ...recorded[kind], expiresAt: 5e9 }])
    const runs = runsIn(table, 'mailer', NOW, NOW + 1)
    expect(await runs.findEventIds(['Changed'], ignore)).toEqual(new Set([eventId]))
    expect(await runs.findEventIds(['Paid'], ignore)).toEqual(new Set())
    expect(await runs.read([eventId])).toMatchObject([{ state: 'handled', at: NOW, isSecond: false }])
  })
})

it.each([
  ['mailer', recorded.reopenedEffect, mailer],
  ['ledger', recorded.reopenedTransaction, eager],
])('the reopened event of the %s runs once more', async (name, stored, consumerOn) => {
  vi.setSystemTime(NOW + 2 * MINUTE)
  const table = await tableWith(engine, stored)
  const runs = runsIn(table, name, NOW, NOW + 1)
  const reopening = { handledAt: NOW, reopenedAt: NOW + MINUTE, reopenedBy: BY, isSent: name === 'ledger' }
  expect(await runs.findEventIds(undefined, ignore)).toEqual(new Set([eventId]))
  expect(await runs.read([eventId])).toEqual([{ state: 'reopened', reopening, isSent: reopening.isSent }])

  const effect = vi.fn()
  const deliver = () => consumerOn(table, effect)(batchOf(first), context)
  expect([await deliver(), await deliver()]).toEqual([succeeded, succeeded])
  expect(effect).toHaveBeenCalledOnce()
  expect(await runs.read([eventId])).toEqual([{ state: 'ranAgain' }])
})

it('a reopened outside effect runs as a later try, even after two days', async () => {
  vi.setSystemTime(NOW + 2 * 1_440 * MINUTE)
  const runs: boolean[] = []
  const consumer = mailer(await tableWith(engine, recorded.reopenedEffect), (event) => {
    runs.push(deliveryOf(event).wasTried)
  })
  await consumer(batchOf(first), context)
  expect(runs).toEqual([true])
})

it('the log of second runs is read whole', async () => {
  const { clients, outbox } = deploymentOn(await tableWith(engine, recorded.secondRunLog))
  const at = NOW + MINUTE
  expect(await readSecondRuns(clients, outbox, at, at)).toEqual([
    { consumer: 'mailer', at, events: [{ ...thing, occurredAt: AT }] },
  ])
})

it("the drop of a type's timers is read as one", async () => {
  const { clients, outbox } = deploymentOn(await tableWith(engine, [recorded.droppedTimers]))
  const { drops } = await readRecords(clients, outbox)
  expect(drops.filter(isTimerDrop)).toMatchObject([
    { droppedAt: AT, droppedBy: BY, consumer: 'mailer', eventType: 'Due', eventId: null },
  ])
})

describe.each(STACK_RECORDINGS)(
  'in the inboxes of $version, `replay --again`',
  ({ mailerInbox, ledgerInbox }) => {
    const records = ledgerInbox.filter(({ pk }) => /^INBOX#ledger#[^#]+$/.test(String(pk)))
    const [a1, a2] = records
      .map(({ pk, obHandledAt }) => ({ id: String(pk).split('#')[2], at: Date.parse(String(obHandledAt)) }))
      .toSorted((one, other) => one.at - other.at)

    async function finder(name: string, stored) {
      const table = await tableWith(engine, stored, LAYOUTS['no sort key'])
      return async (since: number, until: number) => [
        ...(await runsIn(table, name, since, until).findEventIds(['Changed'], ignore)),
      ]
    }

    it('finds each transaction by its time', async () => {
      const find = await finder('ledger', ledgerInbox)
      expect([await find(a1.at, a2.at), await find(a2.at, a2.at + 1)]).toEqual([[a1.id], [a2.id]])
    })

    // The mailer handled `a1` when the ledger did. Its record has no time, and its lock lasted for 20 seconds more.
    it('finds an outside effect to within two seconds', async () => {
      const find = await finder('mailer', mailerInbox)
      const [since, until] = [a1.at - 2_000, a1.at + 2_000]
      expect(await find(since, until)).toEqual([a1.id])
      expect([await find(0, since), await find(until, NOW)]).toEqual([[], []])
    })
  },
)
