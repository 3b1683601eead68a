import { hash } from 'node:crypto'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import {
  DeleteObjectCommand,
  PutObjectCommand,
  type PutObjectCommandInput,
  type S3Client,
} from '@aws-sdk/client-s3'
import { errorName } from '../errors.js'
import { eventTime } from '../event/event-time.js'
import { archivePrefix } from '../store/layout.js'
import type { RowIdentity } from '../store/row.js'
import { type Clock, systemClock } from '../util/clock.js'
import { isPlainObject } from '../util/json.js'
import { hourPrefix, parseKey } from './archived-event.js'
import { ageTag } from './object-age.js'
import { type VersionedObject, versionedObjects } from './object-versions.js'
import {
  type Download,
  download,
  ERASURE_METADATA,
  erasedLines,
  isBlankLine,
  isDamage,
  LongLineError,
  parseLine,
  unpackedLines,
} from './read-archive.js'

type Aggregate = Omit<RowIdentity, 'eventId'>

/** A line of the archive. It may have been edited, so its other members can be anything. */
export type Line = Aggregate & Readonly<Record<string, unknown>>

interface ArchiveEraserOptions {
  readonly client: S3Client
  readonly bucket: string
  /** The expected owner. Nothing is written to a bucket of that name in another account. */
  readonly bucketOwner?: string
  readonly outboxName: string
  readonly aggregates: readonly Aggregate[]
  /** Hours before this time are not searched. ISO 8601, UTC. */
  readonly since?: string
  readonly clock?: Clock
}

interface PassOptions {
  /** Called with each object's key before it is read. */
  readonly onObject?: (key: string) => void
  /** Called with each line that names an aggregate, whichever that is. `owner` is set if it is one of `aggregates`. */
  readonly onEvent?: (event: Line, owner?: Aggregate) => void
  /** Whether to leave one of the aggregates' lines, as if it were another's. */
  readonly isLeft?: (event: Line, owner: Aggregate) => boolean
}

/** The outcome of one pass over the archive. */
export interface ArchivePass {
  /** The events that were found, or erased. */
  readonly events: { readonly aggregate: Aggregate; readonly eventId: string }[]
  readonly problems: Problem[]
}

/** An object that may still hold events. */
export interface Problem {
  readonly key: string
  /** A text, or the SDK's error. */
  readonly why: unknown
  /** Absent if the events can be any aggregate's. */
  readonly aggregate?: Aggregate
}

/** One aggregate's share of a pass. @param aggregate the same object that the eraser was given */
export function selectAggregate(
  { events, problems }: ArchivePass,
  aggregate: Aggregate,
): { readonly eventIds: ReadonlySet<string>; readonly problems: readonly Problem[] } {
  return {
    eventIds: new Set(events.filter((one) => one.aggregate === aggregate).map(({ eventId }) => eventId)),
    problems: problems
      .filter((one) => (one.aggregate ?? aggregate) === aggregate)
      .map(({ key, why }) => ({ key, why })),
  }
}

/** A pass over one object. */
type Visit = ArchivePass & PassOptions

/** One version of an object, with its lines sorted into the aggregates' and the others. */
interface Content {
  readonly object: Download
  /** One for each line of the aggregates. */
  readonly events: ArchivePass['events']
  readonly others: readonly Buffer[]
}

/** The current version of an object. */
interface Current {
  readonly etag?: string
  readonly origin: string
}

/** The one problem that is a sign of the aggregate's data. The others only say what was not searched. */
export const HAS_THE_ID = "a line that is not an event contains the aggregate's ID"

const CONCURRENT_OBJECTS = 4
/** Each conflict means that another erasure has succeeded, so a few tries are enough. */
const MAX_TRIES = 5
const CONFLICTS: ReadonlySet<string> = new Set(['PreconditionFailed', 'ConditionalRequestConflict'])
const GONE: ReadonlySet<string> = new Set(['NoSuchKey', 'NoSuchVersion'])
const DAY = 86_400_000
/** S3 accepts requests from a clock that is this far off. Milliseconds. */
const MAX_SKEW = 15 * 60_000
const NEWLINE = Buffer.from('\n')
const compress = promisify(gzip)

/**
 * Removes some aggregates' lines from the archive. An object is replaced in one conditional write under its own key, so
 * the other lines are there at every moment, and two erasures cannot undo each other. An object that becomes empty
 * stays, because a replay may have listed it.
 * https://docs.aws.amazon.com/AmazonS3/latest/userguide/conditional-writes.html
 */
