import type { Bundler } from './function-process.js'

/** What every part of the benchmark receives. */
export interface BenchRun {
  readonly bundler: Bundler
  /** Prints a line of progress. */
  readonly log: (line: string) => void
  /** The backlog sizes, in rows, that the `drain` part measures. */
  readonly drainRows: readonly number[]
  /** Does only enough to show that the part works: one small round, without a warm-up. The times mean nothing. */
  readonly isTiny: boolean
}

/** One measured number. */
export interface Figure {
  readonly name: string
  readonly value: number
  /** Such as `ms`, `MB` or `USD`. A ratio has the unit `×`. */
  readonly unit: string
}

export function figure(name: string, value: number, unit = ''): Figure {
  return { name, value, unit }
}

/** The middle value, or the mean of the two middle values. NaN for an empty list. */
export function median(values: readonly number[]): number {
  const sorted = [...values].sort((one, other) => one - other)
  const middle = Math.floor(sorted.length / 2)
  const upper = sorted[middle] ?? Number.NaN
  return sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] ?? Number.NaN) + upper) / 2
}

/**
 * Uses the nearest-rank method. Returns NaN for an empty list.
 *
 * @param share from 0 to 1, such as 0.99
 */
export function percentile(values: readonly number[], share: number): number {
  const sorted = [...values].sort((one, other) => one - other)
  return sorted[Math.max(0, Math.ceil(sorted.length * share) - 1)] ?? Number.NaN
}

/**
 * Divides each round's value by the same round's base, and returns the median. Temporary load on the machine affects
 * both sides of a round, so it mostly cancels out.
 */
export function ratio(values: readonly number[], base: readonly number[]): number {
  return median(values.map((value, round) => value / (base[round] ?? Number.NaN)))
}
