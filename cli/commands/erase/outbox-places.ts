// The outbox's table, and the notices in the outbox's dead-letter queue.

import { DeleteCommand, QueryCommand } from '@aws-sdk/lib-dynamodb'
import { paginate } from '../../../lib/aws/paginate.js'
import { errorName } from '../../../lib/errors.js'
import { ATTRIBUTE, OWNER, ownerOf } from '../../../lib/store/layout.js'
import type { StoredRow } from '../../../lib/store/outbox-store.js'
import {
  dueBy,
  EXPIRING,
  isExpiring,
  keyAttributes,
  type RowIdentity,
  rowKey,
} from '../../../lib/store/row.js'
import type { AggregateName } from '../arguments.js'
import type { Feedback } from '../operation.js'
import { inlineCommand } from '../printed-command.js'
import { hasArchive } from '../shared/aws/archive.js'
import { browseQueue, MAX_BROWSED_MESSAGES } from '../shared/aws/browse-queue.js'
import { requireResource } from '../shared/aws/find-outbox.js'
import { getItems, projection } from '../shared/aws/get-items.js'
import { confirmEmpty } from '../shared/aws/unseen-messages.js'
import { eventsInTable, type FoundEvents } from '../shared/events/find-events.js'
import { deathInMessage } from '../shared/rows/notices.js'
import { isOfAggregate } from '../shared/rows/select-rows.js'
import { plural } from '../text.js'
import { type Context, type PublishedEvent, whyFailed } from './erasure.js'
import { emptyFinding, type Finding, type Gap, type IsKept, notReached } from './finding.js'

const NOTICES = 'dead-letter queue'
const BEING_COPIED =
  'the sweeper may be copying them to the archive or into a notice. That can take about an hour. Then run it again'

/** Without a sort key only the index finds rows, and nothing records whether every published row got there. */
const explainNotIndexed = (): string =>
  'The table has no sort key, so events that were published before the archive was switched on cannot be found. ' +
  `They expire by TTL. Look for them with ${inlineCommand('list --status published --scan')}.`

export interface TableFinding extends Finding {
  readonly rows: FoundEvents['events']
  readonly published: readonly PublishedEvent[]
}

/** @throws the SDK's error */
export async function searchTable(context: Context, aggregate: AggregateName): Promise<TableFinding> {
  const { events: rows, gaps } = await readRows(context, aggregate)
  const waiting = rows.filter(({ status }) => status !== 'published')
  const undelivered = [...Map.groupBy(waiting, ({ status }) => status)].map(([status, some]) =>
    plural(some.length, `${status} event`),
  )
  const states = await readStates(context, aggregate, rows)
  const published = rows
    .map((row, at) => ({ ...row, publishedAt: Date.parse(String(states[at]?.[ATTRIBUTE.publishedAt])) }))
    .filter(({ status }) => status === 'published')
  const copied = states.filter((state) => hasWorkers(context) && isBeingCopied(state, context)).length
  const late = copied === 0 ? [] : [`${plural(copied, 'event')} would be left: ${BEING_COPIED}`]
  return {
    aggregate,
    place: 'table',
    events: rows.length,
    undelivered,
    gaps: [...gaps, ...late].map(notReached),
    rows,
    published,
  }
}

/**
 * Erases only the rows of the plan. A row that was published since then stays, because no consumer was checked for that event.
 * The result's `kept` has the rows that are left.
 *
 * @throws the SDK's error
 */
export async function eraseRows(
  context: Context,
  found: TableFinding,
  isKept: IsKept,
  { isInterrupted }: Feedback,
): Promise<Finding> {
  const { options } = context
  const { aggregate, rows } = found
  const remove = hasWorkers(context) ? deleteUnlessCopied : deleteRow
  const deleted = new Set<string>()
  const refused = new Map<string, string>()
  for (const { eventId, status } of rows) {
    if (isInterrupted()) break
    if (status !== 'published' && options.undelivered !== true) continue
    if (isKept(aggregate, eventId)) continue
    if (await remove(context, { ...aggregate, eventId }, status === 'published')) deleted.add(eventId)
    else refused.set(eventId, status)
  }
  const left = await readRows(context, aggregate)
  const mayBeCopied = left.events.some(({ eventId, status }) => refused.get(eventId) === status)
  const remedy = mayBeCopied ? BEING_COPIED : 'run it again'
  const late = left.events.length === 0 ? [] : [`${plural(left.events.length, 'event')} left: ${remedy}`]
  // The index can still show a deleted row.
  const kept = left.events.map(({ eventId }) => eventId).filter((eventId) => !deleted.has(eventId))
  return { ...found, events: deleted.size, kept, gaps: [...left.gaps, ...late].map(notReached) }
}

