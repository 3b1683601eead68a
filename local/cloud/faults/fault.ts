import { assertMembers } from '../core/assert-members.js'
import { invalidOption, LocalCloudError } from '../core/errors.js'
import type { JsonRecord } from '../core/json.js'
import type { Caller } from '../core/service.js'
import { assertOperation } from '../emulated-operations.js'
import { type Duration, milliseconds } from '../time/clock.js'
import { PARTIAL_OPERATIONS, PUT_EVENTS_ENTRY_CODES } from './partial-operations.js'

/** The calls that a fault applies to. */
export interface FaultTarget {
  /**
   * The service's name in IAM: `events`, `dynamodb`, `sqs`, `lambda`, `s3`, … `events` covers both kinds of event bus, and
   * `eventsv2` only custom ones.
   */
  readonly service: string
  /** The API's operation: `PutEvents`. @default - every operation of the service */
  readonly operation?: string
  /** Only calls from this caller: a function's path or ID, a service principal, or `user`. @default - any caller */
  readonly caller?: string
  /** Only calls to this table, queue, bus, function or bucket. Use its path, ID or name. @default - any */
  readonly resource?: string
}

/** When a fault applies to matching calls. Every condition that you set must hold. @default - always */
export interface FaultMoment {
  /** The probability, from 0 to 1. The local cloud's seed makes it repeatable. @default - every call */
  readonly share?: number
  /** Only the n-th call, starting at 1. Cannot be combined with `every`. */
  readonly nth?: number
  /** Every n-th call. */
  readonly every?: number
  /** The start, as a delay from now or a date. @default - immediately */
  readonly from?: Duration | Date
  /** The end (exclusive), as a delay from now or a date. @default - until it is removed */
  readonly to?: Duration | Date
  /** The maximum number of affected calls. @default - no limit */
  readonly times?: number
}

/**
 * Selects the failing entries of a batch, by index (from 0) or by content.
 * @default - each with a 50% chance, and at least one
 */
export type FailingEntries = readonly number[] | ((entry: JsonRecord, index: number) => boolean)

/** What a fault does to a call. */
export type FaultEffect =
  | {
      /** The service's own throttling error. */
      readonly kind: 'throttle'
    }
  | {
      /** The service's own internal error, with status 500. */
      readonly kind: 'server-error'
    }
  | {
      /** `ServiceUnavailable` with status 503. */
      readonly kind: 'unavailable'
    }
  | {
      /**
       * The call has no effect and gets no response. The connection stays open until the caller hangs up or the fault
       * ends or is removed. Then it is dropped.
       */
      readonly kind: 'time-out'
    }
  | {
      /** The connection is dropped before the service sees the request. */
      readonly kind: 'reset'
    }
  | {
      /** The call takes effect, but the connection is dropped before the response. */
      readonly kind: 'lost-answer'
    }
  | {
      /**
       * For `dynamodb`: each transaction holds its items for at least 10 ms of real time. A write or a transactional read
       * of such an item fails, as on AWS. Conditions such as `times` count only those calls. Other faults still apply.
       */
      readonly kind: 'conflict'
    }
  | {
      /** The call reaches the service after a delay. */
      readonly kind: 'latency'
      /** The delay, in the local cloud's time. */
      readonly latency: Duration
    }
  | {
      /** The call has no effect, and fails with an AWS error of your choice. */
      readonly kind: 'error'
      /** The error's code, as the SDK shows it in `error.name`: `AccessDeniedException`. */
      readonly code: string
      /** The response's HTTP status. @default 400 */
      readonly status?: number
      /** The error's message. @default 'Injected by the local cloud.' */
      readonly message?: string
    }
  | {
      /**
       * Some entries of a batch fail and the others succeed. Works for PutEvents, SQS batches and
       * BatchExecuteStatement. BatchWriteItem and BatchGetItem return the failed entries as unprocessed.
       */
      readonly kind: 'partial'
      /** The entries that fail, by index (from 0) or by content. @default - each with a 50% chance, and at least one */
      readonly entries?: FailingEntries
      /** Their error code. @default - an internal error of the service */
      readonly code?: string
      /** Their error message. @default - the message of the service's internal error */
      readonly message?: string
    }

/** A fault: which calls, when, and what happens to them. */
export type Fault = FaultTarget & FaultMoment & FaultEffect

/** The kinds of fault. */
export type FaultKind = FaultEffect['kind']

