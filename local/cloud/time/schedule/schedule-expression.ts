import { cron } from './cron.js'
import { InvalidExpression, type Occurrences, TimeZone } from './time-zone.js'

export interface ScheduleExpression {
  readonly kind: 'at' | 'cron' | 'rate'
  /** @param start the first occurrence of a rate, in milliseconds since the epoch */
  readonly occurrences: (start: number) => Occurrences
}

/**
 * `rate(…)`, `cron(…)` with or without a year, or `at(…)`.
 * https://docs.aws.amazon.com/scheduler/latest/UserGuide/schedule-types.html
 * @throws InvalidExpression
 */
export function scheduleExpression(text: string, zone: TimeZone): ScheduleExpression {
  const { kind, body } = parts(text)
  switch (kind) {
    case 'rate': {
      const interval = rateInterval(body)
      return { kind, occurrences: (start) => everyInterval(interval, start) }
    }
    case 'cron': {
      const fields = body.trim().split(/\s+/)
      const occurrences = cron(fields.length === 5 ? [...fields, '*'] : fields, zone)
      return { kind, occurrences: () => occurrences }
    }
    case 'at': {
      const occurrences = at(body, zone)
      return { kind, occurrences: () => occurrences }
    }
  }
}

/**
 * The expressions of an EventBridge rule: `cron(…)` in UTC with a year, and `rate(…)`, whose unit must agree with its
 * value: `1 minute`, `5 minutes`.
 * https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-scheduled-rule-pattern.html
 * @throws InvalidExpression
 */
export function ruleExpression(text: string): ScheduleExpression {
  const { kind, body } = parts(text)
  if (kind === 'at')
    throw new InvalidExpression('Expected a rule to have a cron or rate expression, got at(…)')
  if (kind === 'rate' && /^\s*1\s/.test(body) === /s\s*$/.test(body)) {
    throw new InvalidExpression(
      `Expected a singular unit for 1 and a plural otherwise (\`1 minute\`, \`5 minutes\`), got \`${body}\``,
    )
  }
  if (kind === 'cron' && body.trim().split(/\s+/).length !== 6) {
    throw new InvalidExpression('Expected a cron expression to have 6 fields')
  }
  return scheduleExpression(text, TimeZone.UTC)
}

function parts(text: string): { readonly kind: ScheduleExpression['kind']; readonly body: string } {
  const [, kind, body] = /^(at|cron|rate)\((.*)\)$/.exec(text) ?? []
  if (body !== undefined && (kind === 'at' || kind === 'cron' || kind === 'rate')) return { kind, body }
  throw new InvalidExpression(`Expected rate(…), cron(…) or at(…), got \`${text}\``)
}

const UNITS: Readonly<Record<string, number>> = { minute: 60_000, hour: 3_600_000, day: 86_400_000 }

/**
 * The interval of `rate(5 minutes)` in milliseconds; a day is 24 hours.
 * @param text what is in the brackets
 * @throws InvalidExpression
 */
function rateInterval(text: string): number {
  const [, value, unit] = /^(\d+)\s+(minute|hour|day)s?$/.exec(text.trim()) ?? []
  const interval = Number(value) * (UNITS[unit ?? ''] ?? Number.NaN)
  if (interval > 0 && Number.isSafeInteger(interval)) return interval
  throw new InvalidExpression(
    `Expected a rate to be a positive number of minutes, hours or days, got \`${text}\``,
  )
}

/** @param start the first occurrence, in milliseconds since the epoch */
function everyInterval(interval: number, start: number): Occurrences {
  return { from: (time) => start + Math.max(0, Math.ceil((time - start) / interval)) * interval }
}

/**
 * The single occurrence of `at(2026-11-20T13:00:00)`.
 * @param text what is in the brackets
 * @throws InvalidExpression
 */
function at(text: string, zone: TimeZone): Occurrences {
  const wallTime = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d$/.test(text) ? Date.parse(`${text}Z`) : Number.NaN
  // Check the round trip, because Date.parse reads 31 February as 3 March.
  if (Number.isNaN(wallTime) || !new Date(wallTime).toISOString().startsWith(text)) {
    throw new InvalidExpression(`Expected a time to be yyyy-mm-ddThh:mm:ss, got \`${text}\``)
  }
  const instant = zone.instant(wallTime)
  if (instant === undefined)
    throw new InvalidExpression(`${text} does not exist in this time zone, because the clocks move forward`)
  return { from: (time) => (instant >= time ? instant : undefined) }
}
