// Follows a function's handlers and transactions, which the outbox publishes in lib/telemetry/channels.ts.

import { AsyncLocalStorage } from 'node:async_hooks'
import { type Channel, channel, subscribe } from 'node:diagnostics_channel'

/** The outbox's messages. The local cloud does not import the outbox, so a test compares the two types. */
export interface RunMessages {
  readonly handler: { readonly signal: AbortSignal; readonly isLastTry: boolean }
  readonly transaction: {
    readonly userActions: () => readonly UserAction[]
    readonly hasRead: () => boolean
    readonly userWrites: () => readonly UserAction[]
    readonly hasEvents: () => boolean
  }
}

/** A write or a check of a transaction. Only a put has an `Item`. */
export interface UserAction {
  readonly TableName: string | undefined
  readonly Item?: Readonly<Record<string, unknown>> | undefined
  readonly Key?: Readonly<Record<string, unknown>> | undefined
  readonly ConditionExpression?: string | undefined
}

interface EndMessage {
  /** The same object as at the start. */
  readonly run: object
  readonly hasFailed: boolean
}

/** One run of a handler or of a transaction's function, with the calls that a check has noted for it. */
export interface Run<Kind extends keyof RunMessages, Call> {
  readonly message: RunMessages[Kind]
  readonly calls: Call[]
  state: 'running' | 'returned' | 'failed'
}

/** Node holds a channel weakly, and would forget its store with it. */
const startChannels: Channel[] = []

/** Returns a function that finds the run which has started its caller. That run may have ended since. */
export function followRuns<Kind extends keyof RunMessages, Call>(
  kind: Kind,
  onReturn: (run: Run<Kind, Call>) => void,
): () => Run<Kind, Call> | undefined {
  const current = new AsyncLocalStorage<Run<Kind, Call>>()
  const runs = new WeakMap<object, Run<Kind, Call>>()
  const start = channel(`serverless-outbox.${kind}.start`)
  startChannels.push(start)
  start.bindStore(current, (message) => {
    const run: Run<Kind, Call> = { message: message as RunMessages[Kind], calls: [], state: 'running' }
    runs.set(run.message, run)
    return run
  })
  subscribe(`serverless-outbox.${kind}.end`, (message) => {
    const end = message as EndMessage
    const run = runs.get(end.run)
    if (run === undefined) return
    run.state = end.hasFailed ? 'failed' : 'returned'
    if (!end.hasFailed) onReturn(run)
  })
  return () => current.getStore()
}
