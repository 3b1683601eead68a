import type { S3Client } from '@aws-sdk/client-s3'
import type { ArchivedEvent } from '../../lib/archive/archived-event.js'
import {
  type ArchiveObject,
  type ArchivePlace,
  archiveObjects,
  download,
  erasedLines,
  isBlankLine,
  isDamage,
  isInvalidLine,
  LongLineError,
  readArchivedEvent,
  type TimeRange,
  unpackedLines,
} from '../../lib/archive/read-archive.js'
import { ReplayError } from './replay-plan.js'
import type { ReplaySource, SourceItem } from './source.js'

interface ArchiveSourceOptions extends ArchivePlace, TimeRange {
  readonly client: S3Client
  /**
   * Decides how to use an object: yield its events, remember them as seen (so that copies in the same hour are
   * skipped), or ignore it.
   *
   * @default - yield all events
   */
  readonly use?: (object: ArchiveObject) => 'give' | 'know' | 'ignore'
}

/** An item read from the archive. Its events include all archived fields. */
type ArchiveItem =
  | Exclude<SourceItem, { kind: 'event' }>
  | { readonly kind: 'event'; readonly event: ArchivedEvent; readonly position: string }

/** A position in the archive: an object's key and a line number. Lines count from 1. */
interface Place {
  readonly key: string
  readonly line: number
}

/**
 * Reads the S3 archive in order of hour, object and line. An event that was archived twice is yielded once. It keeps
 * one compressed object in memory, plus the hour's event IDs if that hour has several objects.
 */
export class ArchiveSource implements ReplaySource {
  readonly #options: ArchiveSourceOptions

  constructor(options: ArchiveSourceOptions) {
    this.#options = options
  }

  async *read(after?: string): AsyncGenerator<ArchiveItem, void, undefined> {
    const done = after === undefined ? undefined : placeOf(after)
    const { use = () => 'give' } = this.#options
    for await (const all of this.#hours(done)) {
      const used = all.filter((object) => use(object) !== 'ignore')
      const objects = used.slice(0, used.findLastIndex((object) => use(object) === 'give') + 1)
      // Read the finished part of this hour again, because we need its IDs to detect duplicates.
      const seen = objects.length > 1 ? new SeenEvents() : undefined
      for (const object of objects) {
        const isGiven = use(object) === 'give'
        for await (const item of this.#object(object.key, done, seen)) if (isGiven) yield item
      }
    }
  }

  async *#hours(done: Place | undefined): AsyncGenerator<ArchiveObject[], void, undefined> {
    const { client, ...place } = this.#options
    let hour: ArchiveObject[] = []
    for await (const object of archiveObjects(client, place, place)) {
      if (hour[0] !== undefined && hour[0].hour !== object.hour) {
        if (!isDone(hour, done)) yield hour
        hour = []
      }
      hour.push(object)
    }
    if (hour.length > 0 && !isDone(hour, done)) yield hour
  }

  async *#object(
    key: string,
    done: Place | undefined,
    seen: SeenEvents | undefined,
  ): AsyncGenerator<ArchiveItem, void, undefined> {
    const { client, bucket } = this.#options
    if (seen === undefined && done !== undefined && key < done.key) return
    const object = await download(client, { Bucket: bucket, Key: key })
    // An erasure may have moved the lines up since the position was saved. Going back repeats events, but skips none.
    const isBehind = (line: number): boolean =>
      done !== undefined && (key < done.key || (key === done.key && line <= done.line - erasedLines(object)))
    let line = 0
    try {
      for await (const text of unpackedLines(object.bytes)) {
        line += 1
        if (isBlankLine(text)) continue
        const item = readLine(text, { key, line }, seen)
        if (!isBehind(line)) yield item
      }
    } catch (error) {
      const isTooLong = error instanceof LongLineError
      if (!isTooLong && !isDamage(error)) throw error
      const reason = isTooLong
        ? `${error.message}, so the rest of the object is not read`
        : 'the rest of the object cannot be decompressed'
      const place = { key, line: line + 1 }
      if (!isBehind(place.line)) yield malformed(place, reason)
    }
  }
}

function readLine(text: Buffer, place: Place, seen: SeenEvents | undefined): ArchiveItem {
  const event = readArchivedEvent(text)
  if (isInvalidLine(event)) return malformed(place, event.reason)
  const position = positionOf(place)
  if (seen?.add(event.eventId) === false) return { kind: 'duplicate', position }
  return { kind: 'event', event, position }
}

function malformed(place: Place, reason: string): Extract<ArchiveItem, { kind: 'malformed' }> {
  return {
    kind: 'malformed',
    place: `line ${place.line} of ${place.key}`,
    reason,
    position: positionOf(place),
  }
}

/** Whether all of the hour's objects come before the saved position. Keys sort by time. */
function isDone(hour: readonly ArchiveObject[], done: Place | undefined): boolean {
  const last = hour.at(-1)
  return done !== undefined && last !== undefined && last.key < done.key && !isSameHour(last.key, done.key)
}

function isSameHour(one: string, other: string): boolean {
  return one.slice(0, one.lastIndexOf('/')) === other.slice(0, other.lastIndexOf('/'))
}

function positionOf({ key, line }: Place): string {
  return `${key}:${line}`
}

function placeOf(position: string): Place {
  const [, key, line] = /^(.+):(\d+)$/.exec(position) ?? []
  if (key === undefined)
    throw new ReplayError('The saved position is not valid for a replay from the archive')
  return { key, line: Number(line) }
}

const UUID = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/
const PARTS = 64

/**
 * The IDs seen so far. Each UUID takes 16 bytes plus about 40 of overhead. We use several sets, because one holds at
 * most 16 million entries.
 */
export class SeenEvents {
  readonly #parts: readonly Set<string>[] = Array.from({ length: PARTS }, () => new Set<string>())

  /** Adds the ID. Returns true if it is new. */
  add(eventId: string): boolean {
    const short = shortened(eventId)
    const part = this.#part(short)
    if (part === undefined || part.has(short)) return false
    part.add(short)
    return true
  }

  has(eventId: string): boolean {
    const short = shortened(eventId)
    return this.#part(short)?.has(short) === true
  }

  #part(short: string): Set<string> | undefined {
    // The last character of a UUID is random.
    return this.#parts[short.charCodeAt(short.length - 1) % PARTS]
  }
}

function shortened(eventId: string): string {
  return UUID.test(eventId) ? Buffer.from(eventId.replaceAll('-', ''), 'hex').toString('latin1') : eventId
}
