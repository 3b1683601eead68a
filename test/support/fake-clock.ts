import type { Clock } from '../../lib/util/clock.js'

export const START: number = Date.parse('2026-03-01T12:00:00.000Z')

/** `sleep` returns immediately. It advances the clock, and is recorded in `sleeps`. */
export class FakeClock implements Clock {
  readonly sleeps: number[] = []
  #now: number

  constructor(start: number = START) {
    this.#now = start
  }

  readonly now = (): number => this.#now

  readonly sleep = async (milliseconds: number): Promise<void> => {
    this.sleeps.push(milliseconds)
    this.#now += milliseconds
  }

  advance(milliseconds: number): void {
    this.#now += milliseconds
  }
}
