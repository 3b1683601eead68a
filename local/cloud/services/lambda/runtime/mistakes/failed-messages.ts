// Follows the messages that a function's consumer wants to get again, which it publishes in lib/telemetry/channels.ts.

import { subscribe } from 'node:diagnostics_channel'

interface QueueEvent {
  readonly Records?: readonly { readonly messageId?: string }[]
}

interface BatchResponse {
  readonly batchItemFailures?: readonly { readonly itemIdentifier?: string }[]
}

/** Says whether a response makes Lambda delete a message that has failed. Both arguments are JSON. */
type DropsFailures = (event: string, response: string) => boolean

/** Call `reset` at the start of each invocation. */
export function followFailedMessages(): { readonly reset: () => void; readonly areDropped: DropsFailures } {
  const failed = new Set<string | undefined>()
  subscribe('serverless-outbox.messages.failed', (messageIds) => {
    for (const id of messageIds as readonly string[]) failed.add(id)
  })
  const areDropped: DropsFailures = (event, response) => {
    if (failed.size === 0) return false
    const { Records }: QueueEvent = JSON.parse(event) ?? {}
    const { batchItemFailures }: BatchResponse = JSON.parse(response) ?? {}
    const listed = Array.isArray(batchItemFailures)
      ? batchItemFailures.map((item) => item?.itemIdentifier)
      : []
    // A function may also give its consumer messages that it has received itself, which Lambda does not delete.
    return (
      Array.isArray(Records) &&
      Records.some((record) => failed.has(record?.messageId) && !listed.includes(record.messageId))
    )
  }
  return { reset: () => failed.clear(), areDropped }
}
