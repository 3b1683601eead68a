// A test's time is an input, like its seed. test/README.md has the rule, and the kinds of tests that need the real time.

import { setTestTime } from '../../../local/cloud/time/test-time.js'
import { TestClock } from './test-clock.js'

/** Milliseconds since the epoch. vitest.config.ts has set the variable. */
export const START: number = Date.parse(process.env['TEST_TIME'] ?? '')

const RealDate: DateConstructor = Date.prototype.constructor as DateConstructor

/** Gives this process and its local clouds a time that begins at `START`. Every test file starts with this call. */
export function useTestTime(): void {
  const clock = new TestClock(START, RealDate.now)
  setTestTime(clock)
  setDate(dateOf(clock.now))
  clock.restart()
}

/** Gives the rest of a test file the machine's time, which never stands still. Call it at the top of the file. */
export function useRealTime(): void {
  setTestTime(undefined)
  setDate(RealDate)
}

function dateOf(now: () => number): DateConstructor {
  function TestDate(...args: unknown[]): Date | string {
    if (new.target === undefined) return new RealDate(now()).toString()
    return Reflect.construct(RealDate, args.length === 0 ? [now()] : args, new.target)
  }
  const { prototype, parse, UTC } = RealDate
  return Object.assign(TestDate, { prototype, parse, UTC, now }) as unknown as DateConstructor
}

/** After `vi.setSystemTime`, Vitest puts back the `Date` that it found at its own start. It gets this one instead. */
function setDate(date: DateConstructor): void {
  let current = date
  Object.defineProperty(globalThis, 'Date', {
    configurable: true,
    get: () => current,
    set: (value: DateConstructor) => {
      current = value === RealDate ? date : value
    },
  })
}