/** With `--table`, the relay and the sweeper are gone. A row that was left for them would stay forever. */
function hasWorkers({ options }: Context): boolean {
  return options.table === undefined
}

async function deleteRow({ clients, outbox }: Context, row: RowIdentity): Promise<true> {
  const Key = keyAttributes(rowKey(row, outbox.keys), outbox.keys)
  await clients.documents.send(new DeleteCommand({ TableName: outbox.tableName, Key }))
  return true
}

async function readRows({ clients, outbox }: Context, aggregate: AggregateName): Promise<FoundEvents> {
  const { events, gaps } = await eventsInTable(clients, outbox, {
    aggregate,
    limit: Number.POSITIVE_INFINITY,
  })
  const unindexed = outbox.keys.sortKey === undefined && hasArchive(outbox) ? [explainNotIndexed()] : []
  return { events, gaps: [...gaps, ...unindexed] }
}

/** How far this machine's clock may be behind. Milliseconds. */
const CLOCK_SLACK = 5 * 60_000

/** The delivery state of each event's row. With a sort key, `grantErase` can only query. */
async function readStates(
  { clients, outbox }: Context,
  aggregate: AggregateName,
  events: FoundEvents['events'],
): Promise<(StoredRow | undefined)[]> {
  const attributes = [ATTRIBUTE.shard, ATTRIBUTE.due, ATTRIBUTE.publishedAt]
  const { partitionKey, sortKey } = outbox.keys
  const keys = events.map(({ eventId }) =>
    keyAttributes(rowKey({ ...aggregate, eventId }, outbox.keys), outbox.keys),
  )
  const [first] = keys
  if (sortKey === undefined || first === undefined) return getItems(clients, outbox, keys, attributes)
  const { ProjectionExpression, ExpressionAttributeNames } = projection([sortKey, ...attributes])
  const pages = paginate('LastEvaluatedKey', (ExclusiveStartKey?: Record<string, unknown>) =>
    clients.documents.send(
      new QueryCommand({
        TableName: outbox.tableName,
        KeyConditionExpression: '#partition = :partition',
        ProjectionExpression,
        ExpressionAttributeNames: { ...ExpressionAttributeNames, '#partition': partitionKey },
        ExpressionAttributeValues: { ':partition': first[partitionKey] },
        ConsistentRead: true,
        ExclusiveStartKey,
      }),
    ),
  )
  const states = new Map<unknown, StoredRow>()
  for await (const { Items = [] } of pages) for (const item of Items) states.set(item[sortKey], item)
  return keys.map((key) => states.get(key[sortKey]))
}

/** Predicts the condition of `deleteUnlessCopied`, for the plan. */
function isBeingCopied(row: StoredRow | undefined, { outbox, clock }: Context): boolean {
  const owner = ownerOf(String(row?.[ATTRIBUTE.shard]))
  const due = String(row?.[ATTRIBUTE.due])
  const isDue = due < dueBy(clock.now() + CLOCK_SLACK) && (hasArchive(outbox) || !isExpiring(due))
  return owner === OWNER.notice || (owner === OWNER.archive && isDue)
}

/**
 * Leaves a row that a worker may have read for the archive or a notice. The copy could be written after this run, and
 * the row is the next run's only sign of the copy. A row that has just been published stays for the same reason.
 *
 * @returns whether the row is gone
 */
