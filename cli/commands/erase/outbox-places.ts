// The outbox's table and its dead-letter queue.

import { DeleteCommand, QueryCommand } from '@aws-sdk/lib-dynamodb'
import { paginate } from '../../../lib/aws/paginate.js'
import { errorName } from '../../../lib/errors.js'
import { ATTRIBUTE, OWNER, ownerOf } from '../../../lib/store/layout.js'
import type { StoredRow } from '../../../lib/store/outbox-store.js'
import { dueBy, keyAttributes, rowKey } from '../../../lib/store/row.js'
import { groupBy } from '../../../lib/util/collections.js'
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
import type { Erasure, Outcome, Place } from './place.js'

const BEING_COPIED =
  'the sweeper may be copying them to the archive or into a notice. That can take about an hour. Then run it again'

/** Without a sort key only the index finds rows, and nothing records whether every published row got there. */
const explainNotIndexed = (): string =>
  'The table has no sort key, so events that were published before the archive was switched on cannot be found. ' +
  `They expire by TTL. Look for them with ${inlineCommand('list --status published --scan')}.`

/** Erases only the rows that `find` saw, and none that was published since: the consumers were not checked for it. */
export function tablePlace(erasure: Erasure): Place {
  const { clients, outbox, aggregate, options, notes } = erasure
  const unindexed = outbox.keys.sortKey === undefined && hasArchive(outbox) ? [explainNotIndexed()] : []
  const read = async (): Promise<FoundEvents> => {
    const { events, gaps } = await eventsInTable(clients, outbox, {
      aggregate,
      limit: Number.POSITIVE_INFINITY,
    })
    return { events, gaps: [...gaps, ...unindexed] }
  }
  let shown: FoundEvents['events'] = []
  return {
    name: 'table',
    find: async () => {
      const { events, gaps } = await read()
      shown = events
      const waiting = events.filter(({ status }) => status !== 'published')
      const undelivered = [...groupBy(waiting, ({ status }) => status)].map(([status, some]) =>
        plural(some.length, `${status} event`),
      )
      const states = await rowStates(erasure, events)
      for (const [at, event] of events.entries()) {
        const publishedAt = Date.parse(String(states[at]?.[ATTRIBUTE.publishedAt]))
        if (event.status === 'published') notes.published.set(event.eventId, { ...event, publishedAt })
      }
      const copied = states.filter((state) => isBeingCopied(state, erasure)).length
      const late = copied === 0 ? [] : [`${plural(copied, 'event')} would be left: ${BEING_COPIED}`]
      return { events: events.length, undelivered, gaps: [...gaps, ...late] }
    },
    erase: async ({ isInterrupted }) => {
      let events = 0
      const refused = new Map<string, string>()
      for (const { eventId, status } of shown) {
        if (isInterrupted()) break
        if (status !== 'published' && options.undelivered !== true) continue
        if (notes.mustStay(eventId)) continue
        if (await deleteUnlessCopied(erasure, eventId, status === 'published')) events += 1
        else refused.set(eventId, status)
      }
      const left = await read()
      const mayBeCopied = left.events.some(({ eventId, status }) => refused.get(eventId) === status)
      const remedy = mayBeCopied ? BEING_COPIED : 'run it again'
      const late = left.events.length === 0 ? [] : [`${plural(left.events.length, 'event')} left: ${remedy}`]
      return { events, gaps: [...left.gaps, ...late] }
    },
  }
}

/** How far this machine's clock may be behind. Milliseconds. */
const CLOCK_SLACK = 5 * 60_000

/** The delivery state of each event's row. With a sort key, `grantErase` can only query. */
async function rowStates(
  { clients, outbox, aggregate }: Erasure,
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
function isBeingCopied(row: StoredRow | undefined, { clock }: Erasure): boolean {
  const owner = ownerOf(String(row?.[ATTRIBUTE.shard]))
  const isDue = String(row?.[ATTRIBUTE.due]) < dueBy(clock.now() + CLOCK_SLACK)
  return owner === OWNER.notice || (owner === OWNER.archive && isDue)
}

/**
 * Leaves a row that a worker may have read for the archive or a notice. The copy could be written after this run, and
 * the row is the only sign of that for the next one. For the same reason, it leaves one that has just been published.
 *
 * @returns whether the row is gone
 */
async function deleteUnlessCopied(
  { clients, outbox, aggregate, clock }: Erasure,
  eventId: string,
  wasPublished: boolean,
): Promise<boolean> {
  const copied = 'begins_with(#shard, :notice) OR (begins_with(#shard, :archive) AND #due < :soon)'
  try {
    await clients.documents.send(
      new DeleteCommand({
        TableName: outbox.tableName,
        Key: keyAttributes(rowKey({ ...aggregate, eventId }, outbox.keys), outbox.keys),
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
        },
      }),
    )
    return true
  } catch (error) {
    if (errorName(error) === 'ConditionalCheckFailedException') return false
    throw error
  }
}

/** It goes by the key in each notice, so it also finds those whose rows are gone. */
export function noticesPlace(erasure: Erasure): Place {
  const { clients, outbox, aggregate, options, clock } = erasure
  const browse = async (
    ours: 'putBack' | 'delete',
    isDone: () => boolean,
  ): Promise<Outcome & { readonly deleted: number }> => {
    const url = requireResource(outbox, 'deadLetterQueueUrl')
    const seen = new Set<string | undefined>()
    let events = 0
    const { deleted, isCut } = await browseQueue(clients, {
      url,
      maxMessages: MAX_BROWSED_MESSAGES,
      clock,
      isDone,
      visit: ({ MessageId, Body }) => {
        seen.add(MessageId)
        const death = deathInMessage(Body, outbox)
        if (death === undefined || !isOfAggregate(death, aggregate)) return 'putBack'
        events += 1
        return ours
      },
    })
    const queue = { url, isFifo: false, seen: seen.size - deleted }
    const confirmation = { clock, waits: deleted > 0, isStopped: isDone }
    const isWhole = !isCut && (await confirmEmpty(clients, queue, confirmation)) === 0
    const gap = 'did not see every message: there are too many, or someone else is reading them'
    return { events, deleted, gaps: isWhole ? [] : [gap] }
  }
  return {
    name: 'dead-letter queue',
    find: async () => {
      const { events, gaps } = await browse('putBack', () => false)
      return { events, gaps, undelivered: events === 0 ? [] : [plural(events, 'notice')] }
    },
    erase: async ({ isInterrupted }) => {
      const { events, deleted, gaps } = await browse(
        options.undelivered ? 'delete' : 'putBack',
        isInterrupted,
      )
      const left = events > deleted ? [`${plural(events - deleted, 'notice')} left: run it again`] : []
      return { events: deleted, gaps: [...gaps, ...left] }
    },
  }
}
