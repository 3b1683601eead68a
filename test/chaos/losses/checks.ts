import type { Verification } from '../../../cli/commands/verify/verification.js'
import { byConsumer, CONSUMERS, type ConsumerName, type Effect } from '../protocol.js'

/** Event IDs, in the order of their commits. */
export type Deliveries = Readonly<Record<ConsumerName, readonly string[]>>

export const NOTHING: Deliveries = byConsumer(() => [])

/** The runbook's sections for the alarms of the scheduled check. */
export const CHECK_ALARMS = { missing: 'events-missing', failing: 'verify-failing' } as const

export interface LossesResult {
  committed: number
  traffic: number
  hours: number
  byHourlyAlarm: number
  slowestMinutes: number
  /** Deliveries that were held or queued while `verify` looked at the healthy system. */
  waiting: number
  lost: number
  overlooked: number
  accused: number
  notOnce: number
  conflicts: number
  totalOffBy: number
}

export interface LossesReport {
  readonly result: Readonly<LossesResult>
  readonly problems: readonly string[]
}

/** Compares what `verify` says, and what took effect, with the run's own records. */
export class LossChecks implements LossesReport {
  readonly result: LossesResult = {
    committed: 0,
    traffic: 0,
    hours: 0,
    byHourlyAlarm: 0,
    slowestMinutes: 0,
    waiting: 0,
    lost: 0,
    overlooked: 0,
    accused: 0,
    notOnce: 0,
    conflicts: 0,
    totalOffBy: 0,
  }
  readonly problems: string[] = []

  /** `verify` must name exactly the lost events, and exit with 1 only then. */
  verified(when: string, lost: Deliveries, code: number, { consumers, errors }: Verification): void {
    const count = Object.values(lost).flat().length
    this.result.lost += count
    for (const name of CONSUMERS) {
      const named = consumers.find((one) => one.name === name)?.missing.map(({ eventId }) => eventId) ?? []
      this.compareNamed(when, name, { named, lost: lost[name], due: lost[name] })
    }
    this.problems.push(...errors.map((error) => `${when}, verify reported: ${error}`))
    if (code !== Math.min(count, 1)) this.problems.push(`${when}, verify exited with ${code}`)
  }

  /** Every `due` event must be named, and only `lost` ones may be. */
  compareNamed(
    when: string,
    name: ConsumerName,
    { named, lost, due }: Record<'named' | 'lost' | 'due', readonly string[]>,
  ): void {
    this.#count('overlooked', `${when}, verify did not name for ${name}`, without(due, named))
    this.#count('accused', `${when}, verify wrongly named for ${name}`, without(named, lost))
  }

  /** @param effects a list for each aggregate */
  tookEffect(name: ConsumerName, owed: readonly string[], effects: readonly (readonly Effect[])[]): void {
    const lists = effects.map((list) => list.map(({ eventId }) => eventId))
    const times = new Map(owed.map((eventId) => [eventId, -1]))
    for (const eventId of lists.flat()) times.set(eventId, (times.get(eventId) ?? 0) + 1)
    const wrong = [...times].flatMap(([eventId, extra]) => (extra === 0 ? [] : eventId))
    this.#count('notOnce', `${name} did not have exactly one effect of`, wrong)
    const ranks = new Map(owed.map((eventId, rank) => [eventId, rank]))
    const rankOf = (eventId: string = ''): number => ranks.get(eventId) ?? -1
    if (name === 'Hold' && lists.some((list) => list.some((one, at) => rankOf(one) < rankOf(list[at - 1]))))
      this.problems.push('Hold handled events out of order')
  }

  totalled(total: number, expected: number): void {
    this.result.totalOffBy = total - expected
    if (total !== expected) this.problems.push(`The total of ${expected} events is ${total}`)
  }

  #count(field: keyof LossesResult, problem: string, eventIds: readonly string[]): void {
    this.result[field] += eventIds.length
    if (eventIds.length > 0) this.problems.push(`${problem}: ${eventIds.slice(0, 5).join(', ')}`)
  }
}

function without(all: readonly string[], others: readonly string[]): string[] {
  const left = new Set(others)
  return all.filter((one) => !left.has(one))
}
