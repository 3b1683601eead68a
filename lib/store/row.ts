import { hash } from 'node:crypto'
import type { KeyNames } from '../environment.js'
import { detailText, type EventPosition } from '../event/detail.js'
import type { OutboxEvent } from '../event/event-types.js'
import { timeText } from '../event/time-text.js'
import { ATTRIBUTE, OWNER, type Owner, PARTITION_PREFIX } from './layout.js'
import { randomSuffix } from './random-suffix.js'

/** The primary key of an outbox row. */
export interface RowKey {
  readonly partition: string
  /** Absent in a table without a sort key. */
  readonly sort?: string
}

/** The aggregate and event that a row's key identifies. */
export interface RowIdentity {
  readonly aggregateType: string
  readonly aggregateId: string
  readonly eventId: string
}

/** `<type>#<id>`: identifies an aggregate. The events of one aggregate are delivered in order. */
export function aggregateKey({ aggregateType, aggregateId }: Omit<RowIdentity, 'eventId'>): string {
  return `${aggregateType}#${aggregateId}`
}

/**
 * The partition key is `OUTBOX#<type>#<id>` and the sort key is the event ID, so an aggregate's events share a stream
 * shard. Without a sort key, the event ID is appended to the partition key, and each event has its own partition.
 */
export function rowKey(identity: RowIdentity, keys: KeyNames): RowKey {
  const partition = `${PARTITION_PREFIX}${aggregateKey(identity)}`
  return keys.sortKey === undefined
    ? { partition: `${partition}#${identity.eventId}` }
    : { partition, sort: identity.eventId }
}

/** The inverse of `rowKey`; undefined when the key does not belong to an outbox row. */
export function rowIdentity(key: RowKey): RowIdentity | undefined {
  if (!key.partition.startsWith(PARTITION_PREFIX)) return undefined
  const rest = key.partition.slice(PARTITION_PREFIX.length)
  const typeEnd = rest.indexOf('#')
  if (typeEnd < 1) return undefined
  const aggregateType = rest.slice(0, typeEnd)
  if (key.sort !== undefined)
    return { aggregateType, aggregateId: rest.slice(typeEnd + 1), eventId: key.sort }
  const idEnd = rest.lastIndexOf('#')
  if (idEnd <= typeEnd) return undefined
  return { aggregateType, aggregateId: rest.slice(typeEnd + 1, idEnd), eventId: rest.slice(idEnd + 1) }
}

/** The key as attributes, for the DocumentClient. */
export function keyAttributes(key: RowKey, keys: KeyNames): Record<string, string> {
  const attributes: Record<string, string> = { [keys.partitionKey]: key.partition }
  if (keys.sortKey !== undefined && key.sort !== undefined) attributes[keys.sortKey] = key.sort
  return attributes
}

/** The inverse of `keyAttributes`. */
export function keyOf(item: Readonly<Record<string, unknown>>, keys: KeyNames): RowKey {
  const partition = String(item[keys.partitionKey] ?? '')
  return keys.sortKey === undefined ? { partition } : { partition, sort: String(item[keys.sortKey] ?? '') }
}

/** Turns a key into a unique string, so that rows can be looked up in a Map. */
export function keyText(key: RowKey): string {
  return key.sort === undefined ? key.partition : `${key.partition}\u0000${key.sort}`
}

/**
 * The number of index partitions per owner and Region. Together they allow 32 × 1,000 write units a second. It must not
 * change, because each row stores its shard.
 */
export const SHARD_COUNT = 32

/** `00` to `31` */
export const SHARD_NAMES: readonly string[] = Array.from({ length: SHARD_COUNT }, (_, shard) => nameOf(shard))

/**
 * The index shard of an aggregate: the first byte of SHA-256 over the UTF-8 text `<aggregateType>#<aggregateId>`,
 * modulo 32. All events of an aggregate share a shard, regardless of the writer and its language.
 */
export function shardOf(aggregateType: string, aggregateId: string): string {
  const firstByte = hash('sha256', aggregateKey({ aggregateType, aggregateId }), 'hex').slice(0, 2)
  return nameOf(Number.parseInt(firstByte, 16) % SHARD_COUNT)
}

function nameOf(shard: number): string {
  return String(shard).padStart(2, '0')
}

/** The index's partition key: `<owner>#<region>#<shard>`. */
export function shardKey(owner: Owner, region: string, shard: string): string {
  return `${owner}#${region}#${shard}`
}

