import { ENVIRONMENT } from '../../../lib/environment.js'
import { UNPUBLISHED_OWNERS } from '../../../lib/store/backlog.js'
import { ATTRIBUTE, OWNER, ownerOf } from '../../../lib/store/layout.js'
import type { StoredRow } from '../../../lib/store/outbox-store.js'
import { fenceTime, isExpiring, type RowKey, regionIn, rowKey } from '../../../lib/store/row.js'
import { systemClock } from '../../../lib/util/clock.js'
import { CliError } from '../errors.js'
import { eventIdWords, inlineCommand, outboxCommand } from '../printed-command.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { isIdList, spellingsOf } from '../shared/rows/event-ids.js'
import { findNotice, type NoticePlace } from '../shared/rows/notices.js'
import { findEntries, readItem } from '../shared/rows/read-rows.js'
import { type SelectedRow, type ShownRow, selectedRow, shownRow } from '../shared/rows/row-summary.js'
import { likelyCause } from '../shared/selection/explain-rows.js'
import { filterHints } from '../shared/selection/no-match.js'
import { isoTime, shellWord } from '../text.js'
import type { ShowOptions } from './options.js'

export interface EventWithNotice {
  readonly event: ShownEvent
  /** Undefined if the event is not dead, or the dead-letter queue was not searched. */
  readonly notice?: NoticePlace
}

/**
 * Reads an event by its ID.
 *
 * @throws CliError when the event is not found, suggesting what else to try
 * @throws the SDK's error
 */
export async function readEvent(
  clients: AwsClients,
  outbox: OutboxResources,
  eventId: string,
  { aggregate, notice }: ShowOptions,
): Promise<EventWithNotice> {
  const ids = spellingsOf(eventId)
  const keys =
    aggregate === undefined
      ? [await keyInIndex(clients, outbox, ids)]
      : ids.map((id) => rowKey({ ...aggregate, eventId: id }, outbox.keys))
  const items = await Promise.all(keys.map((key) => readItem(clients, outbox, key)))
  const place = Math.max(
    0,
    items.findIndex((found) => found !== undefined),
  )
  const [key, item] = [keys[place], items[place]]
  const event = key && item && shownEvent(key, item, outbox, await clients.region())
  if (key === undefined || item === undefined || event === undefined)
    throw await notFound(
      clients,
      outbox,
      ids,
      [
        `There is no event ${eventId} in ${key?.partition}. Check --aggregate.`,
        outbox.environment[ENVIRONMENT.archiveBucket]
          ? `The event may also be in the archive: ${archiveHint(ids)}`
          : 'The event may also have been published and then expired.',
      ].join(' '),
      filterHints({ aggregate }),
    )
  const diedAt = deathOfItem(item)
  if (!notice || diedAt === undefined || outbox.deadLetterQueueUrl === undefined) return { event }
  return { event, notice: await findNotice(clients, outbox, { key, diedAt }, systemClock) }
}

async function keyInIndex(
  clients: AwsClients,
  outbox: OutboxResources,
  ids: readonly string[],
): Promise<RowKey> {
  const { keys, isComplete } = await findEntries(clients, outbox, ids, UNPUBLISHED_OWNERS)
  const [key] = ids.flatMap((id) => keys.get(id) ?? [])
  if (key !== undefined) return key
  const archived = outbox.environment[ENVIRONMENT.archiveBucket]
    ? `. If it is archived, ${archiveHint(ids)}`
    : ''
  const much = isComplete ? '' : ' that were searched'
  throw await notFound(
    clients,
    outbox,
    ids,
    `Event ${ids[0]} is not among the waiting or dead events${much}. If it is published, find it with --aggregate <Type/id>${archived}`,
  )
}

function archiveHint(ids: readonly string[]): string {
  return `run ${inlineCommand(`archive cat --event ${shellWord(ids.at(-1) ?? '')}`)}`
}

async function notFound(
  clients: AwsClients,
  outbox: OutboxResources,
  ids: readonly string[],
  message: string,
  typos: readonly string[] = [],
): Promise<CliError> {
  if (ids.some(isIdList)) return new CliError('`show` prints one event: give only one ID')
  const [hint] = await likelyCause(clients, outbox, typos)
  return new CliError(hint === undefined ? message : `${message.replace(/\.$/, '')}. ${hint}`)
}

/** An event with its history, as in the `--json` output. Times are ISO 8601 in UTC. */
export interface ShownEvent extends ShownRow {
  readonly outbox: string
  readonly source: string | null
  /** `<aggregateVersion>.<eventIndex>` */
  readonly sequence: string | null
  readonly row: { readonly table: string; readonly partitionKey: string; readonly sortKey?: string }
  /** `obShard`, the partition of the index that the row is in. */
  readonly shard: string | null
  readonly error: string | null
  readonly firstFailedAt: string | null
  /** How many times the row was claimed without an outcome being recorded. */
  readonly claims: number
  readonly deaths: number
  readonly redrivenAt: string | null
  readonly redrivenBy: string | null
  readonly expiresAt: string | null
  readonly next: NextActor
  /** The exact text that EventBridge gets. */
  readonly detail: string | null
}

