import { isOutboxError, type OutboxError } from '../../lib/errors.js'

/** Returns the `OutboxError` that `act` throws. Any other error is rethrown. */
export function thrownBy(act: () => unknown): OutboxError {
  try {
    act()
  } catch (error) {
    if (isOutboxError(error)) return error
    throw error
  }
  throw new Error('Expected an OutboxError, but nothing was thrown')
}
