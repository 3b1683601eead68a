import type { MiddlewareObj } from '@middy/core'

/** An AWS client. A DocumentClient's `destroy` does nothing, so use the client that it wraps. */
export interface Closable {
  /** Closes the client's connections. Its next call opens a new one. */
  readonly destroy: () => void
}

/**
 * Closes the clients' connections whether the invocation succeeds or fails. An idle connection can die while the function
 * is frozen, and the next call on it would fail. https://docs.aws.amazon.com/lambda/latest/dg/best-practices.html
 *
 * A `finally` on the handler's work would not be safe. Middy ends an invocation just before its timeout, and the work
 * then finishes during the next invocation, whose calls it would cut off.
 */
export function closeConnections(clients: readonly Closable[]): MiddlewareObj {
  const close = (): void => {
    for (const client of clients) client.destroy()
  }
  return { after: close, onError: close }
}