export class ArchiveEraser {
  /** The keys of rewritten objects whose days start again, because the role may not tag them. */
  readonly untagged: Set<string> = new Set()
  readonly #options: ArchiveEraserOptions
  readonly #byId: ReadonlyMap<string, readonly Aggregate[]>
  /** The objects that hold nothing of the aggregates, with their ETags. A later pass skips them if they are unchanged. */
  readonly #clean: Map<string, string | undefined> = new Map()

  constructor(options: ArchiveEraserOptions) {
    this.#options = options
    this.#byId = Map.groupBy(options.aggregates, ({ aggregateId }) => aggregateId)
  }

  /** Changes nothing. @throws the SDK's error when the bucket cannot be listed */
  search(options: PassOptions = {}): Promise<ArchivePass> {
    return this.#pass(
      () => false,
      options,
      async ({ key, etag, oldVersions }, pass) => {
        for (const version of etag === undefined ? oldVersions : [undefined, ...oldVersions])
          for (const event of (await this.#read(key, version, pass))?.events ?? []) pass.events.push(event)
      },
    )
  }

  /** @throws the SDK's error when the bucket cannot be listed */
  erase(isInterrupted: () => boolean, options: PassOptions = {}): Promise<ArchivePass> {
    return this.#pass(isInterrupted, options, async (listed, pass) => {
      const { key } = listed
      const current = listed.etag === undefined ? undefined : await this.#eraseCurrent(listed, pass)
      // A rewrite, ours or another's, has added an old version.
      const isAsListed = current?.etag === listed.etag
      const oldVersions = isAsListed ? listed.oldVersions : await this.#oldVersions(key)
      for (const version of oldVersions) await this.#eraseOld(key, version, current, pass)
    })
  }

  async #pass(
    isInterrupted: () => boolean,
    options: PassOptions,
    visit: (object: VersionedObject, pass: Visit) => Promise<void>,
  ): Promise<ArchivePass> {
    const { client, bucket, outboxName, since } = this.#options
    const all: ArchivePass = { events: [], problems: [] }
    const objects = versionedObjects(client, {
      Bucket: bucket,
      Prefix: archivePrefix(outboxName),
      KeyMarker: since === undefined ? undefined : hourPrefix(outboxName, since),
    })
    const work = async (): Promise<void> => {
      for await (const object of objects) {
        if (isInterrupted()) return
        const { key, etag } = object
        if (this.#clean.has(key) && this.#clean.get(key) === etag) continue
        options.onObject?.(key)
        const pass: Visit = { ...options, events: [], problems: [] }
        if (parseKey(outboxName, key)?.hasArchiveName === true)
          await visit(object, pass).catch((why: unknown) => pass.problems.push({ key, why: explained(why) }))
        else
          pass.problems.push({
            key,
            why: 'it was not searched, because it is not named like an archive object',
          })
        if (pass.events.length + pass.problems.length === 0) this.#clean.set(key, etag)
        for (const event of pass.events) all.events.push(event)
        all.problems.push(...pass.problems)
      }
    }
    // No worker may still be writing when this returns or throws.
    const workers = await Promise.allSettled(Array.from({ length: CONCURRENT_OBJECTS }, work))
    for (const worker of workers) if (worker.status === 'rejected') throw worker.reason
    return all
  }

  /** @returns the version that is current afterwards. Undefined if the object is gone. */
  async #eraseCurrent(listed: VersionedObject, pass: Visit): Promise<Current | undefined> {
    const { key } = listed
    const { bucket, bucketOwner } = this.#options
    for (let tries = 1; ; tries += 1) {
      const content = await this.#read(key, undefined, pass)
      if (content === undefined) return undefined
      const { object, events, others } = content
      const origin = originOf(object)
      if (events.length === 0) return { etag: object.etag, origin }
      try {
        const etag = await this.#rewrite(key, {
          Bucket: bucket,
          ExpectedBucketOwner: bucketOwner,
          Key: key,
          IfMatch: object.etag,
          Body: await compress(Buffer.concat(others.flatMap((line) => [line, NEWLINE]))),
          ContentType: 'application/gzip',
          Metadata: {
            ...object.metadata,
            [ERASURE_METADATA.lines]: String(erasedLines(object) + events.length),
            [ERASURE_METADATA.origin]: origin,
          },
        })
        for (const event of events) pass.events.push(event)
        return { etag, origin }
      } catch (error) {
        if (CONFLICTS.has(errorName(error)) && tries < MAX_TRIES) continue
        // An old version that was not read can have any aggregate's events.
        if (listed.oldVersions.length > 0 || object.etag !== listed.etag) throw error
        pass.problems.push(...reportForOwners(content, { key, why: error }))
        return { etag: object.etag, origin }
      }
    }
  }

  /** @returns the new ETag */
  async #rewrite(key: string, input: PutObjectCommandInput): Promise<string | undefined> {
    const { client, clock = systemClock } = this.#options
    // The SDK has learnt from S3 how far this machine's clock is off.
    const now = clock.now() + client.config.systemClockOffset - MAX_SKEW
    const archivedAt = eventTime(key.slice(key.lastIndexOf('/') + 1)) ?? now
    const Tagging = ageTag((now - archivedAt) / DAY)
    try {
      return (await client.send(new PutObjectCommand({ ...input, Tagging }))).ETag
    } catch (error) {
      if (Tagging === undefined || errorName(error) !== 'AccessDenied') throw error
      const { ETag } = await client.send(new PutObjectCommand(input))
      this.untagged.add(key)
      return ETag
    }
  }

  /** An old version cannot be rewritten. It is deleted only if that loses no other aggregate's events. */
  async #eraseOld(key: string, version: string, current: Current | undefined, pass: Visit): Promise<void> {
    const { client, bucket, bucketOwner } = this.#options
    const content = await this.#read(key, version, pass)
    if (content === undefined || content.events.length === 0) return
    if (content.others.length > 0 && originOf(content.object) !== current?.origin) {
      const why = `its old version ${version} may be the only copy of other events, because the object was edited or deleted`
      pass.problems.push(...reportForOwners(content, { key, why }))
      return
    }
    await client.send(
      new DeleteObjectCommand({
        Bucket: bucket,
        ExpectedBucketOwner: bucketOwner,
        Key: key,
        VersionId: version,
      }),
    )
    for (const event of content.events) pass.events.push(event)
  }

  async #oldVersions(key: string): Promise<readonly string[]> {
    const { client, bucket } = this.#options
    for await (const object of versionedObjects(client, { Bucket: bucket, Prefix: key }))
      if (object.key === key) return object.oldVersions
    return []
  }

  /** Undefined if the version is gone. @throws zlib's error if it is damaged, LongLineError, the SDK's error */
  async #read(key: string, version: string | undefined, pass: Visit): Promise<Content | undefined> {
    const { client, bucket, aggregates } = this.#options
    const { onEvent, isLeft } = pass
    const object = await download(client, { Bucket: bucket, Key: key, VersionId: version }).catch(
      (error: unknown) => {
        if (!GONE.has(errorName(error))) throw error
      },
    )
    if (object === undefined) return undefined
    const events: ArchivePass['events'] = []
    const others: Buffer[] = []
    const doubts = new Map<Aggregate, string>()
    for await (const line of unpackedLines(object.bytes)) {
      const parsed = parseLine(line)
      if (!namesAggregate(parsed)) {
        for (const aggregate of aggregates) {
          const doubt = doubtAbout(line, parsed, aggregate.aggregateId)
          if (doubt !== undefined && doubts.get(aggregate) !== HAS_THE_ID) doubts.set(aggregate, doubt)
        }
        others.push(line)
        continue
      }
      const aggregate = this.#byId
        .get(parsed.aggregateId)
        ?.find((one) => one.aggregateType === parsed.aggregateType)
      onEvent?.(parsed, aggregate)
      if (aggregate !== undefined && isLeft?.(parsed, aggregate) !== true)
        events.push({ aggregate, eventId: String(parsed['eventId']) })
      else others.push(line)
    }
    for (const [aggregate, why] of doubts) pass.problems.push({ key, why, aggregate })
    return { object, events, others }
  }
}

