import type { S3Client } from '@aws-sdk/client-s3'
import type { ArchivePlace } from '../../lib/archive/read-archive.js'
import { archivedAt } from '../../lib/archive/read-archive.js'
import type { IndexEntry } from '../../lib/store/owner-index.js'
import { isPlainObject, parseJson } from '../../lib/util/json.js'
import { ArchiveSource } from './archive-source.js'
import { ArchiverRace, CLOCK_SLACK, type Gap } from './archiver-race.js'
import { hoursAroundIds, rangeAroundIds, type SourceFilters } from './filters.js'
import { ReplayError } from './replay-plan.js'
import type { ReplaySource, SourceItem } from './source.js'
import { WaitingRows, type WaitingRowsOptions } from './waiting-rows.js'

interface RangeSourceOptions extends Omit<WaitingRowsOptions, 'filters'> {
  readonly archive: ArchivePlace & { readonly client: S3Client }
  readonly filters: SourceFilters
  /**
   * Whether to include events that were archived before the replay began. If false, the replay includes only events
   * that were still rows at that time.
   */
  readonly isArchiveMeant: boolean
  /** When the replay was planned. A resumed run uses the same time. ISO 8601, UTC. */
  readonly asOf: string
}

/**
 * Reads a time range in three parts, oldest first: the archive as it was when the replay began, the rows that wait for
 * the archive, and the rows that were archived before the replay reached them. Each event is in one of the three.
 */
export class RangeSource implements ReplaySource {
  readonly #options: RangeSourceOptions

  constructor(options: RangeSourceOptions) {
    this.#options = options
  }

  async *read(after?: string): AsyncGenerator<SourceItem, void, undefined> {
    const { isArchiveMeant, asOf } = this.#options
    const place = after === undefined ? undefined : rangePlace(after)
    const race = new ArchiverRace(asOf, place === undefined || place.part === 'archive' ? [] : place.gaps)
    if (isArchiveMeant && (place === undefined || place.part === 'archive'))
      yield* this.#archived(race, place?.at)
    if (place?.part !== 'late') yield* this.#rows(race, place?.part === 'rows' ? place.entry : undefined)
    yield* this.#late(race, place?.part === 'late' && place.at !== '' ? place.at : undefined)
  }

  async *#archived(race: ArchiverRace, after?: string): AsyncGenerator<SourceItem, void, undefined> {
    const source = this.#source((writtenAt) => (writtenAt > race.begunAt ? 'ignore' : 'give'))
    for await (const item of source.read(after))
      yield { ...item, position: rangePlaceText({ part: 'archive', at: item.position }) }
  }

  async *#rows(
    race: ArchiverRace,
    after: Parameters<WaitingRows['read']>[1],
  ): AsyncGenerator<SourceItem, void, undefined> {
    for await (const { item, entry } of new WaitingRows(this.#options).read(race, after))
      yield { ...item, position: rangePlaceText({ part: 'rows', entry, gaps: race.gaps }) }
  }

  async *#late(race: ArchiverRace, after?: string): AsyncGenerator<SourceItem, void, undefined> {
    const { isArchiveMeant } = this.#options
    const source = this.#source((writtenAt) => {
      if (race.mayHoldMissed(writtenAt)) return 'give'
      // Earlier objects were already sent, if the archive is included. Events in later objects were read as rows.
      return writtenAt > race.begunAt || isArchiveMeant ? 'know' : 'ignore'
    })
    let at = after ?? ''
    for await (const item of source.read(after)) {
      at = item.position
      const position = rangePlaceText({ part: 'late', at, gaps: race.gaps })
      if (item.kind === 'event') race.gone.delete(item.event.eventId)
      if (item.kind === 'event' && race.isKnown(item.event.eventId)) yield { kind: 'passed', position }
      else yield { ...item, position }
    }
    if (race.gone.size > 0)
      yield* this.#gone(race.gone, rangePlaceText({ part: 'late', at, gaps: race.gaps }))
  }

  /**
   * Searches the archive again for rows that were deleted during the replay, but were not in any object written during
   * that time.
   */
  async *#gone(gone: ReadonlySet<string>, position: string): AsyncGenerator<SourceItem, void, undefined> {
    const { archive, filters, isArchiveMeant } = this.#options
    const left = new Set(gone)
    const range = rangeAroundIds([...gone]) ?? filters
    for await (const item of new ArchiveSource({
      ...archive,
      since: range.since,
      until: range.until,
    }).read()) {
      if (item.kind !== 'event' || !left.delete(item.event.eventId)) yield { kind: 'passed', position }
      // The row was deleted long after it was archived. If the archive is included, it was sent from there.
      else yield isArchiveMeant ? { kind: 'passed', position } : { ...item, position }
      if (left.size === 0) return
    }
    for (const eventId of left)
      yield {
        kind: 'malformed',
        place: `the row of event ${eventId}`,
        reason: 'it was deleted while the replay ran, and is not in the archive',
        position,
      }
  }

  #source(use: (writtenAt: string) => 'give' | 'know' | 'ignore'): ArchiveSource {
    const { archive, filters } = this.#options
    const hours = filters.among && hoursAroundIds(filters.among)
    return new ArchiveSource({
      ...archive,
      since: filters.since,
      until: filters.until,
      use: (object) => {
        this.#assertNotAhead(object.writtenAt, object.key)
        return hours?.has(object.hour) === false ? 'ignore' : use(archivedAt(object))
      },
    })
  }

  /** We use timestamps to find objects archived during the replay, so a wrong clock would make us miss events. */
  #assertNotAhead(writtenAt: string, key: string): void {
    const now = this.#options.clock.now()
    if (Date.parse(writtenAt) <= now + CLOCK_SLACK) return
    throw new ReplayError(
      `This machine's clock is off by more than ${CLOCK_SLACK / 60_000} min. ` +
        `It shows ${new Date(now).toISOString()}, but ${key} was written at ${writtenAt}. Set the clock, ` +
        'or use --from archive',
    )
  }
}

/** A position in one of the three parts of a range. */
type RangePlace =
  /** The archive as it was when the replay began. `at` is the position in the archive. */
  | { readonly part: 'archive'; readonly at: string }
  | { readonly part: 'rows'; readonly entry: IndexEntry; readonly gaps: readonly Gap[] }
  /** The events that were archived while the replay ran. */
  | { readonly part: 'late'; readonly at: string; readonly gaps: readonly Gap[] }

/** Serialises a place, so that it can be saved as the replay's position. */
function rangePlaceText(place: RangePlace): string {
  return JSON.stringify(place)
}

/** Parses a saved position. @throws ReplayError when the text is not a position in a range */
function rangePlace(position: string): RangePlace {
  const place = parseJson(position)
  if (!isRangePlace(place))
    throw new ReplayError('The saved position is not valid for a replay of a time range')
  return place
}

function isRangePlace(value: unknown): value is RangePlace {
  if (!isPlainObject(value)) return false
  const { part, at, entry, gaps } = value
  if (part === 'archive') return typeof at === 'string'
  if (!Array.isArray(gaps) || !gaps.every(isGap)) return false
  return (part === 'late' && typeof at === 'string') || (part === 'rows' && isEntry(entry))
}

function isGap(value: unknown): boolean {
  return isPlainObject(value) && typeof value['from'] === 'number' && typeof value['to'] === 'number'
}

function isEntry(value: unknown): boolean {
  if (!isPlainObject(value)) return false
  const { key, shard, due } = value
  if (!isPlainObject(key) || typeof shard !== 'string' || typeof due !== 'string') return false
  return typeof key['partition'] === 'string' && ['string', 'undefined'].includes(typeof key['sort'])
}
