import type { RunSummary } from '../../../cli/verifier/run-summary.js'
import { HOUR, MINUTE } from '../../../local/cloud/time/clock.js'
import type { Notification } from '../changes/alarms.js'
import { byConsumer, CONSUMERS, type ConsumerName } from '../protocol.js'
import { CHECK_ALARMS, type Deliveries, type LossChecks } from './checks.js'

const PROMISED_MS = 2 * HOUR

type AlarmState = Pick<Notification, 'section' | 'isRinging' | 'since'>

/** What the check shows a few minutes after a full hour. */
export interface HourlyReading {
  readonly at: number
  readonly runs: readonly RunSummary[]
  readonly missing: Deliveries
  readonly alarms: readonly AlarmState[]
}

/** For each run that must report in an hour, whether it is completed. */
export type ExpectedRuns = readonly boolean[]

interface Loss {
  readonly eventId: string
  readonly at: number
  isReported: boolean
}

/** A loss must be reported within two hours, and from then on until its repair. Nothing else may be reported. */
export class HourlyChecks {
  readonly #checks: LossChecks
  readonly #losses = byConsumer((): Loss[] => [])
  #lastAlarms: readonly AlarmState[] = []
  #lastReadAt = 0

  constructor(checks: LossChecks) {
    this.#checks = checks
  }

  addLosses(lost: Deliveries, at: number): void {
    for (const name of CONSUMERS)
      this.#losses[name].push(...lost[name].map((eventId) => ({ eventId, at, isReported: false })))
    this.#checks.result.lost += Object.values(lost).flat().length
  }

  markRepaired(name: ConsumerName): void {
    this.#losses[name] = []
  }

  judgeHour(when: string, reading: HourlyReading, expected: ExpectedRuns = [true]): void {
    const { problems, result } = this.#checks
    const { runs, missing } = reading
    const before = problems.length
    for (const name of CONSUMERS) this.#judgeConsumer(when, name, reading)
    const count = Object.values(missing).flat().length
    const completions = runs.map(({ completed }) => completed)
    if (completions.join() !== expected.join() || runs.some((run) => run.missing !== count))
      problems.push(`${when}, the checkpoint had ${count} losses, and the check gave ${JSON.stringify(runs)}`)
    this.judgeAlarms(when, reading)
    if (problems.length === before) result.hours += 1
  }

  /** An alarm that has the same state as at the last call must not have had another in between. */
  judgeAlarms(when: string, { at, alarms }: Pick<HourlyReading, 'at' | 'alarms'>): void {
    const { problems } = this.#checks
    const hasReported = Object.values(this.#losses)
      .flat()
      .some(({ isReported }) => isReported)
    for (const { section, isRinging, since } of alarms) {
      const last = this.#lastAlarms.find((one) => one.section === section)
      if (isRinging !== (section === CHECK_ALARMS.missing && hasReported))
        problems.push(`${when}, ${section} ${isRinging ? 'rang' : 'did not ring'}`)
      else if (last?.isRinging === isRinging && since > this.#lastReadAt)
        problems.push(`${when}, ${section} had changed its state for a while`)
    }
    this.#lastAlarms = alarms
    this.#lastReadAt = at
  }

  #judgeConsumer(when: string, name: ConsumerName, { at, missing }: HourlyReading): void {
    const { result } = this.#checks
    const losses = this.#losses[name]
    // A loss is due if the next hour's run would be too late.
    const due = losses.filter((loss) => loss.isReported || at + HOUR > loss.at + PROMISED_MS)
    this.#checks.compareNamed(when, name, {
      named: missing[name],
      lost: losses.map(({ eventId }) => eventId),
      due: due.map(({ eventId }) => eventId),
    })
    for (const loss of losses) {
      if (loss.isReported || !missing[name].includes(loss.eventId)) continue
      loss.isReported = true
      result.byHourlyAlarm += 1
      result.slowestMinutes = Math.max(result.slowestMinutes, Math.round((at - loss.at) / MINUTE))
    }
  }
}
