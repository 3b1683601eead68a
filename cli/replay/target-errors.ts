// Classifies the error codes of a replay's targets. A replay sees more codes than the relay does, because it also gets
// errors from SQS, from KMS, and about the user's credentials.
import { isDenial } from '../../lib/destination/event-bridge-errors.js'
import type { EntryResult, SendError, SendResult } from '../../lib/destination/event-destination.js'

/** `RequestThrottled` comes from SQS, and `KmsThrottled` from the queue's KMS key. */
const THROTTLING = /throttl|rate.?exceeded|TooManyRequests|RequestLimitExceeded/i

const SERVER_ERROR = /internal|Unavailable|Timeout|NoAnswer/i

/**
 * The target or its key is gone or disabled, or the caller is unknown. Key errors begin with `Kms`, or with `KMS.` in
 * the older protocol. https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_SendMessageBatch.html
 */
const BROKEN_TARGET =
  /^kms|NotFound|QueueDoesNotExist|NonExistentQueue|QueueDeletedRecently|InvalidAddress|InvalidSecurity|UnsupportedOperation|Expired|Signature|UnrecognizedClient|InvalidClientTokenId|Credential/i

/** Whether waiting may fix the error. */
export function isTemporary({ code }: SendError): boolean {
  return THROTTLING.test(code) || SERVER_ERROR.test(code)
}

export function isThrottling({ code }: SendError): boolean {
  return THROTTLING.test(code)
}

/** A policy refused the request, and the target itself works. */
export function isPolicyDenial({ code }: SendError): boolean {
  return !BROKEN_TARGET.test(code) && (isDenial(code) || /denied|authori[sz]/i.test(code))
}

function needsRepair(error: SendError): boolean {
  return BROKEN_TARGET.test(error.code) || isPolicyDenial(error)
}

/**
 * Reclassifies failures that seem to be caused by the event but are not. They are either temporary, or a person must
 * fix them.
 */
export function classifyResult(result: SendResult): SendResult {
  if (result.kind === 'answered') return { kind: 'answered', entries: result.entries.map(classifyEntry) }
  const { kind, error } = result
  if (kind === 'unavailable' || kind === 'throttled' || isTemporary(error))
    return { kind: 'unavailable', error }
  return needsRepair(error) ? { kind: 'denied', error } : result
}

function classifyEntry(entry: EntryResult): EntryResult {
  if (entry.kind === 'accepted' || entry.kind === 'aggregate-throttled') return entry
  const { error } = entry
  // An internal error gets its own three minutes, even if other events of its call have used up theirs.
  if (isTemporary(error)) return { kind: 'internal', error }
  return needsRepair(error) ? { kind: 'denied', error } : entry
}
