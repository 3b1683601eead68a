// Finds the aggregate that a name without events may mean. The command never erases such an aggregate.

import { PARTITION_KEY_MAX_BYTES } from '../../../lib/limits.js'
import { PARTITION_PREFIX } from '../../../lib/store/layout.js'
import { aggregateKey } from '../../../lib/store/row.js'
import { mapConcurrently } from '../../../lib/util/collections.js'
import { type AggregateName, aggregateArgument } from '../arguments.js'
import { isUuid, tidy, uuidArgument } from '../input-text.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { eventsInTable } from '../shared/events/find-events.js'
import type { Context } from './erasure.js'

const CONCURRENT_QUERIES = 10
/** What a stored ID may end with, although the ID that someone read or pasted does not. */
const LOST_ENDINGS: readonly string[] = [' ', '\u00a0', '\r', '\n']
/** The second splits only before the next `Type/`, so that an ID keeps its spaces and commas. */
const SEPARATORS: readonly RegExp[] = [/[\s,;]+/, /[\s,;]+(?=[^\s,;/]+\/)/]
/** A longer type is the start of a list, and would cost two queries for each letter. */
const MAX_CAMEL_CASE_LENGTH = 64

export interface SeenNames {
  /** Aggregates that have events in a place, and may have a similar name. */
  readonly otherNames: readonly AggregateName[]
}

/** Such a name is usually a quoted list, and the search for similar names would run out of memory on it. */
export function findOverlongName(aggregates: readonly AggregateName[]): string | undefined {
  const index = aggregates.findIndex(
    (name) => Buffer.byteLength(PARTITION_PREFIX + aggregateKey(name)) > PARTITION_KEY_MAX_BYTES,
  )
  return index < 0
    ? undefined
    : `name ${index + 1} is too long for a key of ${PARTITION_KEY_MAX_BYTES} bytes. If it is a list, pass each name as its own argument`
}

/** Looks among the names that the places have seen, and in the table. @throws the SDK's error */
export async function findSimilarNames(
  { clients, outbox }: Context,
  given: AggregateName,
  seen: readonly AggregateName[],
): Promise<AggregateName[]> {
  const similar = new SimilarNames(given)
  for (const name of seen) similar.note(name)
  await similar.searchTable(clients, outbox)
  return similar.found
}

/**
 * Collects names that differ only by spaces or quotes, the escapes that the commands print, the place of the slash,
 * or the case of the type or of a UUID. If a name is really a list, such as `Order/7,Order/8`, its parts count too.
 */
export class SimilarNames {
  readonly #given: ReadonlySet<string>
  readonly #readings: readonly AggregateName[]
  readonly #wanted: ReadonlySet<string>
  readonly #found: Map<string, AggregateName> = new Map()

  constructor(...given: readonly AggregateName[]) {
    this.#given = new Set(given.map(exactKey))
    this.#readings = given.flatMap((name) => [name, ...splitList(name)]).flatMap(readingsOf)
    this.#wanted = new Set(this.#readings.map(looseKey))
  }

  get found(): AggregateName[] {
    return [...this.#found.values()]
  }

  /** Call this for any aggregate that has an event. */
  note({ aggregateType, aggregateId }: AggregateName): void {
    const name = { aggregateType, aggregateId }
    if (this.#wanted.has(looseKey(name)) && !this.#given.has(exactKey(name)))
      this.#found.set(exactKey(name), name)
  }

  /** Rows can only be found by their exact name, so this tries the likely spellings. @throws the SDK's error */
  async searchTable(clients: AwsClients, outbox: OutboxResources): Promise<void> {
    // Without a sort key, each try is a search of the index.
    const typesOf = outbox.keys.sortKey === undefined ? plainCases : camelCases
    const tries = this.#readings.flatMap(({ aggregateType, aggregateId: id }) =>
      typesOf(aggregateType).flatMap((type) =>
        (isUuid(id) ? [id, id.toLowerCase(), id.toUpperCase()] : [id]).map((aggregateId) => ({
          aggregateType: type,
          aggregateId,
        })),
      ),
    )
    const padded = this.#readings.flatMap(({ aggregateType, aggregateId }) =>
      LOST_ENDINGS.map((ending) => ({ aggregateType, aggregateId: aggregateId + ending })),
    )
    const distinct = new Map([...tries, ...padded].map((name) => [exactKey(name), name]))
    for (const key of this.#given) distinct.delete(key)
    await mapConcurrently(
      [...distinct.values()],
      async (aggregate) => {
        const { events } = await eventsInTable(clients, outbox, { aggregate, limit: 0 })
        if (events.length > 0) this.note(aggregate)
      },
      { concurrency: CONCURRENT_QUERIES },
    )
  }
}

/**
 * The names in a list that was passed as one argument. Empty unless there are two, so `Customer/Jane Doe` does not count as
 * a list.
 */
export function splitList({ aggregateType, aggregateId }: AggregateName): AggregateName[] {
  const text = `${aggregateType.replaceAll('/', '%2F')}/${aggregateId}`
  return SEPARATORS.flatMap((separator) => {
    const names = text.split(separator).filter((part) => /^[^/#]+\/./s.test(part))
    return names.length < 2 ? [] : names.map(aggregateArgument)
  })
}

function readingsOf(given: AggregateName): AggregateName[] {
  const text = `${given.aggregateType}/${given.aggregateId}`
  // A slash in the type was written as %2F, so its place is certain.
  const slashes = given.aggregateType.includes('/')
    ? [given.aggregateType.length]
    : Array.from(text.matchAll(/\//g), ({ index }) => index)
  const forms = (part: string): string[] => [
    ...new Set([
      part,
      unescaped(tidy(part)),
      tidy(part),
      tidy(part).normalize('NFC'),
      tidy(part).normalize('NFD'),
    ]),
  ]
  return slashes
    .flatMap((at) =>
      forms(text.slice(0, at)).flatMap((aggregateType) =>
        forms(text.slice(at + 1)).map((aggregateId) => ({ aggregateType, aggregateId })),
      ),
    )
    .filter(({ aggregateType, aggregateId }) => /^[^#]+$/.test(aggregateType) && aggregateId !== '')
}

/** Undoes `printable`. */
function unescaped(text: string): string {
  return text.replace(/\\u([0-9a-f]{4})/g, (_, code: string) =>
    String.fromCharCode(Number.parseInt(code, 16)),
  )
}

function exactKey({ aggregateType, aggregateId }: AggregateName): string {
  return JSON.stringify([aggregateType, aggregateId])
}

/** Other IDs keep their case, because `a4` and `A4` can be two people. */
function looseKey({ aggregateType, aggregateId }: AggregateName): string {
  return `${tidy(aggregateType).toLowerCase()}#${uuidArgument(aggregateId)}`
}

function capital(text: string, at: number): string {
  return text.slice(0, at) + text.charAt(at).toUpperCase() + text.slice(at + 1)
}

function plainCases(type: string): string[] {
  const lower = type.toLowerCase()
  return [type, capital(type, 0), lower, capital(lower, 0), type.toUpperCase()]
}

/** Also tries a capital at each place, as in `OrderLine` and `crm/Member`. */
function camelCases(type: string): string[] {
  if (type.length > MAX_CAMEL_CASE_LENGTH) return plainCases(type)
  const lower = type.toLowerCase()
  const inner = Array.from(lower, (_, at) => capital(lower, at))
  return [...plainCases(type), ...inner, ...inner.map((one) => capital(one, 0))]
}