async function deleteUnlessCopied(
  { clients, outbox, clock }: Context,
  row: RowIdentity,
  wasPublished: boolean,
): Promise<boolean> {
  // Without an archive, nothing copies a row that only waits for its TTL.
  const sparesExpiring = hasArchive(outbox)
  const isDue = `#due < :soon${sparesExpiring ? '' : ' AND NOT contains(#due, :expiring)'}`
  const copied = `begins_with(#shard, :notice) OR (begins_with(#shard, :archive) AND ${isDue})`
  try {
    await clients.documents.send(
      new DeleteCommand({
        TableName: outbox.tableName,
        Key: keyAttributes(rowKey(row, outbox.keys), outbox.keys),
        ConditionExpression: `NOT (${copied} OR (attribute_exists(#status) AND #status ${wasPublished ? '<>' : '='} :published))`,
        ExpressionAttributeNames: {
          '#shard': ATTRIBUTE.shard,
          '#due': ATTRIBUTE.due,
          '#status': ATTRIBUTE.status,
        },
        ExpressionAttributeValues: {
          ':published': 'PUBLISHED',
          ':notice': `${OWNER.notice}#`,
          ':archive': `${OWNER.archive}#`,
          ':soon': dueBy(clock.now() + CLOCK_SLACK),
          ...(!sparesExpiring && { ':expiring': EXPIRING }),
        },
      }),
    )
    return true
  } catch (error) {
    if (errorName(error) === 'ConditionalCheckFailedException') return false
    throw error
  }
}

/** Never throws. */
export async function searchNotices(
  context: Context,
  aggregates: readonly AggregateName[],
): Promise<Finding[]> {
  const { found, gaps } = await browseNotices(context, aggregates, 'putBack', () => false).catch(
    (error: unknown) => ({ found: [], gaps: [notReached(whyFailed(error, context))] }),
  )
  return aggregates.map((aggregate) => {
    const events = found.filter((owner) => owner === aggregate).length
    const undelivered = events === 0 ? [] : [plural(events, 'notice')]
    return { aggregate, place: NOTICES, events, undelivered, gaps }
  })
}

/** @throws the SDK's error */
export async function eraseNotices(
  context: Context,
  aggregates: readonly AggregateName[],
  { isInterrupted }: Feedback,
): Promise<Finding[]> {
  const action = context.options.undelivered ? 'delete' : 'putBack'
  const { found, deleted, gaps } = await browseNotices(context, aggregates, action, isInterrupted)
  return aggregates.map((aggregate) => {
    const events = deleted.filter((owner) => owner === aggregate).length
    const left = found.filter((owner) => owner === aggregate).length - events
    const late = left > 0 ? [notReached(`${plural(left, 'notice')} left: run it again`)] : []
    return { ...emptyFinding(aggregate, NOTICES), events, gaps: [...gaps, ...late] }
  })
}

/** `found` and `deleted` have the aggregate of each notice. */
interface BrowsedNotices {
  readonly found: readonly AggregateName[]
  readonly deleted: readonly (AggregateName | undefined)[]
  readonly gaps: readonly Gap[]
}

/** Goes by the key in each notice, and so also finds the notices whose rows are gone. */
async function browseNotices(
  { clients, outbox, clock }: Context,
  aggregates: readonly AggregateName[],
  action: 'putBack' | 'delete',
  isDone: () => boolean,
): Promise<BrowsedNotices> {
  const url = requireResource(outbox, 'deadLetterQueueUrl')
  const seen = new Map<string | undefined, AggregateName | undefined>()
  const deleted: (AggregateName | undefined)[] = []
  const { isCut } = await browseQueue(clients, {
    url,
    maxMessages: MAX_BROWSED_MESSAGES,
    clock,
    isDone,
    visit: ({ MessageId, Body }) => {
      const death = deathInMessage(Body, outbox)
      const owner = death && aggregates.find((aggregate) => isOfAggregate(death, aggregate))
      seen.set(MessageId, owner)
      return owner === undefined ? 'putBack' : action
    },
    onDeleted: ({ MessageId }) => deleted.push(seen.get(MessageId)),
  })
  const queue = { url, isFifo: false, seen: seen.size - deleted.length }
  const confirmation = { clock, waits: deleted.length > 0, isStopped: isDone }
  const isWhole = !isCut && (await confirmEmpty(clients, queue, confirmation)) === 0
  const gap = notReached('did not see every message: there are too many, or someone else is reading them')
  return {
    found: [...seen.values()].filter((owner) => owner !== undefined),
    deleted,
    gaps: isWhole ? [] : [gap],
  }
}
