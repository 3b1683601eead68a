// DynamoDB cancels a transaction if another one is using one of its items. Turns keep a batch from doing that to itself.
// They only save time: the conditions keep the data right. The reasons are in docs/decisions/0011-consumers.md.

import { identityOf, type KeysOfTables } from '../../outbox/preflight.js'
import type { TransactItem } from '../../outbox/transaction.js'

/**
 * How many milliseconds an invocation waits in all for turns that fail or hang. A turn gets half of what is left. At
 * first, that covers a commit's retries, but not a call that hangs.
 */
const PATIENCE = 2_000
/** Turns also get shorter as the invocation's time runs out, so that the last commit in line is still sent. */
const SHARE_OF_TIME_LEFT = 1 / 4
/** How long others wait for a handler that runs again, in milliseconds. That is enough for a few reads. */
const MAX_RERUN = 250
/** One slow run may be bad luck. But if all are slow, waiting for each would add up. */
const MAX_SLOW_RERUNS = 3

/** A commit's place in the lines of all its items. */
interface Place {
  readonly items: readonly string[]
  readonly leave: (hasCommitted?: boolean) => void
}

/** The lines in which the commits of one invocation wait, one for each item. */
export class Lines {
  slowReruns = 0
  #patience = PATIENCE
  readonly #timeLeft: () => number
  /** For each item, resolves when the last commit in its line has left. */
  readonly #last = new Map<string, Promise<void>>()

  /** @param timeLeft returns milliseconds */
  constructor(timeLeft: () => number) {
    this.#timeLeft = timeLeft
  }

  /**
   * Resolves when it is this commit's turn. A commit joins all its lines at once, so it only waits for earlier
   * commits, and there is no deadlock.
   *
   * @throws the signal's reason if it had to wait, and the message was given back meanwhile
   */
  async join(items: readonly string[], signal: AbortSignal, onLeft: () => void): Promise<Place> {
    const ahead = items.flatMap((item) => this.#last.get(item) ?? [])
    let release: () => void
    const left = new Promise<void>((resolve) => {
      release = resolve
    })
    const leaveLines = (): void => {
      for (const item of items) if (this.#last.get(item) === left) this.#last.delete(item)
      onLeft()
      release()
    }
    for (const item of items) this.#last.set(item, left)
    if (ahead.length > 0) {
      await Promise.all(ahead)
      if (signal.aborted) {
        leaveLines()
        throw signal.reason
      }
    }
    const start = performance.now()
    const leave = (hasCommitted = false): void => {
      clearTimeout(timer)
      const isAwaited = items.some((item) => this.#last.get(item) !== left)
      if (isAwaited && !hasCommitted) this.#patience -= performance.now() - start
      leaveLines()
    }
    const limit = Math.min(this.#patience / 2, this.#timeLeft() * SHARE_OF_TIME_LEFT)
    const timer = setTimeout(leave, Math.max(0, limit))
    return { items, leave }
  }
}

/** One event's turn. It begins when the handler has returned, and lasts through the retries of its commit. */
export class Turn {
  readonly #lines: Lines
  readonly #signal: AbortSignal
  #place: Place | undefined
  #hasSent = false
  #rerunTimer: NodeJS.Timeout | undefined

  constructor(lines: Lines, signal: AbortSignal) {
    this.#lines = lines
    this.#signal = signal
  }

  /** Call it each time before the actions are sent. @throws as `Lines.join` does */
  async take(actions: readonly TransactItem[], keys: KeysOfTables): Promise<void> {
    clearTimeout(this.#rerunTimer)
    // A Put does not say which attributes are its key. If nothing else does, it is sent at once, because most Puts have
    // an item of their own. Those that must be sent again share one line for their table.
    const items = actions.flatMap(
      (action) => identityOf(action, keys) ?? (this.#hasSent ? action.Put?.TableName : undefined) ?? [],
    )
    this.#hasSent = true
    if (items.every((item) => this.#place?.items.includes(item))) return
    this.end()
    this.#place = await this.#lines.join(items, this.#signal, () => {
      this.#place = undefined
    })
  }

  /** Keeps the turn while the handler runs again. Otherwise the next commit would change what it has just read. */
  keepForRerun(): void {
    if (this.#lines.slowReruns >= MAX_SLOW_RERUNS) this.end()
    if (this.#place === undefined) return
    this.#rerunTimer = setTimeout(() => {
      this.#lines.slowReruns += 1
      this.end()
    }, MAX_RERUN)
  }

  end(hasCommitted = false): void {
    clearTimeout(this.#rerunTimer)
    this.#place?.leave(hasCommitted)
  }
}
