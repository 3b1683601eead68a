import { OutboxError } from '../../errors.js'
import type { Cause } from '../../event/context.js'
import type { OutboxEvent } from '../../event/event-types.js'
import { findingsOf } from '../../event/validated-event.js'

/**
 * Finds the consumed event that a new event inherits from. `create` keeps only the ID of its `cause`. The values come from
 * the message, because a handler can change its own objects, and the outbox would then sign a forged context.
 *
 * @param running the event of the running handler, or the events of the running batch handler
 * @throws OutboxError INVALID_EVENT if the `cause` is missing in a batch handler, or is not one of those events
 */
export function findCause(
  event: OutboxEvent,
  index: number,
  running: Cause | Cause[] | undefined,
): Cause | undefined {
  const { causeId } = findingsOf(event)
  if (causeId === null) return undefined
  if (causeId === undefined && !Array.isArray(running)) return running
  const cause = [running ?? []].flat().find(({ eventId }) => eventId === causeId)
  if (cause !== undefined) return cause
  const { eventId, eventType } = event
  const fix =
    running === undefined
      ? 'but no handler is running. Leave it out, or in a test, call the handler through `recordConsumer`'
      : `got ${causeId === undefined ? 'none' : 'another one'}. Pass that event to \`create\`, or \`cause: null\` to start a new flow`
  throw new OutboxError(
    'INVALID_EVENT',
    `Expected \`cause\` of event \`${eventType}\` to be an event that this run of the handler has received, ${fix}`,
    { path: `events[${index}].cause`, eventId, eventType },
  )
}
