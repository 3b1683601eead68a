import type { SQSBatchResponse, SQSEvent, SQSRecord } from 'aws-lambda'
import type { KeyNames } from '../environment.js'
import { errorName, oneLine } from '../errors.js'
import { applyChanges } from '../store/apply-changes.js'
import { ownerOf, PENDING_OWNERS } from '../store/layout.js'
import type { OutboxStore, RowState } from '../store/outbox-store.js'
import { fenceTime, keyText, type RowIdentity, type RowKey, regionIn, rowIdentity } from '../store/row.js'
import { METRIC } from '../telemetry/names.js'
import type { TelemetrySink } from '../telemetry/sink.js'
import type { Clock, InvocationContext } from '../util/clock.js'
import { mapConcurrently } from '../util/collections.js'
import { redriveChange } from './redrive-change.js'
import { type RedriveRequest, readRedriveMessage } from './redrive-message.js'

export interface RedriveOptions {
  readonly store: OutboxStore
  readonly telemetry: TelemetrySink
  readonly clock: Clock
  readonly random: () => number
  readonly tableName: string
  readonly keys: KeyNames
}

/** What happened to a message. `settled` means that there is nothing left to redrive. */
type Result =
  | { readonly kind: 'redriven' }
  | { readonly kind: 'settled'; readonly outcome: string }
  | { readonly kind: 'refused'; readonly fault: string }
  | { readonly kind: 'failed'; readonly errorCode: string }

/**
 * Without the row, nobody can tell whether the event was delivered, and the notice may be its last copy. Refusing the
 * message raises an alarm and returns it to the dead-letter queue, where a person can decide.
 */
const ROW_IS_GONE: Result = {
  kind: 'refused',
  fault:
    'Its row no longer exists, so it may be the last copy of the event. When it is back in the dead-letter queue, run `outbox orphans send <eventId>` or `outbox orphans drop <eventId>`',
}

const CONCURRENT_MESSAGES = 5

/** How many milliseconds one row's write is retried. The limit leaves time for the other messages. */
const RETRY_BUDGET = 5_000

/** Milliseconds reserved at the end of the invocation, so that a running attempt can finish and the response be sent. */
const ANSWER_RESERVE = 5_000

/**
 * Consumes the redrive queue, and returns dead rows to the sweeper, due immediately. SQS retries each failed message,
 * and moves it back to the dead-letter queue after maxReceiveCount. The write is conditional on the message's `diedAt`,
 * so duplicate or concurrent messages cause only one redelivery.
 */
export class Redrive {
  readonly #options: RedriveOptions

  constructor(options: RedriveOptions) {
    this.#options = options
  }

