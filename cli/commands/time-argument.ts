import { InvalidArgumentError } from 'commander'
import { tidy } from './input-text.js'

const FORMS =
  'Expected a time in UTC, such as 2026-11-30 or 2026-11-30T09:00Z, a time with an offset, such as ' +
  '2026-11-30T10:00+01:00, or an age, such as 90m, 2h or 3d.'

/**
 * Returns a parser that turns a date, a time or an age into ISO 8601 in UTC, with milliseconds.
 *
 * @param now returns milliseconds since the epoch
 */
export function timeArgument(now: () => number): (text: string) => string {
  // All ages count from the same moment, so that `1h` and `60m` are equal.
  let start: number | undefined
  return (typed) => {
    start ??= now()
    const text = tidyTime(typed)
    const date = new Date(timeOf(text) ?? start - ageOf(text))
    if (!(date.getTime() >= 0)) throw new InvalidArgumentError(FORMS)
    return date.toISOString()
  }
}

/** Whether the value counts back from now, as `2h` does. */
export function isAge(typed: string): boolean {
  return !Number.isNaN(ageOf(tidyTime(typed)))
}

function tidyTime(typed: string): string {
  return tidy(typed).replace(/\s+/g, ' ')
}

const TIME = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(?:(:\d\d)(?:[.,](\d{1,9}))?)? ?(.*))?$/i
const ZONE = /^(?:Z|UTC|GMT|([+-]\d\d)(?::?(\d\d))?)$/i

/** Milliseconds since the epoch. NaN for a time that does not exist, and undefined for any other kind of text. */
function timeOf(text: string): number | undefined {
  const [, day, minute = '00:00', second = ':00', fraction = '', zone = 'Z'] = TIME.exec(text) ?? []
  if (day === undefined) return undefined
  if (zone === '') throw new InvalidArgumentError(`It has no time zone, so add Z or an offset. ${FORMS}`)
  const [isZone, hours = '+00', minutes = '00'] = ZONE.exec(zone) ?? []
  const clock = `${day}T${minute}${second}`
  // `Date.parse` would read 31 February as a day in March.
  if (isZone === undefined || !new Date(`${clock}Z`).toJSON()?.startsWith(clock)) return Number.NaN
  // Events have whole milliseconds, so rounding up selects the same ones as the exact time.
  return Date.parse(`${clock}${hours}:${minutes}`) + Math.ceil(Number(fraction.padEnd(9, '0')) / 1e6)
}

/** Each unit's spellings and seconds. `M` is left out, because it could mean minutes or months. */
const UNITS: readonly (readonly [RegExp, number])[] = [
  [/^(s|secs?|seconds?)$/i, 1],
  [/^m$/, 60],
  [/^(mins?|minutes?)$/i, 60],
  [/^(h|hrs?|hours?)$/i, 3_600],
  [/^(d|days?)$/i, 86_400],
  [/^(w|weeks?)$/i, 604_800],
]

/** At most two decimals, because `1.000` is a thousand in many countries. */
const AGE_PART = /(\d{1,6}(?:\.\d{1,2})?) ?([a-z]+) ?/gi

/** Reads an age such as `90m`, or `3 h 20 min ago` as the commands print it. Milliseconds, or NaN. */
function ageOf(text: string): number {
  const age = text.replace(/ ago$/i, '')
  if (age === '' || age.replace(AGE_PART, '') !== '') return Number.NaN
  let seconds = 0
  for (const [, count, unit = ''] of age.matchAll(AGE_PART))
    seconds += Number(count) * (UNITS.find(([spelling]) => spelling.test(unit))?.[1] ?? Number.NaN)
  return Math.round(seconds * 1_000)
}
