import { setMaxListeners } from 'node:events'
import type { InFlight } from './activity.js'
import { type Clock, MINUTE, NEVER, SECOND, type Skippable } from './clock.js'
import type { Occurrences } from './schedule/time-zone.js'

export interface TimersEnvironment {
  readonly clock: Clock
  readonly inFlight: InFlight
  readonly stopping: AbortSignal
}

/** Lets `clock.skip` leave out a schedule's idle runs. Times are milliseconds since the epoch. */
export interface SkipRule {
  /** When the schedule next has work, if nothing else happens. `due` is its next occurrence, and `end` the skip's. */
  readonly nextWork: (due: number, end: number) => Promise<number>
  /** Called with the first occurrence that was left out, and the first one that may run again. */
  readonly onLeftOut: (from: number, nextRun: number) => void
}

export interface Timer {
  /** @default - a skip leaves out no occurrence */
  readonly skipRule?: SkipRule | undefined
  readonly occurrences: Occurrences
  /** The first occurrence is at this time or later, milliseconds since the epoch. */
  readonly from: number
  /** No occurrence is later than this. @default - no end */
  readonly until?: number
  /** Called when an occurrence is due. Any work that it starts must be registered as activity before it returns. */
  readonly onDue: (due: number) => void
  /** Called when there are no more occurrences. */
  readonly onEnd?: () => void
}

/** Waits for the occurrences of each rule or schedule, one after the other, on the clock of the local cloud. */
export class Timers {
  readonly #environment: TimersEnvironment
  readonly #running = new Map<string, AbortController>()

  constructor(environment: TimersEnvironment) {
    this.#environment = environment
    setMaxListeners(0, environment.stopping)
  }

  /** Replaces the timer of the same key. */
  start(key: string, timer: Timer): void {
    this.end(key)
    const ending = new AbortController()
    this.#running.set(key, ending)
    this.#environment.inFlight.track(this.#run(timer, ending.signal))
  }

  end(key: string): void {
    this.#running.get(key)?.abort()
    this.#running.delete(key)
  }

  async #run(timer: Timer, ended: AbortSignal): Promise<void> {
    const { clock, stopping } = this.#environment
    const { occurrences, from, until = NEVER, onDue, onEnd, skipRule } = timer
    const signal = AbortSignal.any([ended, stopping])
    let due = occurrences.from(from)
    let skippedUntil = Number.NEGATIVE_INFINITY
    let needed = Number.NEGATIVE_INFINITY
    const skippable: Skippable | undefined = skipRule && {
      nextStop: async (end) => {
        needed = await nextNeeded(skipRule, occurrences, due ?? NEVER, end)
        return needed
      },
      onSkip: (time) => {
        // An idle run is also left out if the skip stops at its very time for another reason. Times can have fractions, so
        // leave a millisecond for rounding.
        skippedUntil = Math.min(needed - 1, time + 1)
      },
    }
    while (due !== undefined && due <= until) {
      const wait = due - clock.now()
      // An occurrence that is already due must not wait for the clock, or the idle check would miss it.
      if (wait > 0) await clock.sleep(wait, signal, skippable && { skippable })
      else await Promise.resolve()
      if (signal.aborted) return
      const next = occurrences.from(Math.max(due + 1, skippedUntil))
      if (due >= skippedUntil) onDue(due)
      else skipRule?.onLeftOut(due, next ?? NEVER)
      due = next
    }
    onEnd?.()
  }
}

/** The runs that always happen at the end of a skip, so that the alarms have fresh data. Some alarms compare two runs. */
const LAST_RUNS = 2

/** The first occurrence from `due` on that a skip must run. */
async function nextNeeded(
  rule: SkipRule,
  occurrences: Occurrences,
  due: number,
  end: number,
): Promise<number> {
  const interval = (occurrences.from(due + 1) ?? NEVER) - due
  // An alarm does not see the data of the current minute yet.
  const lastRuns = end - MINUTE - LAST_RUNS * interval
  if (due >= lastRuns) return due
  // A run that starts a moment before its work is due can still find it.
  const work = (await rule.nextWork(due, end)) - SECOND
  return occurrences.from(Math.max(due - 1, Math.min(work, lastRuns))) ?? NEVER
}
