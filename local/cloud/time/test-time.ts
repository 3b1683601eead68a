// A local cloud's time is the real time plus an offset. This repository's tests replace that real time with one that
// starts at a fixed instant, and stands still while a cloud is busy (test/support/time). Nothing else sets it.

import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'

const KEY = 'serverless-outbox.test-time'

export interface TestTime {
  /** Two Float64s: the time at which it stands still or NaN, and otherwise its lead over the real time, in milliseconds. */
  readonly shared: Float64Array
  /** Called when a local cloud starts. Returns a function that is called when the cloud has stopped. */
  readonly onCloudStart: () => () => void
  /** Stops the time. Returns a function that lets it run again. */
  readonly pause: () => () => void
}

/** The last release's programs load this file twice: from the source, and as part of the build. */
const CURRENT = Symbol.for(KEY)
const globals = globalThis as { [CURRENT]?: TestTime }

/** Applies to the local clouds that start from now on, and to their threads. */
export function setTestTime(time: TestTime | undefined): void {
  globals[CURRENT] = time
  setEnvironmentData(KEY, time?.shared)
}

export function getTestTime(): TestTime | undefined {
  return globals[CURRENT]
}

/** The part of the test's time that every thread has. */
export function getSharedTestTime(): Float64Array | undefined {
  return getEnvironmentData(KEY) as Float64Array | undefined
}

export function isPaused(shared: Float64Array | undefined): boolean {
  return !Number.isNaN(shared?.[0] ?? Number.NaN)
}

/** Milliseconds since the epoch. Without a test's time, it is the real time. */
export function readTime(shared: Float64Array | undefined, realNow: number): number {
  const pausedAt = shared?.[0] ?? Number.NaN
  return Number.isNaN(pausedAt) ? realNow + (shared?.[1] ?? 0) : pausedAt
}
