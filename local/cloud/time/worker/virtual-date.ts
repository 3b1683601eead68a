import { getSharedTestTime, readTime } from '../test-time.js'

/**
 * Makes `Date`, `Temporal.Now` and `Intl.DateTimeFormat` use the local cloud's time in this thread.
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
  replaceTemporalNow(now)
  replaceFormatsDefault(now)
}

function replaceTemporalNow(now: () => number): void {
  const instant = (): Temporal.Instant => Temporal.Instant.fromEpochMilliseconds(now())
  const zoned = (zone: Temporal.TimeZoneLike = Temporal.Now.timeZoneId()): Temporal.ZonedDateTime =>
    instant().toZonedDateTimeISO(zone)
  Object.assign(Temporal.Now, {
    instant,
    zonedDateTimeISO: zoned,
    plainDateTimeISO: (zone) => zoned(zone).toPlainDateTime(),
    plainDateISO: (zone) => zoned(zone).toPlainDate(),
    plainTimeISO: (zone) => zoned(zone).toPlainTime(),
  } satisfies Omit<typeof Temporal.Now, 'timeZoneId'>)
}

/** Without an argument, a format shows the present time. */
function replaceFormatsDefault(now: () => number): void {
  const { prototype } = Intl.DateTimeFormat
  const { formatToParts } = prototype
  // `format` is a getter, which returns a bound function.
  const { get: realFormat } = Object.getOwnPropertyDescriptor(prototype, 'format') as PropertyDescriptor
  Object.defineProperty(prototype, 'format', {
    get(this: Intl.DateTimeFormat): Intl.DateTimeFormat['format'] {
      const format = realFormat?.call(this)
      return (time = now()) => format(time)
    },
  })
  prototype.formatToParts = function (this: Intl.DateTimeFormat, time: Date | number = now()) {
    return formatToParts.call(this, time)
  }
}
