// Names and IDs on EventBridge's custom event bus (API `eventbridgev2`). This file loads no AWS client.
import { createHash } from 'node:crypto'

/** A classic bus has `event-bus/NAME` in its ARN, and a v2 bus has `event-busv2/NAME/ID`. */
export function isCustomBusArn(eventBusArn: string): boolean {
  return eventBusArn.includes(':event-busv2/')
}

/** Matches the IDs that both EventBridge and SQS accept: 1 to 128 printable ASCII characters without a space. */
const SAFE_ID = /^[!-~]{1,128}$/
const HASHED = 'sha256:'

/**
 * Makes any text a valid group ID or deduplication ID, by hashing it if necessary. An ID that is too long fails the whole
 * PutEvents call. An ID that SQS rejects loses the event without a trace, because a FIFO dead-letter queue rejects it too.
 */
export function safeId(text: string): string {
  if (SAFE_ID.test(text) && !text.startsWith(HASHED)) return text
  return HASHED + createHash('sha256').update(text).digest('base64url')
}
