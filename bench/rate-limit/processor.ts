import type { Clock } from '../../lib/util/clock.js'
import { QUOTA_PERIOD, WHOLE_PROCESSOR } from '../drain/lambda-clock.js'

/** The milliseconds of a whole processor that a client needs for one call. */
const CALL_CPU = 2

/**
 * The time of one execution environment among several, which share a clock. While it computes with its share of a
 * processor, none of its timers fires, and none of its responses is read.
 */
export class Processor implements Clock {
  readonly #clock: Clock
  readonly #share: number
  #busyUntil = 0
  /** CPU time that the function may use at full speed, because it has waited. */
  #savedCpu = 0

  constructor(clock: Clock, megabytes: number) {
    this.#clock = clock
    this.#share = Math.min(1, megabytes / WHOLE_PROCESSOR)
  }

  readonly now = (): number => Math.max(this.#clock.now(), this.#busyUntil)

  readonly sleep = async (milliseconds: number): Promise<void> => {
    await this.#clock.sleep(this.now() + milliseconds - this.#clock.now())
    await this.#untilFree()
  }

  /** @param cpu milliseconds of a whole processor */
  compute(cpu: number): void {
    const idle = this.now() - this.#busyUntil
    const saved = Math.min(QUOTA_PERIOD * this.#share, this.#savedCpu + idle * this.#share)
    const took = Math.round(Math.max(cpu, (cpu - saved) / this.#share))
    this.#savedCpu = saved + took * this.#share - cpu
    this.#busyUntil = this.now() + took
  }

  /** Makes a client's call. `remote` starts when the request has been sent, and runs on the shared clock. */
  async call<Result>(remote: () => Promise<Result>): Promise<Result> {
    this.compute(CALL_CPU / 2)
    await this.#clock.sleep(this.now() - this.#clock.now())
    try {
      return await remote()
    } finally {
      await this.#untilFree()
      this.compute(CALL_CPU / 2)
    }
  }

  async #untilFree(): Promise<void> {
    while (this.#busyUntil > this.#clock.now()) await this.#clock.sleep(this.#busyUntil - this.#clock.now())
  }
}
