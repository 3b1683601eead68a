import { readFileSync, writeFileSync } from 'node:fs'
import type { EventConsumption } from './steps.js'

/** What a function uses, together with its queue and the items that it leaves behind. */
export interface Usage {
  readonly invocations: number
  /** Without the lines that Lambda adds. */
  readonly logBytes: number
  readonly readUnits: number
  readonly writeUnits: number
  readonly busEvents: number
  /** Without the empty receives of Lambda's pollers. */
  readonly queueRequests: number
  readonly bucketRequests: number
  /** Each item's billed size, multiplied by the days until TTL deletes it. */
  readonly storedByteDays: number
  /** The same for the items' entries in the index, which point-in-time recovery does not charge for. */
  readonly indexByteDays: number
  /** Each metric of a GetMetricData, and each other request to CloudWatch. */
  readonly metricReads: number
}

export type Role = 'writer' | 'relay' | 'consumer' | 'sweeper' | 'keeper' | 'verifier'
export type UsageByRole = Readonly<Partial<Record<Role, Usage>>>

/** Events per invocation. */
export interface Batches {
  readonly relay: number
  readonly consumer: number
}

/**
 * The batch sizes that are assumed for each number of events a second. The relay's follow from four shards that are
 * each polled four times a second. AWS documents none for a queue without a batching window.
 */
export const BATCHES: Readonly<Record<Load, Batches>> = {
  1: { relay: 1, consumer: 1 },
  100: { relay: 6, consumer: 2 },
  1000: { relay: 60, consumer: 5 },
  full: { relay: 100, consumer: 10 },
}
export type Rate = 1 | 100 | 1000
export type Load = Rate | 'full'

/** The only load that a tiny run counts. */
export const TINY_LOAD: Load = 100

/** What a template has that is billed without any traffic. */
export interface TemplateCounts {
  readonly alarms: number
  /** An alarm is billed for each metric that it reads. */
  readonly alarmMetrics: number
  readonly polledQueues: number
}

export interface LayoutCounts {
  /** The template with one consumer. */
  readonly template: TemplateCounts
  /** What a second consumer adds to it. */
  readonly furtherConsumer: TemplateCounts
}

/** The billed metrics that have values, by their source. */
export interface MetricCounts {
  readonly outbox: number
  readonly mapping: number
  readonly consumer: number
}

export interface StackCounts {
  readonly template: TemplateCounts
  /** An hour without events. */
  readonly idleHour: UsageByRole
  /** What the scheduled functions use in an hour with a large index, without their work on its events. */
  readonly busyHour: UsageByRole
  /** One event, from its request to its effect. It includes the write units of the app's own two items. */
  readonly event: Readonly<Record<Load, UsageByRole>>
  readonly metrics: Readonly<Record<'idle' | 'busy', MetricCounts>>
  /** The size of an event's row after it was sent, less its data. */
  readonly rowOverheadBytes: number
}

/** Everything that the cost page is calculated from. */
export interface Counts {
  readonly steps: EventConsumption
  /** The README's stack. */
  readonly outbox: StackCounts
  readonly handWritten: StackCounts
  /** What a second consumer adds to the template. */
  readonly furtherConsumer: TemplateCounts
  /** What differs with `alarms: 'all'`. */
  readonly allAlarms: LayoutCounts & Pick<StackCounts, 'metrics'>
  /** What differs with `compact: false`. */
  readonly ownKeepers: LayoutCounts
}

const FILE = new URL('counts.json', import.meta.url)

/** The counts of the last run at full size. A test compares the cost page with them. */
export function recordedCounts(): Counts {
  return JSON.parse(readFileSync(FILE, 'utf8'))
}

export function recordCounts(counts: Counts): void {
  const rounded = (_key: string, value: unknown): unknown =>
    typeof value === 'number' ? Number(value.toPrecision(4)) : value
  writeFileSync(FILE, `${JSON.stringify(counts, rounded, 2)}\n`)
}
