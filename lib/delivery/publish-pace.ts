import type { Clock } from '../util/clock.js'

/** Limits sending to `rate` events per second. */
export class PublishPace {
  readonly #clock: Clock
  readonly #rate: number | undefined
  #freeAt = 0
  /** The clock's time at the previous call to `turn`. */
  #seenAt = 0

  /** @param rate events per second; undefined for no limit */
  constructor(clock: Clock, rate: number | undefined) {
    this.#clock = clock
    this.#rate = rate
  }

  /** The most rows that may be sent at once without exceeding the rate. */
  get burst(): number {
    return this.#rate ?? Number.POSITIVE_INFINITY
  }

  /** Waits until this many events may be sent. Returns false immediately if that would be after `until`. */
  async turn(events: number, until: number): Promise<boolean> {
    if (this.#rate === undefined) return this.#clock.now() < until
    const now = this.#clock.now()
    // A clock that was set back must not stop everything until it has caught up.
    if (now < this.#seenAt) this.#freeAt = now
    this.#seenAt = now
    const startsAt = Math.max(now, this.#freeAt)
    if (startsAt >= until) return false
    this.#freeAt = startsAt + (events / this.#rate) * 1_000
    if (startsAt > now) await this.#clock.sleep(startsAt - now)
    return true
  }
}