/** The problem concerns only the aggregates that have lines in this version. */
function reportForOwners({ events }: Content, problem: Problem): Problem[] {
  return [...new Set(events.map(({ aggregate }) => aggregate))].map((aggregate) => ({
    ...problem,
    aggregate,
  }))
}

function namesAggregate(value: unknown): value is Line {
  return (
    isPlainObject(value) &&
    typeof value['aggregateType'] === 'string' &&
    typeof value['aggregateId'] === 'string'
  )
}

/** Why a line that names no aggregate may still be one of its events. */
function doubtAbout(line: Buffer, parsed: unknown, aggregateId: string): string | undefined {
  if (line.includes(JSON.stringify(aggregateId).slice(1, -1))) return HAS_THE_ID
  return parsed === undefined && !isBlankLine(line)
    ? 'a line was not searched, because it is not JSON in UTF-8. Repair the object, and upload it as gzipped UTF-8'
    : undefined
}

/** Two versions with the same origin differ only by lines that were erased. */
function originOf({ metadata, bytes }: Download): string {
  return metadata[ERASURE_METADATA.origin] ?? hash('sha256', bytes)
}

function explained(error: unknown): unknown {
  if (error instanceof LongLineError) return error.message
  if (isDamage(error)) return 'it cannot be decompressed'
  return errorName(error) === 'InvalidObjectState'
    ? 'it must be restored from its storage class first'
    : error
}
