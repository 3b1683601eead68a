import { createGunzip } from 'node:zlib'
import {
  GetObjectCommand,
  type GetObjectCommandInput,
  ListObjectsV2Command,
  type S3Client,
} from '@aws-sdk/client-s3'
import { paginate } from '../aws/paginate.js'
import { eventTime } from '../event/event-time.js'
import { archivePrefix } from '../store/layout.js'
import { isPlainObject, parseJson } from '../util/json.js'
import { type ArchivedEvent, hourPrefix, parseKey } from './archived-event.js'

/** Where an outbox's archive is. */
export interface ArchivePlace {
  readonly bucket: string
  readonly outboxName: string
  /** Called with the key of each object that is not read because of its name, such as a copy ending in `.json`. */
  readonly onUnread?: (key: string) => void
}

/** A range of event times: ISO 8601, UTC. */
export interface TimeRange {
  readonly since?: string
  /** The end of the range, exclusive. */
  readonly until?: string
}

/** An object of the archive. */
export interface ArchiveObject {
  readonly key: string
  /** The hour in which the object's events occurred, in UTC: `2026-11-30T09`. */
  readonly hour: string
  /** The compressed size. */
  readonly bytes: number
  /** When it was written. ISO 8601, UTC. */
  readonly writtenAt: string
}

/**
 * Lists the objects that may contain events in the range, hour by hour, and within an hour by when they were written.
 * Keys sort by time, so this takes one list request per thousand objects.
 * https://docs.aws.amazon.com/AmazonS3/latest/API/API_ListObjectsV2.html
 *
 * @throws the SDK's error
 */
export async function* archiveObjects(
  client: S3Client,
  { bucket, outboxName, onUnread }: ArchivePlace,
  { since, until }: TimeRange,
): AsyncGenerator<ArchiveObject, void, undefined> {
  const pages = paginate('NextContinuationToken', (ContinuationToken?: string) =>
    client.send(
      new ListObjectsV2Command({
        Bucket: bucket,
        Prefix: archivePrefix(outboxName),
        ...(since === undefined ? {} : { StartAfter: hourPrefix(outboxName, since) }),
        ContinuationToken,
      }),
    ),
  )
  for await (const { Contents = [] } of pages)
    for (const { Key = '', Size = 0, LastModified } of Contents) {
      const parsed = parseKey(outboxName, Key)
      if (parsed && until !== undefined && Date.parse(`${parsed.hour}:00:00Z`) >= Date.parse(until)) return
      // Another name is not guessed at: someone may have renamed the object to keep it out of replays.
      if (parsed?.hasArchiveName)
        yield { key: Key, hour: parsed.hour, bytes: Size, writtenAt: LastModified?.toISOString() ?? '' }
      else if (Size > 0) onUnread?.(Key)
    }
}

/**
 * When the object's events were archived. An erasure rewrites an object, which changes `writtenAt` but not the time in
 * its name. ISO 8601, UTC.
 */
export function archivedAt({ key, writtenAt }: ArchiveObject): string {
  const named = eventTime(key.slice(key.lastIndexOf('/') + 1))
  return named !== undefined && named < Date.parse(writtenAt) ? new Date(named).toISOString() : writtenAt
}

/** The S3 metadata of an object that an erasure has rewritten. */
export const ERASURE_METADATA = {
  /** How many lines all erasures have removed. */
  lines: 'erased-lines',
  /** The SHA-256 of the object before its first erasure. */
  origin: 'erased-from',
} as const

export interface Download {
  readonly bytes: Uint8Array
  readonly etag?: string
  readonly metadata: Readonly<Record<string, string>>
}

export function erasedLines({ metadata }: Download): number {
  return Number(metadata[ERASURE_METADATA.lines]) || 0
}

/** The SDK does not retry a download that fails partway through the body. */
const TRIES = 3

/**
 * Downloads the compressed object, which is a few megabytes. It is not streamed, because S3 would close a connection
 * that is read as slowly as events are sent.
 * https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetObject.html
 *
 * @throws the SDK's error
 */
export async function download(client: S3Client, object: GetObjectCommandInput): Promise<Download> {
  for (let tries = 1; ; tries += 1) {
    const { Body, ETag: etag, Metadata: metadata = {} } = await client.send(new GetObjectCommand(object))
    try {
      return { bytes: (await Body?.transformToByteArray()) ?? new Uint8Array(), etag, metadata }
    } catch (error) {
      if (tries === TRIES) throw error
    }
  }
}

