// How errors name an action. A consumer's inbox puts its own actions first, but the user only counts the handler's.

import { sharedState } from '../util/shared-state.js'

export interface OfHandler {
  /** How many actions the inbox has added before the handler's. */
  readonly inboxActions: number
}

/**
 * The transactions that belong to a consumer's handler. They are kept beside the transactions, because the consumer's
 * `outbox` can come from another copy of this package.
 */
export function handlerTransactions<Known extends OfHandler = OfHandler>(): WeakMap<object, Known> {
  return sharedState('handler commits', () => new WeakMap())
}

/** @param handler is undefined if the transaction belongs to no handler */
export function nameAction(index: number, handler: OfHandler | undefined): string {
  if (handler === undefined) return `action ${index}`
  return index < handler.inboxActions
    ? "the inbox's action"
    : `the handler's action ${index - handler.inboxActions}`
}

/** Names two actions at the start of a sentence. */
export function nameTwoActions(first: number, second: number, handler: OfHandler | undefined): string {
  if (handler === undefined) return `Actions ${first} and ${second} of the transaction`
  const { inboxActions } = handler
  return first < inboxActions
    ? `The inbox's action and ${nameAction(second, handler)}`
    : `The handler's actions ${first - inboxActions} and ${second - inboxActions}`
}
