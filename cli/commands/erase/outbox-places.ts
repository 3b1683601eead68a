// The outbox's own places: its table, its dead-letter queue and its archive.

import { DeleteCommand } from '@aws-sdk/lib-dynamodb'
import { ArchiveEraser, type ArchivePass } from '../../../lib/archive/archive-eraser.js'
import { ENVIRONMENT } from '../../../lib/environment.js'
import { errorName } from '../../../lib/errors.js'
import { ATTRIBUTE, OWNER } from '../../../lib/store/layout.js'
import { dueBy, keyAttributes, rowKey } from '../../../lib/store/row.js'
import { groupBy } from '../../../lib/util/collections.js'
import type { Feedback } from '../operation.js'
import { archiveBucket, archiveClient, hasArchive } from '../shared/aws/archive.js'
import { browseQueue, MAX_BROWSED_MESSAGES } from '../shared/aws/browse-queue.js'
import { requireResource } from '../shared/aws/find-outbox.js'
import { deathInMessage } from '../shared/aws/notices.js'
import { queueDepth } from '../shared/aws/queues.js'
import { eventsInTable, type FoundEvents } from '../shared/events/find-events.js'
import { isOfAggregate } from '../shared/rows/select-rows.js'
import { plural } from '../text.js'
import { type Erasure, type Finding, type Outcome, type Place, whyFailed } from './place.js'

/** Without a sort key only the index finds rows, and nothing records whether every published row got there. */
const NOT_INDEXED =
  'The table has no sort key, so events that were published before the archive was switched on cannot be found. ' +
  'They expire by TTL. Look for them with `outbox list --status published --scan`.'

/** Erases only the rows that `find` saw. */
export function tablePlace(erasure: Erasure): Place {
  const { clients, outbox, aggregate, options } = erasure
  const unindexed = outbox.keys.sortKey === undefined && hasArchive(outbox) ? [NOT_INDEXED] : []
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
      return { events: events.length, undelivered, gaps }
    },
    erase: async ({ isInterrupted }) => {
      let events = 0
      let mayBeCopied = false
      for (const { eventId, status } of shown) {
        if (isInterrupted()) break
        if (status !== 'published' && options.undelivered !== true) continue
        if (await deleteUnlessCopied(erasure, eventId)) events += 1
        else mayBeCopied = true
      }
      const left = await read()
      const remedy = mayBeCopied
        ? 'the sweeper may be copying them to the archive or into a notice. That can take about an hour. Then run it again'
        : 'run it again'
      const late = left.events.length === 0 ? [] : [`${plural(left.events.length, 'event')} left: ${remedy}`]
      return { events, gaps: [...left.gaps, ...late] }
    },
  }
}

/** How far this machine's clock may be behind. Milliseconds. */
const CLOCK_SLACK = 5 * 60_000

/**
 * Leaves a row that a worker may have read for the archive or a notice. The copy could be written after this run, and
 * the row is the only sign of that for the next one.
 *
 * @returns whether the row is gone
 */
async function deleteUnlessCopied(
  { clients, outbox, aggregate, clock }: Erasure,
  eventId: string,
): Promise<boolean> {
  try {
    await clients.documents.send(
      new DeleteCommand({
        TableName: outbox.tableName,
        Key: keyAttributes(rowKey({ ...aggregate, eventId }, outbox.keys), outbox.keys),
        ConditionExpression:
          'NOT (begins_with(#shard, :notice) OR (begins_with(#shard, :archive) AND #due < :soon))',
        ExpressionAttributeNames: { '#shard': ATTRIBUTE.shard, '#due': ATTRIBUTE.due },
        ExpressionAttributeValues: {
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
    // Counted first, because SQS's count is slow to notice deletions.
    const depth = (await queueDepth(clients, Promise.resolve(url))) ?? 0
    const seen = new Set<string | undefined>()
    let events = 0
    const { deleted, isComplete } = await browseQueue(clients, {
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
    const isWhole = isComplete && seen.size >= depth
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

/** Keeps one cause, such as a missing permission, from flooding the terminal. */
const MAX_NAMED_OBJECTS = 20

export function archivePlace(erasure: Erasure, { progress }: Feedback): Place {
  const { clients, outbox, aggregate, options } = erasure
  const client = archiveClient(clients)
  const eraser = new ArchiveEraser({
    client,
    bucket: archiveBucket(outbox),
    bucketOwner: outbox.environment[ENVIRONMENT.archiveBucketOwner],
    outboxName: outbox.name,
    aggregate,
    since: options.archiveSince,
    onObject: (key) => progress(() => `Reading ${key}`),
  })
  const findingOf = ({ eventIds, problems }: ArchivePass): Finding => {
    const all = [
      ...new Set(
        problems.map(({ key, why }) => `${key}: ${typeof why === 'string' ? why : whyFailed(why, erasure)}`),
      ),
    ].sort()
    const more = all.length > MAX_NAMED_OBJECTS ? [`and ${all.length - MAX_NAMED_OBJECTS} more`] : []
    return { events: eventIds.size, undelivered: [], gaps: [...all.slice(0, MAX_NAMED_OBJECTS), ...more] }
  }
  return {
    name: 'archive',
    find: async () => findingOf(await eraser.search()),
    erase: async ({ isInterrupted }) => findingOf(await eraser.erase(isInterrupted)),
    close: () => client.destroy(),
  }
}
