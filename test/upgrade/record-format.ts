// Runs today's code, and collects what it stores. For a new format, save `toText` of it as `formats/<number>.json`.
import { vi } from 'vitest'
import { z } from 'zod'
import { copyInbox } from '../../cli/commands/recover/copy-inbox.js'
import { Tally } from '../../cli/commands/recover/tally.js'
import type { AwsClients } from '../../cli/commands/shared/aws/clients.js'
import { putDropRecord, putSkipRecord } from '../../cli/commands/shared/events/drop-records.js'
import { REPLAY_ATTRIBUTES } from '../../lib/consumer/message/replay-mark.js'
import { sentAgainMark } from '../../lib/consumer/message/sent-again.js'
import { settlements } from '../../lib/delivery/next-step.js'
import { readRow } from '../../lib/delivery/pending-row.js'
import { NoTurn } from '../../lib/errors.js'
import { Outbox } from '../../lib/index.js'
import { applyChanges } from '../../lib/store/apply-changes.js'
import { OutboxStore } from '../../lib/store/outbox-store.js'
import { keyOf } from '../../lib/store/row.js'
import { systemClock } from '../../lib/util/clock.js'
import type { EngineTable } from '../support/dynamodb-engine.js'
import {
  batchOf,
  changed,
  commit,
  context,
  DROP,
  type Engine,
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
  type Recording,
  request,
  requestAs,
  SKIP,
  tableWith,
  unordered,
  write,
} from './set-up-formats.js'

export async function record(engine: Engine): Promise<Recording> {
  const rows = await write(engine, [1, 1, 2])
  const first = batchOf(rows.slice(0, 1))
  const table = await engine.table()
  let inProgress: Item = {}
  await mailer(table, async () => {
    inProgress = (await items(table))[0] ?? {}
  })(first, context)
  const early = batchOf([...rows.slice(0, -1), ...(await write(engine, [3]))])
  const failAsCopy = async (inbox: EngineTable): Promise<void> => {
    const consumer = ledger(inbox, [], { failing: 2 })
    await consumer(batchOf(rows.slice(-1)), context)
    await consumer(batchOf(rows.slice(0, -1)), context)
  }
  const startAgain = async (inbox: EngineTable): Promise<void> => {
    await ledger(inbox)(batchOf(rows), context)
    vi.setSystemTime(NOW + MINUTE)
    await ledger(inbox)(batchOf(await write(engine, [1])), context)
  }
  const afterFailure = async (error: Error, batch = first): Promise<Item | undefined> =>
    (await stored(engine, (inbox) => mailer(inbox, () => Promise.reject(error))(batch, context)))[0]
  const marks = {
    sentAgain: sentAgainMark(undefined),
    included: sentAgainMark(NOW),
    replay: REPLAY_ATTRIBUTES,
  }
  const outbox = { name: 'things', ...table }
  return {
    rows,
    mixed: await write(engine, [2, undefined, 1]),
    inProgress,
    transformed: await commit(engine, [
      paid(inCents).create({ aggregateId: 'a', data: { total: 5 } }),
      paid(z.string().transform(Number)).create({ aggregateId: 'a', data: { total: '500' } }),
    ]),
    holding: await stored(engine, (inbox) => ledger(inbox)(early, context)),
    operated: [putDropRecord(outbox, DROP), putSkipRecord(outbox, SKIP)].map(({ Item = {} }) => Item),
    request: (await stored(engine, (inbox) => request(inbox, 1))).find((item) => 'outboxItem' in item),
    tenantRequest: (await stored(engine, (inbox) => requestAs(inbox, 'north'))).find(
      (item) => 'outboxItem' in item,
    ),
    user: { unread: await stored(engine, writeUnread) },
    tries: await lateTry(await engine.table(), rows),
    failing: await stored(engine, failAsCopy),
    unheld: await stored(engine, (inbox) => eager(inbox)(first, context)),
    unstarted: await stored(engine, (inbox) =>
      ledger(inbox, [], { order: 'fromHere', failing: 1 })(first, context),
    ),
    unordered: await stored(engine, (inbox) => unordered(inbox)(first, context)),
    recovered: await recovered(await engine.table()),
    failedTry: await afterFailure(new Error('down')),
    unfinished: {
      waited: await afterFailure(new NoTurn('no turn', { freeAt: NOW + MINUTE })),
      paused: await afterFailure(new NoTurn('paused', { askedSeconds: 60 })),
      included: await afterFailure(new Error('down'), markedBatch(rows, marks.included)),
    },
    marks,
    scheduled: await commit(engine, [
      changed.create({ aggregateId: 'a', availableAt: new Date(NOW + MINUTE), data: { step: 0 } }),
    ]),
    stopped: await stored(engine, startAgain),
    indexed: await publishForVerify(await tableWith(engine, rows.slice(0, 1))),
  }
}

