// What the tests read from a simulation. Times are seconds.

import type { Scenario, Start } from './simulate.js'

export const MINUTE = 60
export const HOUR = 60 * MINUTE
export const DAY = 24 * HOUR

export const timesOf = (starts: readonly Start[]) => starts.map(({ at }) => at).toSorted((a, b) => a - b)

/** The calls that a provider with a sliding window would refuse. */
export function refused(starts: readonly Start[], [events, per]: Scenario['rate']): number[] {
  return timesOf(starts).filter((at, index, times) => at - (times[index - events] ?? -Infinity) < per)
}

export function shareOfRate(starts: readonly Start[], [events, per]: Scenario['rate']): number {
  const times = timesOf(starts)
  return ((times.length - 1) * per) / events / (Number(times.at(-1)) - Number(times[0]))
}

/** When `ConsumerRetryAge` first passes the default threshold of `consumer-failing`. */
export function firstAlarm(retryAges: readonly { at: number; age: number }[]): number {
  return retryAges.find(({ age }) => age > 15 * MINUTE)?.at ?? Infinity
}