  async handle(event: SQSEvent, context: InvocationContext): Promise<SQSBatchResponse> {
    const end = this.#options.clock.now() + context.getRemainingTimeInMillis() - ANSWER_RESERVE
    const results = await mapConcurrently(event.Records, (record) => this.#take(record, end), {
      concurrency: CONCURRENT_MESSAGES,
    })
    const again = event.Records.filter((_, index) => comesAgain(results[index]))
    return { batchItemFailures: again.map(({ messageId }) => ({ itemIdentifier: messageId })) }
  }

  async #take(record: SQSRecord, end: number): Promise<Result> {
    const message = readRedriveMessage(record.body, this.#options)
    if (message.kind === 'request') {
      const { request } = message
      const result = await this.#redriveOrFail(request, record, end)
      this.#report(result, record, rowIdentity(request.key))
      return result
    }
    const result: Result =
      message.kind === 'notDead'
        ? { kind: 'settled', outcome: 'notDead' }
        : { kind: 'refused', fault: message.fault }
    this.#report(result, record)
    return result
  }

  async #redriveOrFail(request: RedriveRequest, record: SQSRecord, end: number): Promise<Result> {
    try {
      if (this.#options.clock.now() >= end) return { kind: 'failed', errorCode: 'OutOfTime' }
      return await this.#redrive(request, record, end)
    } catch (error) {
      return { kind: 'failed', errorCode: errorName(error) }
    }
  }

  async #redrive(
    { key, diedAt, requestedBy }: RedriveRequest,
    record: SQSRecord,
    end: number,
  ): Promise<Result> {
    const { store, clock, random } = this.#options
    const state = await this.#read(key, diedAt)
    if ('kind' in state) return state
    const identity = rowIdentity(key)
    const shard = String(state.shard)
    if (identity === undefined || state.status !== 'DEAD' || regionIn(shard) === undefined)
      return {
        kind: 'refused',
        fault: 'Expected the row to have the status and the `obShard` of a dead letter',
      }
    if (state.diedAt !== diedAt)
      return {
        kind: 'refused',
        fault: "Expected `diedAt` to match the row's `obDiedAt`, got a different time",
      }

    const now = clock.now()
    const change = redriveChange({ key, identity, shard, diedAt }, now, redrivenBy(record, requestedBy))
    const until = Math.min(now + RETRY_BUDGET, end)
    const [result] = await applyChanges([change], {
      store,
      clock,
      random,
      until,
    })
    if (result?.kind === 'done') return { kind: 'redriven' }
    if (result?.kind !== 'condition-failed')
      return { kind: 'failed', errorCode: result?.errorCode ?? 'NoAnswer' }
    // Usually another worker was faster, but the row may also have been deleted or edited since it was read.
    const changed = await this.#read(key, diedAt)
    return 'kind' in changed ? changed : { kind: 'failed', errorCode: 'RowChanged' }
  }

  /** Returns the row's state if it may still need the redrive. Otherwise it returns the message's result. */
  async #read(key: RowKey, diedAt: string): Promise<RowState | Result> {
    const { states, unread } = await this.#options.store.lookUp([key])
    if (unread.size > 0) return { kind: 'failed', errorCode: 'UnprocessedKeys' }
    const state = states.get(keyText(key))
    if (state === undefined) return ROW_IS_GONE
    const outcome = settledAs(state, diedAt)
    return outcome === undefined ? state : { kind: 'settled', outcome }
  }

  #report(result: Result, { messageId }: SQSRecord, identity?: RowIdentity): void {
    const { telemetry } = this.#options
    const fields = { ...identity, messageId }
    switch (result.kind) {
      case 'redriven':
        telemetry.count(METRIC.redriven, 1)
        telemetry.info('A dead letter was redriven', fields)
        break
      case 'settled':
        telemetry.count(METRIC.redriveSettled, 1)
        telemetry.info('A message had nothing to redrive', { ...fields, outcome: result.outcome })
        break
      case 'refused':
        telemetry.count(METRIC.redriveRefused, 1)
        telemetry.error(`A redrive message was refused. ${result.fault}`, fields)
        break
      case 'failed':
        telemetry.count(METRIC.redriveFailed, 1)
        telemetry.error('A dead letter could not be redriven yet', {
          ...fields,
          errorCode: result.errorCode,
        })
        break
    }
  }
}

/**
 * Why the redrive is no longer needed. Undefined if it may still be needed, or if the row was edited so that no worker
 * would find it.
 */
function settledAs({ status, shard, diedAt }: RowState, wanted: string): string | undefined {
  if (status === 'PUBLISHED') return 'published'
  if (status === 'PENDING') return isAwaitingDelivery(shard) ? 'redriven' : undefined
  return diedAt !== undefined && fenceTime(diedAt) > fenceTime(wanted) ? 'diedAgain' : undefined
}

/** Whether the shard belongs to an owner that delivers pending rows. */
function isAwaitingDelivery(shard: string | undefined): boolean {
  return PENDING_OWNERS.some((owner) => owner === ownerOf(shard))
}

function comesAgain(result: Result | undefined): boolean {
  return result === undefined || result.kind === 'refused' || result.kind === 'failed'
}

/** This is long enough for an assumed role's name and session, and keeps rows small. */
const MAX_CHARACTERS = 256

/** The message attribute in which a program can name the person who requested the redrive. */
export const REQUESTED_BY_ATTRIBUTE = 'requestedBy'

/**
 * Who is recorded as having asked for the redrive: the name in the message's body or attribute, or else the SQS sender
 * and the queue. The queue is included because a message moved in the console may still name the relay as its sender.
 * This is not proof, because a sender can give any name.
 */
function redrivenBy(record: SQSRecord, requestedBy: string | undefined): string {
  const named = requestedBy ?? record.messageAttributes?.[REQUESTED_BY_ATTRIBUTE]?.stringValue
  const queue = `sqs:${record.eventSourceARN.split(':').at(-1)}`
  const sender = record.attributes?.SenderId
  return line(named ?? '') || line(sender === undefined ? queue : `${sender} via ${queue}`)
}

function line(text: string): string {
  return [...oneLine(text)].slice(0, MAX_CHARACTERS).join('')
}
