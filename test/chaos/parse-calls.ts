import type { CommittedEvent } from './outbox/checks.js'

// Finds events in the raw requests and responses of AWS calls. The attribute names follow the documented table layout.

type Json = Readonly<Record<string, unknown>>
type AttributeValues = Readonly<Record<string, { readonly S?: string } | undefined>>

const PREFIX = 'OUTBOX#'

/** The events in a TransactWriteItems request, each with its ID. */
export function committedEvents({ TransactItems: items }: Json): (readonly [string, CommittedEvent])[] {
  return asList(items).flatMap(({ Put }) => {
    const { pk, sk, obDetail, obSeq } = ((Put as Json | undefined)?.['Item'] ?? {}) as AttributeValues
    const aggregate = pk?.S
    const eventId = sk?.S
    if (aggregate?.startsWith(PREFIX) !== true || eventId === undefined) return []
    return [[eventId, { aggregate, detail: obDetail?.S ?? '', sequence: obSeq?.S }] as const]
  })
}

/** The IDs of the events that a PutEvents response reports as accepted. Heartbeats have no ID, and are left out. */
export function sentEvents({ Entries: entries }: Json, response: Uint8Array): string[] {
  const results = asList(parseObject(response)['Entries'])
  return asList(entries).flatMap(({ Detail: detail }, index) => {
    const result = results[index]
    const eventId = result === undefined || 'ErrorCode' in result ? undefined : eventIdOf(String(detail))
    return eventId === undefined ? [] : [eventId]
  })
}

/** Reads the ID from an event's `detail`, or from the whole EventBridge envelope. */
export function eventIdOf(text: string): string | undefined {
  const { detail, metadata } = parseObject(text)
  const { eventId } = ((detail as Json | undefined)?.['metadata'] ?? metadata ?? {}) as Json
  return typeof eventId === 'string' ? eventId : undefined
}

/**
 * The events that a BatchExecuteStatement tries to mark as published. If you pass the response, it returns only those
 * that DynamoDB marked, or whose condition failed, which is taken to mean that they are already published.
 */
export function markedEvents({ Statements: statements }: Json, response?: Uint8Array): string[] {
  const results = response === undefined ? undefined : asList(parseObject(response)['Responses'])
  return asList(statements).flatMap(({ Statement: text, Parameters: parameters }, index) => {
    const [status, ...others] = asList(parameters)
    if (!/ SET "obStatus"=\?/.test(String(text)) || status?.['S'] !== 'PUBLISHED') return []
    const code = (results?.[index]?.['Error'] as Json | undefined)?.['Code']
    if (results !== undefined && code !== undefined && code !== 'ConditionalCheckFailed') return []
    // The key parameters are the partition key, followed by the event ID.
    const partition = others.findIndex(({ S }) => String(S).startsWith(PREFIX))
    const eventId = others[partition + 1]?.['S']
    return partition < 0 || typeof eventId !== 'string' ? [] : [eventId]
  })
}

/** The event that a message of the dead-letter queue is about. */
export function eventIdOfNotice(body: string): string | undefined {
  const { notice, event } = parseObject(Buffer.from(body))
  const eventId = (event as Json | undefined)?.['eventId']
  return notice === 'outbox-dead-letter' && typeof eventId === 'string' ? eventId : undefined
}

function parseObject(text: Uint8Array | string): Json {
  try {
    const value: unknown = JSON.parse(typeof text === 'string' ? text : Buffer.from(text).toString('utf8'))
    return typeof value === 'object' && value !== null ? (value as Json) : {}
  } catch {
    return {}
  }
}

function asList(value: unknown): readonly Json[] {
  return Array.isArray(value) ? (value as readonly Json[]) : []
}
