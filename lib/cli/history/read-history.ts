import { eventTime } from '../../event/event-time.js'
import { mapConcurrently } from '../../util/collections.js'
import { isPlainObject } from '../../util/json.js'
import type { AwsClients } from '../aws/clients.js'
import type { OutboxResources } from '../aws/find-outbox.js'
import { whyUnseen } from '../consumers/consumer.js'
import { CONCURRENT_CONSUMERS, findConsumers } from '../consumers/find-consumers.js'
import { type DropRecord, readDrops } from '../drop/drop-records.js'
import { isoTime } from '../text.js'
import type { HistoryOptions } from './command.js'
import {
  type ConsumerEvidence,
  type InboxRecord,
  readEvidence,
  readInbox,
  unreadConsumer,
} from './evidence.js'
import { eventsInArchive, eventsInTable, type FoundEvent, isInRange } from './find-events.js'
import type { ConsumerOutcome, History, HistoryEvent } from './history.js'
import { dropText, outcomeOf } from './outcome.js'

/**
 * Finds an aggregate's events, and what each consumer did with them. The command and the console both use this.
 *
 * It reads the places in the order in which an event moves through them: the table before the archive, and dead
 * letters before drops and inboxes. So an event that moves on meanwhile is still seen.
 *
 * @param now milliseconds since the epoch
 * @throws CliError or the SDK's error, if the outbox's table cannot be read. Any other failure becomes a gap.
 */
export async function readHistory(
  clients: AwsClients,
  outbox: OutboxResources,
  options: HistoryOptions,
  now: number,
): Promise<History> {
  const table = await eventsInTable(clients, outbox, options)
  const archive = await eventsInArchive(clients, outbox, options)
  const gaps = new Set([...table.gaps, ...archive.gaps])
  const consumers = await readConsumers(clients, outbox, options, gaps)
  const drops = await dropsOfAggregate(clients, outbox, options, gaps)
  // Of several mentions of an event, the last one counts.
  const mentions = [...leftovers(consumers, drops), ...archive.events, ...table.events]
  const found = [...new Map(mentions.map((event) => [event.eventId, event])).values()]
    .filter((event) => isInRange(event, options))
    .sort((a, b) => (`${a.occurredAt} ${a.eventId}` < `${b.occurredAt} ${b.eventId}` ? -1 : 1))
  if (found.length > options.limit)
    gaps.add(`There are older events than these ${options.limit}. Raise --limit.`)
  const events = found.slice(-options.limit)
  const ids = events.map(({ eventId }) => eventId)
  const outcomes = await mapConcurrently(
    consumers,
    async (consumer) => {
      const records = await readInbox(clients, consumer, ids, options)
      for (const record of records)
        if (record.kind === 'unread') gaps.add(`Cannot read the inbox of ${consumer.name}: ${record.error}.`)
      return events.map((event, place) =>
        outcomeOf({ event, consumer, record: records[place] as InboxRecord, drops, now }),
      )
    },
    { concurrency: CONCURRENT_CONSUMERS },
  )
  return {
    outbox: outbox.name,
    ...options.aggregate,
    events: events.map((event, place) =>
      shown(
        event,
        outcomes.flatMap((ofConsumer) => ofConsumer[place] ?? []),
      ),
    ),
    complete: gaps.size === 0,
    gaps: [...gaps],
  }
}

/** Adds what it could not see to `gaps`. */
async function readConsumers(
  clients: AwsClients,
  outbox: OutboxResources,
  options: HistoryOptions,
  gaps: Set<string>,
): Promise<ConsumerEvidence[]> {
  const { routes, unread } = await findConsumers(clients, outbox).catch((error: unknown) => {
    gaps.add(`Cannot list the consumers: ${whyUnseen(error, options, 'outbox.grantOperate')}.`)
    return { routes: [], unread: [] }
  })
  const consumers = [
    ...(await mapConcurrently(routes, (route) => readEvidence(clients, route, options), {
      concurrency: CONCURRENT_CONSUMERS,
    })),
    ...unread.map(({ name, error }) => unreadConsumer(name, whyUnseen(error, options), [undefined])),
  ]
  for (const { name, error, letterGaps } of consumers) {
    if (error !== undefined) gaps.add(`Cannot read the consumer ${name}: ${error}.`)
    for (const gap of letterGaps) gaps.add(`Dead letters of ${name}: ${gap}.`)
  }
  return consumers
}

/** Adds what it could not see to `gaps`. */
async function dropsOfAggregate(
  clients: AwsClients,
  outbox: OutboxResources,
  options: HistoryOptions,
  gaps: Set<string>,
): Promise<DropRecord[]> {
  const { aggregateType, aggregateId } = options.aggregate
  try {
    const drops = await readDrops(clients, outbox)
    return drops.filter((drop) => drop.aggregateType === aggregateType && drop.aggregateId === aggregateId)
  } catch (error) {
    gaps.add(`Cannot read what was dropped: ${whyUnseen(error, options, 'outbox.grantOperate')}.`)
    return []
  }
}

/** Dead letters and the records of drops outlive an event's row, so they may be all that tells of it. */
function leftovers(consumers: readonly ConsumerEvidence[], drops: readonly DropRecord[]): FoundEvent[] {
  const gone = { status: 'gone', note: 'its row was not found' } as const
  const ofDrops = drops.flatMap((drop): FoundEvent[] => {
    const { eventId, eventType, consumer } = drop
    if (eventId === null) return []
    const occurredAt = isoTime(eventTime(eventId) ?? Number.NaN)
    const status = consumer === null ? ({ status: 'dropped', note: dropText(drop) } as const) : gone
    return [{ eventId, type: eventType ?? undefined, occurredAt, ...status }]
  })
  const ofLetters = consumers
    .flatMap(({ letters }) => letters)
    .flatMap(({ eventId, type, occurredAt }): FoundEvent[] =>
      eventId === null ? [] : [{ eventId, type: type ?? undefined, occurredAt, ...gone }],
    )
  return [...ofDrops, ...ofLetters]
}

function shown(event: FoundEvent, consumers: readonly ConsumerOutcome[]): HistoryEvent {
  const { eventId, type = null, occurredAt, status, note, detail } = event
  const metadata = isPlainObject(detail) ? detail['metadata'] : undefined
  const id = isPlainObject(metadata) ? metadata['correlationId'] : undefined
  return {
    eventId,
    type,
    occurredAt,
    correlationId: typeof id === 'string' ? id : null,
    status,
    note,
    consumers,
  }
}
