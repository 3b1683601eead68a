import type { PutEventsResultEntry } from '@aws-sdk/client-eventbridge'
import type { PutEventsResultEntry as CustomBusResultEntry } from '@aws-sdk/client-eventbridgev2'
import { isThrottlingError, isTransientError } from '@smithy/core/retry'
import type { EntryResult, SendError, SendResult } from './event-destination.js'

/**
 * EventBridge has no error code for an oversized call, so this matches its message:
 * "Total size of the entries in the request is over the limit."
 */
const SIZE_REFUSAL = /\b(?:size|too large|entity too large)\b/i

/** What a classic bus and a v2 bus call an invalid request, including an oversized one. */
const INVALID_REQUEST: ReadonlySet<string> = new Set(['ValidationException', 'InvalidInputException'])

/**
 * Classifies the error of a call that failed as a whole. A client error may concern one entry or all of them, such as a
 * missing permission. Server errors, timeouts and unreadable responses say nothing about the entries.
 * https://docs.aws.amazon.com/eventbridge/latest/APIReference/CommonErrors.html
 */
export function classifyCallError(thrown: unknown): Exclude<SendResult, { kind: 'answered' }> {
  const error = sendError(thrown)
  const status = (thrown as { $metadata?: { httpStatusCode?: number } } | null)?.$metadata?.httpStatusCode
  if (status === 413) return { kind: 'too-large', error }
  if (isSdkError(thrown) && isThrottlingError(thrown)) return { kind: 'throttled', error }
  if (!isClientError(thrown, status)) return { kind: 'unavailable', error }
  if (INVALID_REQUEST.has(error.code) && SIZE_REFUSAL.test(error.message)) return { kind: 'too-large', error }
  return { kind: isDenial(error.code) ? 'denied' : 'refused', error }
}

export function sendError(thrown: unknown): SendError {
  return thrown instanceof Error
    ? { code: thrown.name, message: withoutQuotedValue(thrown.message) }
    : { code: 'UnknownError', message: 'A value that is not an Error was thrown' }
}

/**
 * Whether the service read the request and rejected it. A success status with a truncated or garbled body counts as a
 * lost response instead.
 */
function isClientError(thrown: unknown, status: number | undefined): boolean {
  if (!isSdkError(thrown) || status === undefined || status < 400 || status >= 500) return false
  return status !== 408 && !isTransientError(thrown)
}

function isSdkError(thrown: unknown): thrown is Parameters<typeof isThrottlingError>[0] {
  return thrown instanceof Error && '$metadata' in thrown
}

/**
 * Codes for a missing permission or a misconfigured bus. A policy may allow only some sources and detail types. The
 * caller's policy then fails single entries, and a Deny in the bus's policy fails the whole call.
 * https://docs.aws.amazon.com/eventbridge/latest/APIReference/API_PutEventsResultEntry.html
 */
const DENIALS: ReadonlySet<string> = new Set([
  'AccessDenied',
  'AccessDeniedException',
  'InvalidAccountIdException',
  'NotAuthorizedForDetailTypeException',
  'NotAuthorizedForSourceException',
])

/** A denied event never becomes a dead letter, however long the denial lasts. */
export function isDenial(code: string): boolean {
  return DENIALS.has(code)
}

const START = "Value '"
const END = "' at '"

/**
 * Removes the quoted value from a service's error message, but keeps its location. The value is event data, and the
 * message goes into rows, notices and logs.
 */
export function withoutQuotedValue(message: string): string {
  const start = message.indexOf(START)
  if (start < 0) return message
  const end = message.lastIndexOf(END)
  return `${message.slice(0, start)}A value${end > start ? message.slice(end + 1) : ''}`
}

/** The result for an entry that is missing from the response. The event may or may not have been accepted. */
const NO_ANSWER: EntryResult = {
  kind: 'internal',
  error: { code: 'NoAnswer', message: 'The response has no entry for this event' },
}

/** The codes with which either bus refuses an entry for what it contains. */
const REFUSALS: ReadonlySet<string> = new Set([
  'InvalidArgument',
  'RedactionFailure',
  'ValidationError',
  'VALIDATION_ERROR',
])

/** An unknown code may be temporary, so it is retried for a few seconds. If it lasts, it counts like any refusal. */
function refusal(error: SendError): EntryResult {
  return REFUSALS.has(error.code) ? { kind: 'refused', error } : { kind: 'refused', error, isUnknown: true }
}

/**
 * Classifies one entry of a PutEvents response.
 * https://docs.aws.amazon.com/eventbridge/latest/APIReference/API_PutEventsResultEntry.html
 */
export function classifyEntry(entry: PutEventsResultEntry | undefined): EntryResult {
  if (entry === undefined) return NO_ANSWER
  const { ErrorCode: code, ErrorMessage } = entry
  if (code === undefined || code === '') return { kind: 'accepted' }
  const error = { code, message: withoutQuotedValue(ErrorMessage ?? '') }
  if (code === 'MalformedDetail') return { kind: 'malformed', error }
  if (code === 'ThrottlingException') return { kind: 'throttled', error }
  if (code === 'InternalFailure') return { kind: 'internal', error }
  return isDenial(code) ? { kind: 'denied', error } : refusal(error)
}

/** Like `classifyEntry`, for a v2 bus. AWS does not list all its error codes, so this matches keywords. */
export function classifyCustomBusEntry(entry: CustomBusResultEntry | undefined): EntryResult {
  if (!entry?.ErrorCode) return entry?.SuccessCode || entry?.EventId ? { kind: 'accepted' } : NO_ANSWER
  const error = { code: entry.ErrorCode, message: withoutQuotedValue(entry.ErrorMessage ?? '') }
  if (error.code === 'MalformedDetail') return { kind: 'malformed', error }
  // Exceeding the account's limit fails the whole call, so a throttled entry must have hit its group's limit.
  if (/throttl/i.test(error.code) || /rate.?exceeded/i.test(`${error.code} ${error.message}`))
    return { kind: 'aggregate-throttled', error }
  if (/internal|unavailable|timeout/i.test(error.code)) return { kind: 'internal', error }
  return /denied|authori[sz]|kms/i.test(error.code) ? { kind: 'denied', error } : refusal(error)
}