/** A fault that happened to a call. */
export interface StruckFault {
  /** What happened to the call. */
  readonly kind: FaultKind | 'crash'
  /** The service's name in IAM: `events`. */
  readonly service: string
  /** The API action: `PutEvents`. */
  readonly operation: string
  /** Who made the call. */
  readonly caller: Caller
  /** The time of the local cloud. */
  readonly at: Date
  /** For a partial failure, the indexes of the failed entries. */
  readonly entries?: readonly number[]
}

const MEMBERS = [
  'service',
  'operation',
  'caller',
  'resource',
  'share',
  'nth',
  'every',
  'from',
  'to',
  'times',
  'kind',
]

/** The members that each kind of fault has in addition to `MEMBERS`. */
const MEMBERS_OF_KIND: Readonly<Record<FaultKind, readonly string[]>> = {
  throttle: [],
  'server-error': [],
  unavailable: [],
  'time-out': [],
  reset: [],
  'lost-answer': [],
  conflict: [],
  latency: ['latency'],
  error: ['code', 'status', 'message'],
  partial: ['entries', 'code', 'message'],
}

/** @throws LocalCloudError naming the member that is wrong */
export function assertFault(fault: Fault): void {
  const kind: unknown = Object(fault).kind
  if (typeof kind !== 'string' || !Object.hasOwn(MEMBERS_OF_KIND, kind))
    throw invalidOption('kind', `one of ${Object.keys(MEMBERS_OF_KIND).join(', ')}`, kind)
  assertMembers('fault', fault, [...MEMBERS, ...MEMBERS_OF_KIND[fault.kind]])
  const { service, share, nth, every, times, from, to } = fault
  assertOperation(service, fault.operation)
  if (share !== undefined && !(typeof share === 'number' && share >= 0 && share <= 1))
    throw invalidOption('share', 'from 0 to 1', share)
  for (const [name, value] of Object.entries({ nth, every, times })) {
    if (value !== undefined && !(Number.isInteger(value) && value >= 1))
      throw invalidOption(name, 'a positive whole number', value)
  }
  if (nth !== undefined && every !== undefined)
    throw new LocalCloudError('Expected `nth` or `every`, got both.')
  assertSpan(from, to)
  if (fault.kind === 'conflict' && service !== 'dynamodb')
    throw invalidOption('service', 'dynamodb for a conflict', service)
  if (fault.kind === 'latency') milliseconds(fault.latency, 'latency')
  if (fault.kind === 'error') assertError(fault)
  if (fault.kind === 'partial') assertPartial(fault)
}

function assertSpan(from: Fault['from'], to: Fault['to']): void {
  const times = Object.entries({ from, to }).map(([name, value]) => {
    if (!(value instanceof Date)) return value === undefined ? undefined : milliseconds(value, name)
    if (Number.isNaN(value.getTime())) throw invalidOption(name, 'a valid Date', value)
    return value.getTime()
  })
  const [begin, end] = times
  const comparable = from instanceof Date === to instanceof Date
  if (begin !== undefined && end !== undefined && comparable && begin >= end)
    throw invalidOption('to', 'later than `from`', to)
}

function assertError({ code, status = 400 }: Fault & { kind: 'error' }): void {
  if (typeof code !== 'string' || !/^[A-Za-z][\w.]*$/.test(code))
    throw invalidOption('code', 'an AWS error code', code)
  if (!(Number.isInteger(status) && status >= 400 && status <= 599))
    throw invalidOption('status', 'from 400 to 599', status)
}

function assertPartial({ service, operation, code, entries }: Fault & { kind: 'partial' }): void {
  const known = Object.keys(PARTIAL_OPERATIONS)
  if (operation === undefined || !known.includes(`${service}:${operation}`))
    throw invalidOption('operation', `one of ${known.join(', ')}`, `${service}:${operation ?? '*'}`)
  const areEntries =
    typeof entries === 'function' ||
    (Array.isArray(entries) && entries.every((place) => Number.isInteger(place) && place >= 0))
  if (entries !== undefined && !areEntries)
    throw invalidOption('entries', 'a list of zero-based indexes, or a function', entries)
  // AWS lists the codes of a classic bus only, so `eventsv2` takes any.
  if (code !== undefined && service === 'events' && !PUT_EVENTS_ENTRY_CODES.includes(code))
    throw invalidOption('code', `one of ${PUT_EVENTS_ENTRY_CODES.join(', ')}`, code)
}
