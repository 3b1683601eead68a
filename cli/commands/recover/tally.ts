import type { Feedback } from '../operation.js'

/** Counts what a recovery has moved, and what it has left where it was. */
export class Tally {
  moved = 0
  readonly #left: Map<string, number> = new Map()
  readonly #progress?: Feedback['progress']

  constructor(progress?: Feedback['progress']) {
    this.#progress = progress
  }

  /** How many stay, by reason. */
  get reasons(): { readonly why: string; readonly count: number }[] {
    return [...this.#left].map(([why, count]) => ({ why, count }))
  }

  /** How many stay in all. */
  get left(): number {
    return this.reasons.reduce((sum, { count }) => sum + count, 0)
  }

  move(): void {
    this.moved += 1
    this.#progress?.(() => `${this.moved} recovered`)
  }

  leave(why: string, count: number = 1): void {
    if (count > 0) this.#left.set(why, (this.#left.get(why) ?? 0) + count)
  }
}
