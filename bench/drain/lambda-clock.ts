import type { Clock } from '../../lib/util/clock.js'

/**
 * The memory at which a function has a whole processor. With less, it has that share of one. Megabytes.
 * https://docs.aws.amazon.com/lambda/latest/dg/configuration-memory.html
 */
export const WHOLE_PROCESSOR = 1_769

/** We assume that a function can save up its share for this long while it waits. Milliseconds. */
export const QUOTA_PERIOD = 20

interface Wait {
  readonly endsAt: number
  /** Absent until the real work behind this wait has finished. */
  resume?: () => void
}

/**
 * Simulates how time passes for a Lambda function. Computing moves the clock by its CPU time, divided by the function's
 * share of a processor. When the function has nothing to compute, the clock jumps to the end of the earliest wait.
 * Real time plays no part, so slow stubs and other load on the machine hardly change a result.
 */
export class LambdaClock implements Clock {
  readonly #share: number
  readonly #cpuTime: () => number
  /** In the order in which they end. */
  readonly #waits: Wait[] = []
  #time = Date.now()
  #chargedCpu: number
  /** CPU time that the function may use at full speed, because it has waited. */
  #savedCpu = 0
  #nextTurn: NodeJS.Immediate | undefined

  /** @param cpuTime returns the CPU time that the process has used so far, in milliseconds */
  constructor(megabytes: number, cpuTime: () => number) {
    this.#share = Math.min(1, megabytes / WHOLE_PROCESSOR)
    this.#cpuTime = cpuTime
    this.#chargedCpu = cpuTime()
  }

  readonly now = (): number => {
    const cpu = this.#cpuTime() - this.#chargedCpu
    this.#chargedCpu += cpu
    this.#savedCpu -= cpu
    this.#advance(Math.max(cpu, -this.#savedCpu / this.#share))
    return Math.round(this.#time)
  }

  readonly sleep = (milliseconds: number): Promise<void> => this.settleAfter(milliseconds, Promise.resolve())

  /** Settles as `work` does, after this many simulated milliseconds, however long it really takes. */
  settleAfter<Result>(milliseconds: number, work: Promise<Result>): Promise<Result> {
    const wait: Wait = { endsAt: this.now() + milliseconds }
    this.#waits.splice(this.#waits.findLastIndex(({ endsAt }) => endsAt <= wait.endsAt) + 1, 0, wait)
    return new Promise((resolve) => {
      const finish = (): void => {
        wait.resume = () => resolve(work)
        this.#scheduleTurn()
      }
      work.then(finish, finish)
    })
  }

  /** Ends one wait in each turn of the event loop, so that the resumed code can start its next wait first. */
  #scheduleTurn(): void {
    this.#nextTurn ??= setImmediate(() => {
      this.#nextTurn = undefined
      const [first] = this.#waits
      if (first?.resume === undefined) return
      this.#waits.shift()
      this.#advance(Math.max(0, first.endsAt - this.now()))
      first.resume()
      this.#scheduleTurn()
    })
  }

  #advance(milliseconds: number): void {
    this.#time += milliseconds
    this.#savedCpu = Math.min(this.#savedCpu + milliseconds * this.#share, QUOTA_PERIOD * this.#share)
  }
}
