import { OutboxStore } from '../../../lib/store/outbox-store.js'
import { keyText, type RowIdentity, type RowKey, rowIdentity } from '../../../lib/store/row.js'
import { systemClock } from '../../../lib/util/clock.js'
import { isPlainObject } from '../../../lib/util/json.js'
import { browseQueue, MAX_BROWSED_MESSAGES } from '../shared/aws/browse-queue.js'
import type { AwsClients } from '../shared/aws/clients.js'
import { type OutboxResources, requireResource } from '../shared/aws/find-outbox.js'
import { deathInMessage } from '../shared/rows/notices.js'
import { readRows } from '../shared/rows/read-rows.js'

/** An event that has a notice in the dead-letter queue but no row in the table. */
export interface Orphan {
  readonly key: RowKey
  readonly identity: RowIdentity
  /** There can be several messages, because an event can die twice and a notice can be sent twice. */
  readonly messageIds: readonly string[]
  readonly diedAt: string
  /** The event in the newest notice. Absent if there is only a redrive message that was written by hand. */
  readonly event?: NoticeEvent
}

/** Any field can be missing, because a notice copies a row that may have been edited. */
interface NoticeEvent {
  readonly source?: string
  readonly type?: string
  readonly time?: string
  readonly errorCode?: string
  readonly detail?: unknown
}

export interface FoundOrphans {
  /** Oldest death first. */
  readonly orphans: readonly Orphan[]
  /** False when the queue may have messages that were not read. */
  readonly isComplete: boolean
  /** That is because there are too many. */
  readonly isCut: boolean
}

/**
 * Reads the dead-letter queue and leaves every message in it.
 *
 * @param eventIds the events to look for. Without them all orphans are returned, but not their details, to save memory.
 * @throws CliError, the SDK's error
 */
export async function findOrphans(
  clients: AwsClients,
  outbox: OutboxResources,
  eventIds?: readonly string[],
): Promise<FoundOrphans> {
  const byKey = new Map<string, Orphan>()
  const { isComplete, isCut } = await browseQueue(clients, {
    url: requireResource(outbox, 'deadLetterQueueUrl'),
    maxMessages: MAX_BROWSED_MESSAGES,
    clock: systemClock,
    visit: ({ Body = '', MessageId = '' }) => {
      const death = deathInMessage(Body, outbox)
      const identity = death && rowIdentity(death.key)
      if (death === undefined || identity === undefined || eventIds?.includes(identity.eventId) === false)
        return 'putBack'
      const { key, diedAt } = death
      const event = noticeEvent(Body, eventIds !== undefined)
      const found: Orphan = { key, identity, diedAt, event, messageIds: [MessageId] }
      byKey.set(keyText(key), merge(byKey.get(keyText(key)), found))
      return 'putBack'
    },
    isDone: () => false,
  })
  const candidates = [...byKey.values()].sort((a, b) => a.diedAt.localeCompare(b.diedAt))
  const rows = await readRows(
    new OutboxStore(clients.documents, outbox),
    candidates.map(({ key }) => key),
  )
  return { orphans: candidates.filter(({ key }) => !rows.has(keyText(key))), isComplete, isCut }
}

/** @param body a message that is known to be a JSON object */
function noticeEvent(body: string, withDetail: boolean): NoticeEvent | undefined {
  const { event, errorCode }: Readonly<Record<string, unknown>> = JSON.parse(body)
  if (!isPlainObject(event)) return undefined
  const text = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined)
  return {
    source: text(event['source']),
    type: text(event['detailType']),
    time: text(event['time']),
    errorCode: text(errorCode),
    detail: withDetail ? event['detail'] : undefined,
  }
}

/** The newest notice wins, because someone may have fixed the row between two deaths. */
function merge(known: Orphan | undefined, found: Orphan): Orphan {
  if (known === undefined) return found
  const isBetter = found.event !== undefined && (known.event === undefined || found.diedAt > known.diedAt)
  return { ...(isBetter ? found : known), messageIds: [...known.messageIds, ...found.messageIds] }
}

interface DeleteOptions {
  readonly isInterrupted: () => boolean
  readonly onDeleted: (messageId: string) => void
}

/** Deletes the messages of these orphans from the dead-letter queue. @throws CliError, the SDK's error */
export async function deleteOrphans(
  clients: AwsClients,
  outbox: OutboxResources,
  orphans: readonly Orphan[],
  { isInterrupted, onDeleted }: DeleteOptions,
): Promise<void> {
  const unseen = new Set(orphans.flatMap(({ messageIds }) => messageIds))
  await browseQueue(clients, {
    url: requireResource(outbox, 'deadLetterQueueUrl'),
    maxMessages: MAX_BROWSED_MESSAGES,
    clock: systemClock,
    visit: ({ MessageId = '' }) => (unseen.delete(MessageId) ? 'delete' : 'putBack'),
    isDone: () => unseen.size === 0 || isInterrupted(),
    onDeleted: ({ MessageId = '' }) => onDeleted(MessageId),
  })
}
