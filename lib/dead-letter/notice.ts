import { escapeNoncharacters } from '../event/detail.js'
import { ATTRIBUTE } from '../store/layout.js'
import type { RowIdentity, RowKey } from '../store/row.js'
import { parseJson } from '../util/json.js'

interface DeadRow {
  readonly key: RowKey
  readonly identity: RowIdentity
  readonly shard: string
  /** The row as it was read. */
  readonly raw: Readonly<Record<string, unknown>>
}

/** The contents of a dead-letter notice. The row stays in the table and is the source of truth. */
export interface Death {
  readonly row: DeadRow
  readonly diedAt: string
  readonly deaths: number
  readonly attempts: number
  readonly failedAt: string
  /** A short code that contains no event data. */
  readonly errorCode: string
  readonly reason: string
}

export interface Notice {
  readonly body: string
  /** The SQS message attributes, which help people find the message in the console's list. */
  readonly attributes: Readonly<Record<string, string>>
}

/** These two identify a message as a notice. */
export const NOTICE_KIND = 'outbox-dead-letter'
export const NOTICE_VERSION = 1

/** A body of this many bytes or more is written without indentation. */
const MAX_INDENTED_BYTES = 256 * 1024
/** If the body has more bytes than this, the detail is left out. SQS accepts 1 MiB, including the attributes. */
const MAX_BODY_BYTES = 1_000_000

const MAX_FIELD_CHARACTERS = 1_000
const READABLE_DEPTH = 100

/** Fields that a redrive needs unchanged. */
const KEPT: ReadonlySet<string> = new Set(['row', 'diedAt', 'event'])

/** Builds the message that reports a dead letter. Moving it to the redrive queue sends the event again. */
export function notice(death: Death, table: { readonly tableName: string }): Notice {
  const { row } = death
  const { identity } = row
  const content = {
    notice: NOTICE_KIND,
    version: NOTICE_VERSION,
    reason: death.reason,
    errorCode: death.errorCode,
    attempts: death.attempts,
    firstFailedAt: death.failedAt,
    diedAt: death.diedAt,
    deaths: death.deaths,
    row: { table: table.tableName, partitionKey: row.key.partition, sortKey: row.key.sort },
    event: {
      eventId: identity.eventId,
      source: row.raw[ATTRIBUTE.source],
      detailType: row.raw[ATTRIBUTE.type],
      time: row.raw[ATTRIBUTE.time],
      detail: readable(row.raw[ATTRIBUTE.detail]),
    },
  }
  return {
    body: body(content),
    attributes: {
      eventId: identity.eventId,
      eventType: String(row.raw[ATTRIBUTE.type] ?? ''),
      aggregateType: identity.aggregateType,
      aggregateId: identity.aggregateId,
      errorCode: death.errorCode,
      attempts: String(death.attempts),
    },
  }
}

function body(
  content: Readonly<Record<string, unknown>> & { readonly event: Readonly<Record<string, unknown>> },
): string {
  const compact = escapeNoncharacters(JSON.stringify(content))
  const bytes = Buffer.byteLength(compact)
  if (bytes > MAX_BODY_BYTES) return withoutDetail(content, bytes)
  if (bytes >= MAX_INDENTED_BYTES) return compact
  const pretty = escapeNoncharacters(JSON.stringify(content, undefined, 2))
  return Buffer.byteLength(pretty) < MAX_INDENTED_BYTES ? pretty : compact
}

function withoutDetail(
  content: Readonly<Record<string, unknown>> & { readonly event: Readonly<Record<string, unknown>> },
  bytes: number,
): string {
  const { detail: _, ...event } = content.event
  const detailOmitted = `The detail is left out: the message would have ${bytes} bytes. Read \`${ATTRIBUTE.detail}\` of the row.`
  return escapeNoncharacters(
    JSON.stringify({ ...shortened(content), event: { ...shortened(event), detailOmitted } }, undefined, 2),
  )
}

/** Truncates attributes that were edited into something huge. Keys are already limited by DynamoDB. */
function shortened(members: Readonly<Record<string, unknown>>): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(members).map(([name, value]) => {
      if (KEPT.has(name)) return [name, value]
      const text = typeof value === 'string' ? value : JSON.stringify(value)
      return text === undefined || text.length <= MAX_FIELD_CHARACTERS
        ? [name, value]
        : [name, text.slice(0, MAX_FIELD_CHARACTERS)]
    }),
  )
}

/** Parses the detail if it is readable JSON, and otherwise leaves it as text. */
function readable(detail: unknown): unknown {
  // Leave deeply nested JSON as text, because indenting it would multiply its size.
  if (typeof detail !== 'string' || jsonDepth(detail) > READABLE_DEPTH) return detail
  const value = parseJson(detail)
  return value === undefined ? detail : value
}

/** How deep brackets are nested in a JSON text, without parsing it; brackets in strings do not count. */
export function jsonDepth(text: string): number {
  let depth = 0
  let deepest = 0
  let inString = false
  for (let index = 0; index < text.length; index += 1) {
    const character = text[index]
    if (inString) {
      if (character === '\\') index += 1
      else if (character === '"') inString = false
    } else if (character === '"') inString = true
    else if (character === '[' || character === '{') {
      depth += 1
      deepest = Math.max(deepest, depth)
    } else if (character === ']' || character === '}') depth -= 1
  }
  return deepest
}
