import { READ_UNIT_BYTES } from '../../lib/limits.js'
import type { Consumption } from '../shared/meter.js'
import type { Usage } from '../units/counts.js'
import { PRICE } from './prices.js'

/** The cost of a million events, by category. USD. */
export interface MillionCost {
  readonly writes: number
  readonly reads: number
  /** EventBridge events and pipe requests. */
  readonly events: number
  /** Lambda and its logs. */
  readonly functions: number
  readonly storage: number
}

export function total({ writes, reads, events, functions, storage }: MillionCost): number {
  return writes + reads + events + functions + storage
}

const MILLION = 1e6

/**
 * The cost of a million events that go through the given steps.
 *
 * @param functionUsd the Lambda cost per event
 * @param retentionDays how long the table keeps a row, by default as long as for the alternatives
 */
export function outboxCost(
  steps: readonly Consumption[],
  { rowBytes, functionUsd, retentionDays }: AlternativeOptions & { readonly retentionDays?: number },
): MillionCost {
  const sum = (of: (step: Consumption) => number): number => steps.reduce((all, step) => all + of(step), 0)
  return {
    writes: MILLION * sum(({ writeUnits }) => writeUnits) * PRICE.writeUnit,
    reads: MILLION * sum(({ readUnits }) => readUnits) * PRICE.readUnit,
    events: MILLION * PRICE.event,
    functions: MILLION * functionUsd,
    storage: MILLION * storageCost(rowBytes, retentionDays),
  }
}

/** How many rows the poller reads per Query. */
const PAGE = 100

interface AlternativeOptions {
  /** The size of the row that each alternative writes. */
  readonly rowBytes: number
  /** The Lambda cost per event, for the alternatives that use a function. */
  readonly functionUsd: number
}

/** Prices other ways to publish from a table, using AWS's documented formulas. USD per million events. */
export function alternativeCosts({
  rowBytes,
  functionUsd,
}: AlternativeOptions): Readonly<Record<'pipes' | 'streamFunction' | 'polling', MillionCost>> {
  const { write } = capacityUnits(rowBytes)
  const storage = MILLION * storageCost(rowBytes)
  const put = MILLION * 2 * write * PRICE.writeUnit
  const events = MILLION * PRICE.event
  return {
    // The transaction writes the row. A pipe sends each record to the bus, and charges one request for it.
    pipes: { writes: put, reads: 0, events: events + MILLION * PRICE.pipeRequest, functions: 0, storage },
    // The transaction writes the row. A function on the stream sends the event, and does not mark the row.
    streamFunction: { writes: put, reads: 0, events, functions: MILLION * functionUsd, storage },
    // The transaction writes the row, and an index copies all attributes. A function queries it, sends and marks.
    polling: {
      writes: put + MILLION * (write + 2 * write) * PRICE.writeUnit,
      reads: MILLION * (capacityUnits(PAGE * rowBytes).read / 2 / PAGE) * PRICE.readUnit,
      events,
      functions: MILLION * functionUsd,
      storage,
    },
  }
}

/**
 * The memory size at which a Lambda function gets one full vCPU.
 * https://docs.aws.amazon.com/lambda/latest/dg/configuration-memory.html
 */
const PROCESSOR_MB = 1_769
/** START, END and REPORT, which Lambda writes for each invocation. Bytes. */
const PLATFORM_LOG_BYTES = 350

/** What a function's billed time is estimated from. */
export interface FunctionSpeed {
  readonly memoryMb: number
  /** CPU time on a whole processor, for each invocation and for each of its events. */
  readonly cpuMs: number
  readonly cpuMsPerEvent: number
  /** How long an invocation waits for its calls. */
  readonly waitMs: number
}

/** The cost of the invocations that handle one event, with their time. USD. */
export function functionCost(speed: FunctionSpeed, { invocations }: Pick<Usage, 'invocations'>): number {
  const { memoryMb, cpuMs, cpuMsPerEvent, waitMs } = speed
  const ms = ((invocations * cpuMs + cpuMsPerEvent) * PROCESSOR_MB) / memoryMb + invocations * waitMs
  return invocations * PRICE.invocation + (ms / 1_000) * (memoryMb / 1_024) * PRICE.gigabyteSecond
}

/** The cost of writing a log, and of keeping it for a month without compression. USD. */
export function logCost({ invocations, logBytes }: Pick<Usage, 'invocations' | 'logBytes'>): number {
  const gigabytes = (logBytes + invocations * PLATFORM_LOG_BYTES) / 1e9
  return gigabytes * (PRICE.logGigabyte + PRICE.storedLogGigabyteMonth)
}

/**
 * The storage that DynamoDB charges for each item, on top of its attributes.
 * https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/CapacityUnitCalculations.html
 */
export const ITEM_OVERHEAD_BYTES = 100
/** How long TTL is assumed to take to delete an expired item. */
export const TTL_DELAY_DAYS = 2
/** How long the alternatives are assumed to keep a row. An outbox with an archive keeps it as long. */
const SHORT_RETENTION_DAYS = 7
export const MONTH_DAYS = 30

/** The cost of storing one row until it is deleted. USD. */
export function storageCost(rowBytes: number, retentionDays: number = SHORT_RETENTION_DAYS): number {
  const days = retentionDays + TTL_DELAY_DAYS
  return (((rowBytes + ITEM_OVERHEAD_BYTES) / 1e9) * PRICE.tableGigabyteMonth * days) / MONTH_DAYS
}

const WRITE_UNIT_BYTES = 1_024

/**
 * The capacity units for a single write and a single consistent read of an item. A transaction uses twice as many for
 * the table, but the same number for an index. A Query is charged for the total size that it reads, and uses half as
 * many units if it is eventually consistent.
 * https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/read-write-operations.html
 */
export function capacityUnits(bytes: number): { readonly write: number; readonly read: number } {
  return { write: Math.ceil(bytes / WRITE_UNIT_BYTES), read: Math.ceil(bytes / READ_UNIT_BYTES) }
}
