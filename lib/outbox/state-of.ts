// Finds a transaction's state. A consumer without an inbox loads this file too, so it imports nothing of DynamoDB.

import { invalidOption } from '../errors.js'
import { sharedState } from '../util/shared-state.js'
import type { TransactionState } from './transaction-state.js'

/** An outbox can come from another copy of this package than the consumer or the unit of work that uses it. */
export function transactionStates(): WeakMap<object, TransactionState> {
  return sharedState('transaction states of 0.18', () => new WeakMap())
}

/** @throws OutboxError INVALID_CONFIGURATION if a copy of another release has made the transaction */
export function stateOf(transaction: object): TransactionState {
  const state = transactionStates().get(transaction)
  if (state === undefined)
    throw invalidOption('outbox', 'come from the same release of this package as the code that uses it')
  return state
}
