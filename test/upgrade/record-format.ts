// Runs today's code, and collects what it stores. For a new format, save `toText` of it as `formats/<number>.json`.
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { vi } from 'vitest'
import { z } from 'zod'
import { dropTimers } from '../../cli/commands/drop/dropped-timers.js'
import { copyInbox } from '../../cli/commands/recover/copy-inbox.js'
import { Tally } from '../../cli/commands/recover/tally.js'
import { markSent, reopenEvents } from '../../cli/commands/replay/again/reopen.js'
import type { AwsClients } from '../../cli/commands/shared/aws/clients.js'
import { putDropRecord, putSkipRecord } from '../../cli/commands/shared/events/drop-records.js'
import { REPLAY_ATTRIBUTES } from '../../lib/consumer/message/replay-mark.js'
import { sentAgainMark } from '../../lib/consumer/message/sent-again.js'
import { settlements } from '../../lib/delivery/next-step.js'
import { readRow } from '../../lib/delivery/pending-row.js'
import { NoTurn } from '../../lib/errors.js'
import { type ConsumerHandler, Outbox, RetryLaterError } from '../../lib/index.js'
import { applyChanges } from '../../lib/store/apply-changes.js'
import { OutboxStore } from '../../lib/store/outbox-store.js'
import { keyOf } from '../../lib/store/row.js'
import { systemClock } from '../../lib/util/clock.js'
import type { EngineTable } from '../support/dynamodb-engine.js'
import {
  BY,
  batchOf,
  changed,
  commit,
  context,
  DROP,
  deploymentOn,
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
  runsIn,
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
    ...(await recordFormat13(engine, rows.slice(0, 1))),
  }
}

async function recordFormat13(engine: Engine, rows: readonly Item[]): Promise<Partial<Recording>> {
  vi.setSystemTime(NOW)
  const batch = batchOf(rows)
  const handled = async (consumerOn: (inbox: EngineTable) => ConsumerHandler) => {
    const inbox = await engine.table()
    await consumerOn(inbox)(batch, context)
    return inbox
  }
  const saving = (TableName: string, Item: object) => (_event, save) =>
    save((tx) => tx.put({ TableName, Item }))
  const { tableName: own } = await engine.table()
  const mailed = await handled((inbox) => mailer(inbox, () => undefined))
  const booked = await handled(unordered)
  const [completed] = await items(mailed)
  const [saved] = await items(
    await handled((inbox) => mailer(inbox, saving(own, { pk: 'MAIL', sk: 'SENT' }))),
  )
  const failure = { note: await noteOfFailure(engine, rows) }
  const deadLetters = {
    SaveRefused: await deadLetterOf(() => handled((inbox) => mailer(inbox, saving(own, { name: 'no key' })))),
    ReturnedRedirect: await deadLetterOf(() =>
      handled((inbox) => mailer(inbox, () => new Response(null, { status: 307 }))),
    ),
  }
  const [droppedTimers] = await stored(engine, (table) => {
    const { clients, outbox } = deploymentOn(table)
    return dropTimers({ clients, consumer: { name: 'mailer' }, clock: systemClock }, { outbox }, ['Due'], BY)
  })

  vi.setSystemTime(NOW + MINUTE)
  const events = rows.map(({ obDetail }) => JSON.parse(String(obDetail)).metadata)
  const reopen = (inbox: EngineTable, consumer: string, isSent = false) =>
    stored(engine, async (table) => {
      const runs = runsIn(inbox, consumer, NOW, NOW + 1)
      const reopener = { ...deploymentOn(table), runs, by: BY, clock: systemClock }
      await reopenEvents(reopener, events)
      if (isSent) await markSent(reopener, events)
    })
  const secondRunLog = await reopen(mailed, 'mailer')
  await reopen(booked, 'ledger', true)
  const ofEvents = async (inbox: EngineTable) =>
    sorted(await items(inbox)).filter(({ pk }) => String(pk).startsWith('INBOX#'))
  return {
    failure,
    completed,
    saved,
    reopenedEffect: await ofEvents(mailed),
    reopenedTransaction: await ofEvents(booked),
    secondRunLog,
    droppedTimers,
    deadLetters,
  }
}

async function noteOfFailure(engine: Engine, rows: readonly Item[]): Promise<Item | undefined> {
  const notes = await engine.table()
  // Without the jitter, the time of the next try is the same in each run.
  using _random = vi.spyOn(Math, 'random').mockReturnValue(0)
  const consumer = mailer(
    await engine.table(),
    () => Promise.reject(new RetryLaterError('Busy', { seconds: 60 })),
    {
      OUTBOX_CONSUMER_NOTE_TABLE: notes.tableName,
    },
  )
  const withContext = rows.map((row) => {
    const { metadata, ...detail } = JSON.parse(String(row['obDetail']))
    return {
      ...row,
      obDetail: JSON.stringify({ ...detail, metadata: { ...metadata, context: { tenant: 'north' } } }),
    }
  })
  // The consumer creates a plain client for its notes.
  using send = vi.spyOn(DynamoDBClient.prototype, 'send')
  send.mockImplementation((command) => notes.client.send(command))
  await consumer(batchOf(withContext), context)
  return (await items(notes))[0]
}

/** The message that a consumer sends during `work`. */
async function deadLetterOf(work: () => Promise<unknown>) {
  using send = vi.spyOn(SQSClient.prototype, 'send')
  await work()
  const [{ input }] = send.mock.calls.find(([command]) => command instanceof SendMessageCommand)
  return { Body: input.MessageBody, MessageAttributes: input.MessageAttributes }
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
  return sorted((await items(table)).filter((item) => !('obHandledAt' in item)))
}

function sorted(found: readonly Item[]): Item[] {
  const key = ({ sk, pk }: Item): string => `${sk} ${pk}`
  return found.toSorted((a, b) => key(a).localeCompare(key(b)))
}

export function toText(value: Recording): string {
  const withoutBytes = (_: string, member: unknown) =>
    member instanceof Uint8Array ? { base64: Buffer.from(member).toString('base64') } : member
  return `${JSON.stringify(value, withoutBytes, 2)}\n`
}

/** Hides the IDs, hashes, shards, times and random suffixes that differ in each run. */
export function masked(value: Recording): unknown {
  return JSON.parse(
    toText(value)
      .replace(/(?<="(?:base64|obRevision)": ")[^"]+/g, (random) => 'x'.repeat(random.length))
      .replace(/[0-9a-f]{8}-[0-9a-f-]{27}/g, 'id')
      .replace(/(?<="queue#)\d/g, 'shard')
      .replace(/(?<=data\.total\\":\\")[\w-]{12}/g, 'hash')
      .replace(/\d{4}-\d\d-\d\dT[\d:.]+Z(#[0-9a-f]+)?/g, 'time'),
  )
}
