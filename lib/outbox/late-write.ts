// A call on `tx` after its function has returned. The usual cause is `forEach(async …)` or a missing `await`.

import { OutboxError } from '../errors.js'
import type { OutboxEvent } from '../event/define-event.js'
import { sharedState } from '../util/shared-state.js'

type NamedEvent = Pick<OutboxEvent, 'eventId' | 'eventType' | 'aggregateType' | 'aggregateId'>

interface HandlerWatch {
  readonly event: NamedEvent
  /** Called for the transaction's first late call only. */
  onLate: ((error: OutboxError) => void) | undefined
}

/** The consumer's `outbox` can come from another copy of this package. */
function watches(): WeakMap<object, HandlerWatch> {
  return sharedState('late write watches', () => new WeakMap())
}

/** Says which event a handler's transaction belongs to, and who must hear of a write that it misses. */
export function watchLateWrites(transaction: object, watch: HandlerWatch): void {
  watches().set(transaction, watch)
}

interface EndedTransaction {
  readonly actions: readonly unknown[]
  readonly events: readonly NamedEvent[]
}

interface LateCall {
  readonly method: string
  /** The first event of a late `publish`. */
  readonly published: NamedEvent | undefined
  /** False if the function has thrown. Then nothing commits, and its caller knows. */
  readonly hasReturned: boolean
}

const ENDED =
  'The transaction has ended: await everything that writes or publishes before the function given to `transact` returns'
const FIX =
  'Await everything that writes or publishes. Instead of `forEach(async …)`, use `for … of` or `await Promise.all(…)`'

/** Returns the error to throw. */
export function reportLateWrite(
  transaction: EndedTransaction,
  { method, published, hasReturned }: LateCall,
): OutboxError {
  const watch = watches().get(transaction)
  const event = watch?.event ?? published ?? transaction.events[0]
  const details = event && { eventId: event.eventId, eventType: event.eventType }
  const isEmpty = transaction.actions.length + transaction.events.length === 0
  if (!hasReturned || isEmpty) return new OutboxError('NO_TRANSACTION', ENDED, details)

  const what = `\`tx.${method}\` was called after the ${watch === undefined ? 'callback of `transact`' : 'handler'} had returned`
  const forEvent =
    event === undefined
      ? ''
      : `, for event \`${event.eventId}\` (\`${event.eventType}\` of ${event.aggregateType}/${event.aggregateId})`
  const result = watch === undefined ? '' : ', and the event then counts as handled'
  const error = new OutboxError(
    'NO_TRANSACTION',
    `The transaction has ended: ${what}${forEvent}. The commit went ahead without this write${result}. ${FIX}`,
    details,
  )
  if (watch?.onLate !== undefined) {
    watch.onLate(error)
    watch.onLate = undefined
  }
  return error
}