async function publishForVerify(table: EngineTable): Promise<Item | undefined> {
  const [item = {}] = await items(table)
  const row = readRow(item, keyOf(item, table.keys))
  const options = { now: NOW, random: () => 0.5, retentionSeconds: 30 * 86_400, backoff: { base: 1, cap: 1 } }
  const changes = settlements([row], () => ({ kind: 'published' }), { ...options, hasVerifier: true })
  await applyChanges(
    changes.map(({ change }) => change),
    {
      ...options,
      store: new OutboxStore(table.client, table),
      clock: systemClock,
      until: Number.POSITIVE_INFINITY,
    },
  )
  return (await items(table))[0]
}

function writeUnread({ tableName, client }: EngineTable): Promise<void> {
  return new Outbox({ tableName, client, source: 'things' }).transact((tx) => {
    tx.put({ Item: { pk: 'PUT', sk: 'TOTAL', n: 1 } })
    tx.update({
      Key: { pk: 'UPDATED', sk: 'TOTAL' },
      UpdateExpression: 'ADD n :one',
      ExpressionAttributeValues: { ':one': 1 },
    })
  })
}

/** Takes over the empty inbox of a consumer that was called `books`. */
async function recovered(table: EngineTable): Promise<Item[]> {
  const inbox = { ...table, ttlSeconds: 86_400 }
  const former = { kind: 'inbox', name: 'inbox:books', address: 'books', stack: 'Shop', leftAt: NOW } as const
  await copyInbox({
    clients: { documents: table.client } as AwsClients,
    leftover: { ...former, consumer: 'ledger', inboxes: { former: inbox, current: inbox } },
    now: NOW,
    tally: new Tally(),
    isInterrupted: () => false,
  })
  return items(table)
}

/** What `work` leaves in a new table, but the ordinary records of handled events. */
async function stored(engine: Engine, work: (table: EngineTable) => Promise<unknown>): Promise<Item[]> {
  const table = await engine.table()
  await work(table)
  const key = ({ sk, pk }: Item): string => `${sk} ${pk}`
  return (await items(table))
    .filter((item) => !('obHandledAt' in item))
    .toSorted((a, b) => key(a).localeCompare(key(b)))
}

export function toText(value: Recording): string {
  const withoutBytes = (_: string, member: unknown) =>
    member instanceof Uint8Array ? { base64: Buffer.from(member).toString('base64') } : member
  return `${JSON.stringify(value, withoutBytes, 2)}\n`
}

/** Hides the IDs, hashes, times and random suffixes that differ in each run. */
export function masked(value: Recording): unknown {
  return JSON.parse(
    toText(value)
      .replace(/(?<="(?:base64|obRevision)": ")[^"]+/g, (random) => 'x'.repeat(random.length))
      .replace(/[0-9a-f]{8}-[0-9a-f-]{27}/g, 'id')
      .replace(/(?<=data\.total\\":\\")[\w-]{12}/g, 'hash')
      .replace(/\d{4}-\d\d-\d\dT[\d:.]+Z(#[0-9a-f]+)?/g, 'time'),
  )
}
