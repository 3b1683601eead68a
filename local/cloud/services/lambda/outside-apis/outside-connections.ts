import type { OutsideCall } from '../runtime/runtime-message.js'
import { OutsideConnection, type OutsideConnectionOptions } from './outside-connection.js'

/** One execution environment's open connections to other machines. */
export class OutsideConnections {
  readonly #options: OutsideConnectionOptions
  readonly #open = new Map<number, OutsideConnection>()

  constructor(options: OutsideConnectionOptions) {
    this.#options = options
  }

  receive(call: OutsideCall): void {
    // The worker's next report that it is idle does not cover the answer, so force the idle check to run again.
    this.#options.activity.begin('a call to an outside API')()
    if (call.kind === 'outside-open') {
      const connection = new OutsideConnection(call, this.#options)
      this.#open.set(
        call.id,
        connection.once('close', () => this.#open.delete(call.id)),
      )
    } else if (call.kind === 'outside-data') this.#open.get(call.id)?.push(call.bytes)
    else {
      const connection = this.#open.get(call.id)
      connection?.stopWaiting()
      connection?.destroy()
    }
  }

  /** Call this when an invocation ends. A consumer that runs out of time returns, and leaves its connection open. */
  stopWaiting(): void {
    for (const connection of this.#open.values()) connection.stopWaiting()
  }

  /** Closes all connections without a warning, because a slow fake is not why the worker has ended. */
  close(): void {
    for (const connection of this.#open.values()) connection.destroy()
  }
}
