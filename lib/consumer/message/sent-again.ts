// A command marks each message that it sends to a consumer's queue, with one of the two attributes below. A dead letter
// keeps neither of them, so an operator's consent ends with the message that it was given for.

import type { QueueRecord } from './queue-record.js'

const SENT_AGAIN = 'outboxSentAgain'
/** When an operator passed `--include-old`: ISO 8601, UTC. */
const INCLUDED_AT = 'outboxIncludedAt'

/** @param includedAt milliseconds since the epoch, if the operator has passed `--include-old` */
export function sentAgainMark(includedAt: number | undefined): Record<string, string> {
  return includedAt === undefined
    ? { [SENT_AGAIN]: 'true' }
    : { [INCLUDED_AT]: new Date(includedAt).toISOString() }
}

export function isSentAgainMark(attributeName: string): boolean {
  return attributeName === SENT_AGAIN || attributeName === INCLUDED_AT
}

/** Whether a command has sent the message, or the SQS console has moved it back with its dead letter's attributes. */
export function isSentAgain({ messageAttributes }: QueueRecord): boolean {
  return Object.keys(messageAttributes ?? {}).some((name) => isSentAgainMark(name) || name === 'reason')
}

/** When an operator sent the message with `--include-old`, in milliseconds since the epoch. */
export function includedAtOf({ messageAttributes }: QueueRecord): number | undefined {
  return Date.parse(messageAttributes?.[INCLUDED_AT]?.stringValue ?? '') || undefined
}
