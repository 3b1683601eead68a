// One event reaches the batch consumer through the outbox. The check then sends a backlog of similar events straight to
// the consumer's queue, so that the relay does not limit the rate, and no other check has to wait behind them.

import { randomUUID } from 'node:crypto'
import { SendMessageBatchCommand, SQSClient } from '@aws-sdk/client-sqs'
import { chunk } from '../../../lib/util/collections.js'
import { CannotRun, type Check, type CheckContext, type Finding } from '../check.js'
import { BATCH_EVENTS, BATCHES_ID, type BatchReport, itemKey, TOTAL_ID } from '../probe/protocol.js'
import { poll } from './context.js'
import { delivering } from './delivery.js'
import { arrivalsOf, LATER, readItem } from './evidence.js'
import { commit } from './probe.js'

/** The events have the amounts 1 to `EVENTS`. All but the first are the backlog, which can fill ten transactions. */
const EVENTS = 1 + 10 * BATCH_EVENTS
/** The most messages in one call to SQS, and so in a batch of a mapping that has no batching window. */
const MESSAGES_PER_CALL = 10

interface Total {
  readonly sum: number
  readonly events: number
}

const EXACT = describeTotal({ sum: (EVENTS * (EVENTS + 1)) / 2, events: EVENTS })

export const CONSUMER_BATCH: Check = {
  id: 'consumer-batch',
  kind: 'requirement',
  assumption:
    'A consumer with `batch` and a batching window commits many events in one transaction, and adds each to a total exactly once.',
  dependents: [
    'lib/consumer/batch/batches.ts',
    'lib/consumer/inbox/transactional-inbox.ts',
    'lib/cdk/consumer/batch.ts',
    'docs/batches.md',
  ],
  expected: EXACT,
  run: async (context) => {
    await delivering(context)
    const first = await commit(context, 'Main', {
      aggregateType: 'Batched',
      aggregateId: 'batched-1',
      text: '1',
    })
    const [arrival] = await arrivalsOf(context, first)
    if (arrival === undefined) throw new CannotRun('The first event never came out of the bus.')
    // One event cannot fill a batch, so Lambda has to invoke the function when the window ends.
    const { events } = await poll(
      context,
      LATER,
      () => readTotal(context),
      (total) => total.events > 0,
    )
    if (events === 0) return 'the first event was never handled'

    const bodies = Array.from({ length: EVENTS - 1 }, (_, index) => withAmount(arrival.body, index + 2))
    const backlog = await deliver(context, bodies)
    if (backlog.unfinished > 0) return `${backlog.unfinished} messages were never finished`
    const duplicates = await deliver(context, bodies.slice(0, BATCH_EVENTS))
    if (duplicates.unfinished > 0) return `${duplicates.unfinished} duplicates were never finished`
    return judgeBatches(await readTotal(context), backlog.reports)
  },
}

/** @throws CannotRun if the total is exact, but the batches were too small to need a batching window */
export function judgeBatches(total: Total, reports: readonly BatchReport[]): Finding {
  const actual = describeTotal(total)
  const detail = describeBatches(reports)
  if (actual !== EXACT) return { actual, detail }
  if (reports.every(({ size }) => size <= MESSAGES_PER_CALL))
    throw new CannotRun(
      `The total is exact, but no batch had more than ${MESSAGES_PER_CALL} messages. ${detail}`,
    )
  const isShared = reports.some(({ commits }) => commits.some(({ events }) => events > 1))
  return { actual: isShared ? actual : `${actual}, but no events shared a transaction`, detail }
}

function describeTotal({ sum, events }: Total): string {
  return `a total of ${sum} from ${events} events`
}

function describeBatches(reports: readonly BatchReport[]): string {
  const commits = reports.flatMap((report) => report.commits)
  const sizes = reports.map(({ size }) => size)
  const counts = commits.map(({ events }) => events)
  const start = Math.min(...reports.map(({ startedAt }) => startedAt))
  const end = Math.max(...reports.map(({ endedAt }) => endedAt))
  const times = commits
    .filter(({ events }) => events === BATCH_EVENTS)
    .map(({ milliseconds }) => milliseconds)
  return [
    `Batches: ${describeSpread(sizes, 'messages')}.`,
    `Transactions: ${describeSpread(counts, 'events')}.`,
    end > start
      ? `Rate: ${Math.round(((EVENTS - 1) * 1000) / (end - start))} events a second.`
      : 'Rate: not measured, because the clock did not move.',
    `Full transactions: ${describeSpread(times, 'ms')}.`,
  ].join(' ')
}

/** For example `3, of 20 to 50 events (median 30)`. */
function describeSpread(values: readonly number[], unit: string): string {
  if (values.length === 0) return 'none'
  const sorted = values.toSorted((a, b) => a - b)
  const median = sorted[Math.ceil(sorted.length / 2) - 1]
  return `${sorted.length}, of ${sorted[0]} to ${sorted.at(-1)} ${unit} (median ${median})`
}

/** Turns a message from the bus into a new event of another aggregate. */
function withAmount(body: string, amount: number): string {
  const envelope = JSON.parse(body) as { readonly detail: { readonly metadata: object } }
  const metadata = { ...envelope.detail.metadata, eventId: randomUUID(), aggregateId: `batched-${amount}` }
  return JSON.stringify({ ...envelope, detail: { metadata, data: { text: String(amount) } } })
}

interface Delivered {
  /** The reports of the invocations that finished any of the messages. */
  readonly reports: readonly BatchReport[]
  readonly unfinished: number
}

/** Sends all messages at once, and waits until the consumer has finished them. */
async function deliver(context: CheckContext, bodies: readonly string[]): Promise<Delivered> {
  const sent = await Promise.all(chunk(bodies, MESSAGES_PER_CALL).map((part) => send(context, part)))
  const ids = new Set(sent.flat())
  const read = async (): Promise<Delivered> => {
    const item = await readItem(context, 'BatchedInbox', itemKey('EFFECTS', BATCHES_ID))
    const all = (item?.['reports'] ?? []) as BatchReport[]
    const finished = new Set(all.flatMap((report) => report.finished))
    return {
      reports: all.filter((report) => report.finished.some((id) => ids.has(id))),
      unfinished: ids.difference(finished).size,
    }
  }
  return poll(context, LATER, read, ({ unfinished }) => unfinished === 0)
}

/** Returns the messages' IDs. @throws CannotRun unless SQS accepts every message */
async function send({ client, output }: CheckContext, bodies: readonly string[]): Promise<string[]> {
  const Entries = bodies.map((MessageBody, index) => ({ Id: String(index), MessageBody }))
  const { Successful = [], Failed = [] } = await client(SQSClient).send(
    new SendMessageBatchCommand({ QueueUrl: output('BatchedQueue'), Entries }),
  )
  const ids = Successful.flatMap(({ MessageId }) => MessageId ?? [])
  if (ids.length < bodies.length) throw new CannotRun(`SQS did not accept a message (${Failed[0]?.Code}).`)
  return ids
}

async function readTotal(context: CheckContext): Promise<Total> {
  const item = await readItem(context, 'BatchedInbox', itemKey('EFFECTS', TOTAL_ID))
  return { sum: Number(item?.['sum'] ?? 0), events: Number(item?.['events'] ?? 0) }
}
