// DynamoDB cancels a transaction if another one is using one of its items. Turns keep a batch from doing that to itself.
// They only save time: the conditions keep the data right. The reasons are in docs/decisions/0011-consumers.md.

import { identityOf, type KeysOfTables } from '../../outbox/preflight.js'
import type { TransactItem } from '../../outbox/transaction.js'

/**
 * How many milliseconds an invocation waits in all for turns that fail or hang. A turn gets half of what is left. At
 * first, that covers a commit's retries, but not a call that hangs.
 */
const WAIT_BUDGET_MS = 2_000
/** Turns also get shorter as the invocation's time runs out, so that the last commit in line is still sent. */
const SHARE_OF_TIME_LEFT = 1 / 4
/** How long others wait for a handler that runs again, in milliseconds. That is enough for a few reads. */
const MAX_RERUN_MS = 250
/** One slow run may be bad luck. But if all are slow, waiting for each would add up. */
const MAX_SLOW_RERUNS = 3

/** A commit's place in the lines of all its items. */
interface HeldLock {
  readonly items: readonly string[]
  readonly release: (hasCommitted?: boolean) => void
}

/** The lines in which the commits of one invocation wait, one for each item. */
export class ItemLocks {
  slowReruns = 0
  #waitBudgetMs = WAIT_BUDGET_MS
  readonly #timeLeft: () => number
  /** For each item, resolves when the last commit in its line has left. */
  readonly #queueTails = new Map<string, Promise<void>>()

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
  async acquire(items: readonly string[], signal: AbortSignal, onReleased: () => void): Promise<HeldLock> {
    const predecessors = items.flatMap((item) => this.#queueTails.get(item) ?? [])
    let resolveReleased: () => void
    const released = new Promise<void>((resolve) => {
      resolveReleased = resolve
    })
    const dequeue = (): void => {
      for (const item of items) if (this.#queueTails.get(item) === released) this.#queueTails.delete(item)
      onReleased()
      resolveReleased()
    }
    for (const item of items) this.#queueTails.set(item, released)
    if (predecessors.length > 0) {
      await Promise.all(predecessors)
      if (signal.aborted) {
        dequeue()
        throw signal.reason
      }
    }
    const start = performance.now()
    const release = (hasCommitted = false): void => {
      clearTimeout(timer)
      const hasWaiters = items.some((item) => this.#queueTails.get(item) !== released)
      if (hasWaiters && !hasCommitted) this.#waitBudgetMs -= performance.now() - start
      dequeue()
    }
    const leaseMs = Math.min(this.#waitBudgetMs / 2, this.#timeLeft() * SHARE_OF_TIME_LEFT)
    const timer = setTimeout(release, Math.max(0, leaseMs))
    return { items, release }
  }
}

/** One event's turn. It begins when the handler has returned, and lasts through the retries of its commit. */
export class CommitLock {
  readonly #itemLocks: ItemLocks
  readonly #signal: AbortSignal
  #held: HeldLock | undefined
  #hasSent = false
  #rerunTimer: NodeJS.Timeout | undefined

  constructor(itemLocks: ItemLocks, signal: AbortSignal) {
    this.#itemLocks = itemLocks
    this.#signal = signal
  }

  /** Call it each time before the actions are sent. @throws as `Lines.join` does */
  async acquire(actions: readonly TransactItem[], keys: KeysOfTables): Promise<void> {
    clearTimeout(this.#rerunTimer)
    // A Put does not say which attributes are its key. If nothing else does, it is sent at once, because most Puts have
    // an item of their own. Those that must be sent again share one line for their table.
    const items = actions.flatMap(
      (action) => identityOf(action, keys) ?? (this.#hasSent ? action.Put?.TableName : undefined) ?? [],
    )
    this.#hasSent = true
    if (items.every((item) => this.#held?.items.includes(item))) return
    this.release()
    this.#held = await this.#itemLocks.acquire(items, this.#signal, () => {
      this.#held = undefined
    })
  }

  /** Keeps the turn while the handler runs again. Otherwise the next commit would change what it has just read. */
  keepForRerun(): void {
    if (this.#itemLocks.slowReruns >= MAX_SLOW_RERUNS) this.release()
    if (this.#held === undefined) return
    this.#rerunTimer = setTimeout(() => {
      this.#itemLocks.slowReruns += 1
      this.release()
    }, MAX_RERUN_MS)
  }

  release(hasCommitted = false): void {
    clearTimeout(this.#rerunTimer)
    this.#held?.release(hasCommitted)
  }
}
