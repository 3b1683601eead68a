import { AsyncResource } from 'node:async_hooks'

/**
 * Collects members from workers that run side by side. Once every worker has either joined or left, it passes the members
 * on. So it needs no timer, and no member waits for one that will never come.
 */
export class Gathering<Member> {
  readonly #onComplete: (members: Member[]) => void
  readonly #waiting: Member[] = []
  #workers: number

  constructor(workers: number, onComplete: (members: Member[]) => void) {
    this.#workers = workers
    // Otherwise it would run in the span and the asynchronous context of the last member to join.
    this.#onComplete = AsyncResource.bind(onComplete)
  }

  /** A worker joins with one member at a time. */
  join(member: Member): void {
    this.#waiting.push(member)
    this.#passOnIfComplete()
  }

  leave(): void {
    this.#workers -= 1
    this.#passOnIfComplete()
  }

  /** The worker leaves for the time of this work. */
  whileAbsent<Result>(work: () => Promise<Result>): Promise<Result> {
    this.leave()
    return work().finally(() => {
      this.#workers += 1
    })
  }

  #passOnIfComplete(): void {
    if (this.#waiting.length > 0 && this.#waiting.length >= this.#workers)
      this.#onComplete(this.#waiting.splice(0))
  }
}
