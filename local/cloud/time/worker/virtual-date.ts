import { getSharedTestTime, readTime } from '../test-time.js'

/**
 * Makes `Date` return the local cloud's time in this thread.
 * @param offset one number, written by the main thread: the milliseconds by which that time is ahead of real time
 */
export function installVirtualDate(offset: Float64Array): void {
  const RealDate = Date
  const testTime = getSharedTestTime()
  const now = (): number => Math.floor(readTime(testTime, RealDate.now()) + (offset[0] ?? 0))
  globalThis.Date = new Proxy(RealDate, {
    construct: (target, args, newTarget) =>
      Reflect.construct(target, args.length === 0 ? [now()] : args, newTarget),
    // Called without `new`, `Date` returns a string.
    apply: () => new RealDate(now()).toString(),
    get: (target, property) => (property === 'now' ? now : Reflect.get(target, property)),
  })
}