/** @throws the SDK's error */
export async function readObject(client: S3Client, bucket: string, key: string): Promise<Uint8Array> {
  return (await download(client, { Bucket: bucket, Key: key })).bytes
}

const NEWLINE = 0x0a
const OPENING_BRACE = 0x7b

/** The sweeper writes each line from a row of at most 400 KB, which escaping can make six times as long. */
const MAX_LINE_MB = 64

/** A line is too long to be an event, and reading it could use up the memory. */
export class LongLineError extends Error {
  override readonly name: string = 'LongLineError'
}

/**
 * Decompresses gzip data on demand, and yields its lines as bytes without line endings. Node's `readline` would also
 * split at U+2028, which JSON may contain.
 *
 * @throws zlib's error if the data is damaged, or LongLineError, after yielding the lines before that
 */
export async function* unpackedLines(packed: Uint8Array): AsyncGenerator<Buffer, void, undefined> {
  const gunzip = createGunzip()
  gunzip.end(packed)
  let begun: Buffer[] = []
  let length = 0
  const append = (part: Buffer): void => {
    length += part.length
    if (length > MAX_LINE_MB * 1_000_000)
      throw new LongLineError(`a line is over the limit of ${MAX_LINE_MB} MB`)
    begun.push(part)
  }
  for await (const chunk of gunzip) {
    if (!Buffer.isBuffer(chunk)) throw new TypeError('Expected the gzip stream to return bytes')
    let start = 0
    for (let end = chunk.indexOf(NEWLINE); end >= 0; end = chunk.indexOf(NEWLINE, start)) {
      append(chunk.subarray(start, end))
      yield Buffer.concat(begun)
      begun = []
      length = 0
      start = end + 1
    }
    if (start < chunk.length) append(chunk.subarray(start))
  }
  if (begun.length > 0) yield Buffer.concat(begun)
}

/** zlib's error codes start with `Z_`, and mean that the data is corrupt. */
export function isDamage(error: unknown): boolean {
  return error instanceof Error && 'code' in error && String(error.code).startsWith('Z_')
}

const ISO_TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z$/

const TEXTS = ['eventId', 'eventType', 'source', 'aggregateType', 'aggregateId', 'detail'] as const
const TIMES = ['occurredAt', 'publishedAt'] as const

/** It drops a BOM at the start of a line, where an editor may have put one. */
const decoder = new TextDecoder('utf-8', { fatal: true })

/** Says what is wrong with a line, without quoting any of it. */
interface InvalidLine {
  readonly reason: string
}

/** Whether the line has only white space, which editors tend to add at the end of a file. */
export function isBlankLine(line: Buffer): boolean {
  return line[0] !== OPENING_BRACE && line.toString().trim() === ''
}

/** Parses a line of the archive. If the line is invalid, it returns the reason. */
export function readArchivedEvent(line: Uint8Array): ArchivedEvent | InvalidLine {
  const members = parseLine(line)
  if (!isPlainObject(members)) return { reason: 'it is not a JSON object in UTF-8' }
  if (isArchivedEvent(members)) return members
  const name = [...TEXTS, ...TIMES].find((candidate) => !isValidField(members, candidate))
  return {
    reason:
      name === undefined
        ? '`detail` is not the text of a JSON object'
        : `\`${name}\` is ${TIMES.some((time) => time === name) ? 'not an ISO 8601 time in UTC' : 'empty or not a string'}`,
  }
}

export function isInvalidLine(value: ArchivedEvent | InvalidLine): value is InvalidLine {
  return 'reason' in value
}

function isArchivedEvent(value: Readonly<Record<string, unknown>>): value is ArchivedEvent & typeof value {
  return [...TEXTS, ...TIMES].every((name) => isValidField(value, name)) && isDetail(value['detail'])
}

function isValidField(members: Readonly<Record<string, unknown>>, name: string): boolean {
  const value = members[name]
  if (typeof value !== 'string' || value === '') return false
  return !TIMES.some((time) => time === name) || (ISO_TIME.test(value) && !Number.isNaN(Date.parse(value)))
}

function isDetail(detail: unknown): boolean {
  return typeof detail === 'string' && isPlainObject(parseJson(detail))
}

/** Undefined if the line is not JSON in UTF-8. */
export function parseLine(line: Uint8Array): unknown {
  try {
    return parseJson(decoder.decode(line))
  } catch {
    return undefined
  }
}
