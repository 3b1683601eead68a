import { uuidv7 } from 'uuidv7'
import { readTime, type TestTime } from '../../../local/cloud/time/test-time.js'

/** A time that starts at a fixed instant, and runs only while no local cloud is busy. */
export class TestClock implements TestTime {
  readonly shared = new Float64Array(new SharedArrayBuffer(16))
  readonly #start: number
  readonly #realNow: () => number
  #clouds = 0
  #pauses = 0

  constructor(start: number, realNow: () => number) {
    this.#start = start
    this.#realNow = realNow
  }

  readonly now = (): number => readTime(this.shared, this.#realNow())

  restart(): void {
    // After a small step back in time, new event IDs would keep the time of the last one. After a large step, they don't.
    this.#set(0)
    uuidv7()
    this.#set(this.#start)
  }

  /** A cloud begins at the start, however long the earlier tests or the synth took, unless another cloud is running. */
  readonly onCloudStart = (): (() => void) => {
    if (this.#clouds === 0) this.restart()
    this.#clouds += 1
    return () => {
      this.#clouds -= 1
    }
  }

  readonly pause = (): (() => void) => {
    const count = (change: number): void => {
      this.#pauses += change
      this.#set(this.now())
    }
    count(1)
    return () => count(-1)
  }

  /** Other threads read both numbers at any moment, so the lead is written first. */
  #set(time: number): void {
    this.shared[1] = time - this.#realNow()
    this.shared[0] = this.#pauses > 0 ? time : Number.NaN
  }
}
