import { AwsError } from '../core/errors.js'
import type { JsonRecord } from '../core/json.js'
import type { ApiCall } from '../core/service.js'
import { errorCodeOf } from '../gateway/error-response.js'
import { ConnectionReset, type GatewayResponse, jsonResponse, type Next } from '../gateway/gateway-message.js'
import { parseJsonBody } from '../gateway/protocols/json-target.js'
import { type Clock, milliseconds } from '../time/clock.js'
import type { FailingEntries, Fault } from './fault.js'
import { type EntryFailure, PARTIAL_OPERATIONS } from './partial-operations.js'

export interface FaultContext {
  readonly clock: Clock
  /** From 0 to below 1. */
  readonly random: () => number
  /** Aborted when the caller hangs up, the fault is removed, or the local cloud ends. */
  readonly signal: AbortSignal
  /** The latest time until which a connection may be held, in milliseconds since the epoch. */
  readonly heldUntil: number
  /** Called once it is certain that the fault affects the call. */
  readonly struck: (entries?: readonly number[]) => void
}

/** @throws AwsError, ConnectionReset */
export async function applyFault(
  fault: Exclude<Fault, { kind: 'conflict' }>,
  call: ApiCall,
  next: Next,
  context: FaultContext,
): Promise<GatewayResponse> {
  if (fault.kind === 'partial') return failPartly(fault, call, next, context)
  context.struck()
  switch (fault.kind) {
    case 'throttle':
      throw throttlingError(call.service)
    case 'server-error':
      throw internalError(call.service)
    case 'unavailable':
      throw unavailableError()
    case 'error':
      throw new AwsError(fault.code, fault.message ?? 'Injected by the local cloud.', fault.status)
    case 'reset':
      throw new ConnectionReset()
    case 'lost-answer':
      await next()
      throw new ConnectionReset()
    case 'latency':
      await call.idle(() => context.clock.sleep(milliseconds(fault.latency), context.signal))
      return next()
    case 'time-out':
      await call.idle(() => held(context))
      throw new ConnectionReset()
  }
}

/** Holds a call until the fault ends. The wait is on the clock, so that blocked callers can retry at that moment. */
async function held({ clock, signal, heldUntil }: FaultContext): Promise<void> {
  if (heldUntil !== Number.POSITIVE_INFINITY) return clock.sleep(heldUntil - clock.now(), signal)
  if (signal.aborted) return
  await new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }))
}

async function failPartly(
  fault: Fault & { kind: 'partial' },
  call: ApiCall,
  next: Next,
  { random, struck }: FaultContext,
): Promise<GatewayResponse> {
  const entries = PARTIAL_OPERATIONS[`${call.service}:${call.operation}`]?.entries(call.input) ?? []
  const failed = entries.length === 0 ? new Set<number>() : failingPlaces(entries, fault.entries, random)
  if (failed.size > 0) struck([...failed])
  return failEntries(call, next, failed, fault)
}

/** Fails the entries of a batch that have these indexes, and sends the others. */
export async function failEntries(
  call: ApiCall,
  next: Next,
  failed: ReadonlySet<number>,
  failure: EntryFailure,
): Promise<GatewayResponse> {
  const { input } = call
  const operation = PARTIAL_OPERATIONS[`${call.service}:${call.operation}`]
  if (operation === undefined || failed.size === 0) return next()
  const rest = new Set(operation.entries(input).keys())
  for (const place of failed) rest.delete(place)
  if (rest.size === 0) return jsonResponse(operation.answer(input, {}, failed, failure))
  const response = await next(operation.keep(input, rest))
  if (errorCodeOf(response) !== undefined) return response
  // DynamoDB's checksum covers only the original body.
  const { 'x-amz-crc32': _checksum, ...headers } = response.headers
  return jsonResponse(operation.answer(input, parseJsonBody(response.body), failed, failure), 200, headers)
}

function failingPlaces(
  entries: readonly JsonRecord[],
  chosen: FailingEntries | undefined,
  random: () => number,
): ReadonlySet<number> {
  if (chosen === undefined) {
    const places = entries.flatMap((_entry, place) => (random() < 0.5 ? [place] : []))
    return new Set(places.length > 0 ? places : [Math.floor(random() * entries.length)])
  }
  const fails =
    typeof chosen === 'function' ? chosen : (_entry: JsonRecord, place: number) => chosen.includes(place)
  return new Set(entries.flatMap((entry, place) => (fails(entry, place) ? [place] : [])))
}

type ErrorForm = readonly [code: string, statusCode: number, message: string]

const RATE: string = 'Rate exceeded'

/**
 * Each service's throttling error. Tables here are on demand, so DynamoDB uses the code for on-demand tables. To get
 * the error of a provisioned table, inject `{ kind: 'error', code: 'ProvisionedThroughputExceededException' }`.
 * https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/Programming.Errors.html
 * https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_SendMessage.html
 * https://docs.aws.amazon.com/lambda/latest/api/API_Invoke.html
 * https://docs.aws.amazon.com/AmazonS3/latest/API/ErrorResponses.html
 */
const THROTTLES: Readonly<Record<string, ErrorForm>> = {
  dynamodb: [
    'ThrottlingException',
    400,
    'Throughput exceeds the current capacity of your table or index. DynamoDB is automatically scaling your table or index so please try again shortly.',
  ],
  events: ['ThrottlingException', 400, RATE],
  eventsv2: ['ThrottlingException', 429, 'Rate exceeded.'],
  sqs: ['RequestThrottled', 403, 'The request was denied due to request throttling.'],
  lambda: ['TooManyRequestsException', 429, 'Rate Exceeded.'],
  scheduler: ['ThrottlingException', 429, RATE],
  s3: ['SlowDown', 503, 'Please reduce your request rate.'],
  cloudwatch: ['Throttling', 400, RATE],
  cloudformation: ['Throttling', 400, RATE],
  sts: ['Throttling', 400, RATE],
}

const INTERNAL: string = 'An internal error occurred.'

/** The error with status 500 in each service's API model, for the services that have one. */
const INTERNAL_ERRORS: Readonly<Record<string, ErrorForm>> = {
  dynamodb: ['InternalServerError', 500, INTERNAL],
  events: ['InternalException', 500, INTERNAL],
  eventsv2: ['InternalException', 500, INTERNAL],
  lambda: ['ServiceException', 500, INTERNAL],
  scheduler: ['InternalServerException', 500, INTERNAL],
  s3: ['InternalError', 500, 'We encountered an internal error. Please try again.'],
  cloudwatch: ['InternalServiceFault', 500, INTERNAL],
}

function throttlingError(service: string): AwsError {
  return awsError(THROTTLES[service] ?? ['ThrottlingException', 400, RATE])
}

function internalError(service: string): AwsError {
  return awsError(INTERNAL_ERRORS[service] ?? ['InternalFailure', 500, INTERNAL])
}

/** https://docs.aws.amazon.com/eventbridge/latest/APIReference/CommonErrors.html */
function unavailableError(): AwsError {
  return new AwsError(
    'ServiceUnavailable',
    'The request has failed due to a temporary failure of the server.',
    503,
  )
}

function awsError([code, statusCode, message]: ErrorForm): AwsError {
  return new AwsError(code, message, statusCode)
}