/** Undefined when the key does not belong to an outbox row. */
export function shownEvent(
  key: RowKey,
  item: StoredRow,
  outbox: OutboxResources,
  region: string,
): ShownEvent | undefined {
  const row = selectedRow(key, item)
  if (row === undefined) return undefined
  const expires = item[outbox.ttlAttribute]
  const expiresAt = typeof expires === 'number' ? expires * 1_000 : undefined
  const claims = count(item[ATTRIBUTE.claims])
  return {
    outbox: outbox.name,
    ...shownRow(row),
    source: text(item[ATTRIBUTE.source]),
    sequence: text(item[ATTRIBUTE.sequence]),
    row: { table: outbox.tableName, partitionKey: key.partition, sortKey: key.sort },
    // Its shard has the archive's letter, although nothing will archive it.
    shard: isExpiring(row.due ?? '') ? null : (row.shard ?? null),
    error: text(item[ATTRIBUTE.error]),
    firstFailedAt: text(item[ATTRIBUTE.failedAt]),
    claims,
    deaths: count(item[ATTRIBUTE.deaths]),
    redrivenAt: text(item[ATTRIBUTE.redrivenAt]),
    redrivenBy: text(item[ATTRIBUTE.redrivenBy]),
    expiresAt: isTime(expiresAt) ? new Date(expiresAt).toISOString() : null,
    next: nextActor(row, { outbox, region, claims, expiresAt: isTime(expiresAt) ? expiresAt : undefined }),
    detail: text(item[ATTRIBUTE.detail]),
  }
}

/** The value that identifies this death's notice. */
function deathOfItem(item: StoredRow): string | undefined {
  const diedAt = item[ATTRIBUTE.diedAt]
  return item[ATTRIBUTE.status] === 'DEAD' && typeof diedAt === 'string' && !Number.isNaN(fenceTime(diedAt))
    ? diedAt
    : undefined
}

function text(value: unknown): string | null {
  return typeof value === 'string' ? value : null
}

function count(value: unknown): number {
  return typeof value === 'number' ? value : 0
}

/** Whether a Date can represent it. */
function isTime(milliseconds: number | undefined): milliseconds is number {
  return milliseconds !== undefined && Math.abs(milliseconds) <= 8.64e15
}

/** Who must act on a row next, and when. */
interface NextActor {
  /** A description for the user. */
  readonly who: string
  /** ISO 8601, UTC. Null means immediately, or unknown. */
  readonly at: string | null
}

interface NextActorOptions {
  readonly outbox: OutboxResources
  readonly region: string
  /** How many times the row was claimed without an outcome being recorded. */
  readonly claims: number
  /** When DynamoDB may delete the row. Milliseconds since the epoch. */
  readonly expiresAt?: number
}

/** Works out who acts next from the row alone. */
export function nextActor(
  { status, shard, due, identity }: SelectedRow,
  { outbox, region, claims, expiresAt }: NextActorOptions,
): NextActor {
  if (shard === undefined || isExpiring(due ?? '')) return unowned(status, expiresAt)
  const at = isoTime(fenceTime(due ?? ''))
  const where = regionIn(shard) === region ? '' : ` of ${regionIn(shard) ?? 'no Region'}`
  switch (ownerOf(shard)) {
    case OWNER.relay:
      return { who: `the relay${where}; otherwise the sweeper takes over`, at: graceEnd(due, outbox) }
    case OWNER.schedule:
      return { who: `the sweeper${where}, when it is due`, at }
    case OWNER.retry:
      return claims > 0
        ? { who: `the sweeper${where}: claimed ${claims} times without a result, leased until`, at }
        : { who: `the sweeper${where}, when it is due`, at }
    case OWNER.notice:
      return { who: `the sweeper${where}: it sends the notice to the dead-letter queue`, at: null }
    case OWNER.operator:
      return {
        who: `you: fix the cause, then run ${outboxCommand(`redrive ${eventIdWords(identity.eventId)}`)}`,
        at: null,
      }
    case OWNER.archive:
      return { who: `the sweeper${where}: it archives the row`, at }
    default:
      return { who: `stuck: someone edited the row; see ${inlineCommand('doctor')}`, at: null }
  }
}

function unowned(status: string, expiresAt: number | undefined): NextActor {
  if (status !== 'PUBLISHED')
    return { who: `stuck: the row is not in the index; see ${inlineCommand('doctor')}`, at: null }
  return expiresAt === undefined
    ? { who: 'nothing to do; the row never expires', at: null }
    : { who: 'nothing to do; the row expires at', at: isoTime(expiresAt) }
}

/** When the sweeper takes the row over from the relay. */
function graceEnd(due: string | undefined, { environment }: OutboxResources): string | null {
  const grace = Number(environment[ENVIRONMENT.graceSeconds] ?? Number.NaN)
  return isoTime(fenceTime(due ?? '') + grace * 1_000)
}