/** The Region in `<owner>#<region>#<anything>`, or undefined if the text is not an index key. */
export function regionIn(key: string): string | undefined {
  return /^[A-Z]#([a-z0-9-]+)#/.exec(key)?.[1]
}

/**
 * The row's index key for a new owner in the same Region. The shard is recomputed, which repairs a wrong one from
 * another library or a manual edit.
 */
export function withOwner(
  key: string,
  owner: Owner,
  { aggregateType, aggregateId }: { readonly aggregateType: string; readonly aggregateId: string },
): string {
  return shardKey(owner, regionIn(key) ?? '', shardOf(aggregateType, aggregateId))
}

/**
 * A new `obDue` value: the due time, sortable as text, plus a random suffix that makes it unique. It acts as the
 * writer's fence, because two workers never hold a row with the same value.
 */
export function newFence(dueAt: number, random: string = randomSuffix()): string {
  return `${timeText(new Date(dueAt))}#${random}`
}

/** The index has only keys, so the fence must tell a row that has its TTL from one that waits for an archive. */
export const EXPIRING = '#ttl'

/** The fence of a published row that has its TTL, and is in the index only for the scheduled check. */
export function newExpiringFence(dueAt: number): string {
  return `${newFence(dueAt)}${EXPIRING}`
}

export function isExpiring(fence: string): boolean {
  return fence.endsWith(EXPIRING)
}

/** A fence has at most 37 characters, and this allows more than twice that. */
const MAX_CHARACTERS = 80

/** The format is checked first, because Date.parse also accepts other text, such as "5". */
const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z/

/** When a fence falls due, in milliseconds since the epoch; NaN if the text is not a fence. */
export function fenceTime(fence: string): number {
  return Date.parse(TIME.exec(fence)?.[0] ?? '')
}

/** Whether the text looks like a fence that the outbox wrote. */
export function isFence(text: string): boolean {
  return text.length <= MAX_CHARACTERS && !Number.isNaN(fenceTime(text))
}

/** An exclusive upper bound for the `obDue` of rows that are due at or before this time. */
export function dueBy(time: number): string {
  return new Date(time + 1).toISOString()
}

/** What a row takes from the writer rather than from the event. */
export interface RowOrigin {
  readonly keys: KeyNames
  readonly source: string
  /** The Region of the client's resolved endpoint. Only that Region's relay and sweeper handle the row. */
  readonly region: string
  /** The time of writing, milliseconds since the epoch. */
  readonly now: number
  readonly correlationId: string
  /** The signature of the event's context, if the writer has a signer. */
  readonly contextSignature?: string
  /** The writer's X-Ray header. It must be well-formed. */
  readonly traceHeader?: string
}

/** Builds the PENDING row that commits with the aggregate. The relay owns it, or the sweeper if it is delayed. */
export function newRow(
  event: OutboxEvent,
  position: EventPosition,
  origin: RowOrigin,
): Record<string, string> {
  const shard = shardOf(event.aggregateType, event.aggregateId)
  const scheduled = event.availableAt !== undefined
  const row = keyAttributes(rowKey(event, origin.keys), origin.keys)
  row[ATTRIBUTE.source] = origin.source
  row[ATTRIBUTE.type] = event.eventType
  row[ATTRIBUTE.detail] = detailText(event, position, origin.correlationId, origin.contextSignature)
  row[ATTRIBUTE.time] = event.occurredAt
  row[ATTRIBUTE.status] = 'PENDING'
  row[ATTRIBUTE.shard] = shardKey(scheduled ? OWNER.schedule : OWNER.relay, origin.region, shard)
  row[ATTRIBUTE.due] = newFence(event.availableAt?.getTime() ?? origin.now)
  if (event.aggregateVersion !== undefined)
    row[ATTRIBUTE.sequence] = sequence(event.aggregateVersion, position.eventIndex)
  if (origin.traceHeader !== undefined) row[ATTRIBUTE.trace] = origin.traceHeader
  return row
}

/**
 * Pads both numbers so that they sort correctly as text. A version has at most 16 digits, and a transaction has at most
 * 100 events.
 */
function sequence(aggregateVersion: number, eventIndex: number): string {
  return `${String(aggregateVersion).padStart(16, '0')}.${String(eventIndex).padStart(2, '0')}`
}
