import type { S3Client } from '@aws-sdk/client-s3'
import { ScanCommand } from '@aws-sdk/lib-dynamodb'
import { paginate } from '../../../lib/aws/paginate.js'
import { safeId } from '../../../lib/destination/custom-bus-ids.js'
import { ENVIRONMENT } from '../../../lib/environment.js'
import { OWNER } from '../../../lib/store/layout.js'
import { OutboxStore } from '../../../lib/store/outbox-store.js'
import type { IndexCursor } from '../../../lib/store/owner-index.js'
import { aggregateKey, keyOf, keyText, type RowKey, rowIdentity, rowKey } from '../../../lib/store/row.js'
import { ArchiveSource } from '../../replay/archive-source.js'
import { rangeAroundIds } from '../../replay/filters.js'
import type { ReplayedEvent } from '../../replay/replayed-event.js'
import { rowItem } from '../../replay/row-source.js'
import type { UndeliveredEvent } from '../../replay/undelivered.js'
import type { AggregateName } from '../arguments.js'
import { inlineCommand } from '../printed-command.js'
import { explainArchiveError } from '../shared/aws/archive.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { findEntries, readRows } from '../shared/rows/read-rows.js'

interface EventFinderOptions {
  readonly clients: AwsClients
  readonly s3: S3Client
  readonly outbox: OutboxResources
  readonly mayScan: boolean
}

const GONE = 'It is neither in the table nor in the archive'
const HASHED = 'Its group ID is a hash, so its row could not be found. Run the command again with --scan'

/** Finds the payloads that a subscriber's records leave out. */
export class EventFinder {
  readonly #options: EventFinderOptions
  readonly #bucket: string | undefined
  #hashedGroups: Map<string, AggregateName> | undefined

  constructor(options: EventFinderOptions) {
    this.#options = options
    this.#bucket = options.outbox.environment[ENVIRONMENT.archiveBucket] || undefined
  }

  /** Returns, by event ID, each event or the reason why it cannot be sent. @throws CliError, the SDK's error */
  async find(events: readonly UndeliveredEvent[]): Promise<Map<string, ReplayedEvent | string>> {
    const { clients, outbox, mayScan } = this.#options
    const keys = await this.#keys(events)
    const rows = await readRows(new OutboxStore(clients.documents, outbox), [...keys.values()])
    const found = new Map<string, ReplayedEvent | string>()
    const missing = new Set<string>()
    for (const { eventId } of events) {
      const key = keys.get(eventId)
      const row = key && rows.get(keyText(key))
      if (key === undefined || row === undefined) {
        missing.add(eventId)
        found.set(eventId, key === undefined && !mayScan ? HASHED : GONE)
        continue
      }
      const item = rowItem(key, row, '')
      if (item.kind === 'event') found.set(eventId, item.event)
      else
        found.set(
          eventId,
          item.kind === 'malformed' ? `Its row is invalid: ${item.reason}` : explainUnpublished(),
        )
    }
    // Search the archive after the table. A row is archived before it is deleted, so this order misses no event.
    for await (const event of this.#archived(missing)) found.set(event.eventId, event)
    return found
  }

  async #keys(events: readonly UndeliveredEvent[]): Promise<Map<string, RowKey>> {
    const { clients, outbox } = this.#options
    const keys = new Map<string, RowKey>()
    const unknown: string[] = []
    for (const { eventId, groupId } of events) {
      const aggregate = await this.#aggregateOf(groupId)
      if (aggregate === undefined) unknown.push(eventId)
      else keys.set(eventId, rowKey({ ...aggregate, eventId }, outbox.keys))
    }
    if (this.#bucket === undefined) return keys
    // Rows that wait for the archive are still in the index.
    return new Map([...keys, ...(await findEntries(clients, outbox, unknown, [OWNER.archive])).keys])
  }

  /** A group ID is `TYPE#ID`, or a hash of that, which has no `#`. */
  async #aggregateOf(groupId: string): Promise<AggregateName | undefined> {
    const at = groupId.indexOf('#')
    if (at > 0) return { aggregateType: groupId.slice(0, at), aggregateId: groupId.slice(at + 1) }
    if (this.#options.mayScan) this.#hashedGroups ??= await this.#scanHashedGroups()
    return this.#hashedGroups?.get(groupId)
  }

  async #scanHashedGroups(): Promise<Map<string, AggregateName>> {
    const { clients, outbox } = this.#options
    const { partitionKey, sortKey } = outbox.keys
    const names = { '#partition': partitionKey, ...(sortKey === undefined ? {} : { '#sort': sortKey }) }
    const pages = paginate('LastEvaluatedKey', (after?: IndexCursor) =>
      clients.documents.send(
        new ScanCommand({
          TableName: outbox.tableName,
          ProjectionExpression: Object.keys(names).join(', '),
          ExpressionAttributeNames: names,
          ExclusiveStartKey: after,
        }),
      ),
    )
    const groups = new Map<string, AggregateName>()
    for await (const { Items = [] } of pages)
      for (const identity of Items.flatMap((item) => rowIdentity(keyOf(item, outbox.keys)) ?? [])) {
        const groupId = safeId(aggregateKey(identity))
        if (!groupId.includes('#')) groups.set(groupId, identity)
      }
    return groups
  }

  async *#archived(missing: Set<string>): AsyncGenerator<ReplayedEvent> {
    const { s3: client, outbox } = this.#options
    const bucket = this.#bucket
    if (bucket === undefined) return
    try {
      // Each search removes all events that it finds from the set, so events close in time need only one search.
      for (const eventId of missing) {
        const range = rangeAroundIds([eventId])
        // Without a time in the ID, the whole archive would have to be read.
        if (range === undefined) continue
        for await (const item of new ArchiveSource({
          client,
          bucket,
          outboxName: outbox.name,
          ...range,
        }).read()) {
          if (item.kind === 'event' && missing.delete(item.event.eventId)) yield item.event
          if (missing.size === 0) return
        }
      }
    } catch (error) {
      throw explainArchiveError(error, bucket)
    }
  }
}

function explainUnpublished(): string {
  return `Its row is not PUBLISHED. Try again when it is; ${inlineCommand('show <eventId>')} says what it waits for`
}
