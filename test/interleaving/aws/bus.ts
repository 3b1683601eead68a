import {
  type PutEventsCommandInput,
  type PutEventsCommandOutput,
  type PutEventsResultEntry,
  ResourceNotFoundException,
} from '@aws-sdk/client-eventbridge'
import { HEARTBEAT } from '../../../lib/telemetry/names.js'
import { awsError } from '../../support/delivery/event-bridge.js'
import { INVARIANT } from '../../support/invariants.js'
import type { EventRecord } from '../checks/event-record.js'
import { idOf, type Observer } from '../checks/observer.js'
import type { EntryResult, Worker } from '../workers/workers.js'
import type { CallContext } from './calls.js'

/**
 * Why an event keeps failing. With `failsWholeCall`, EventBridge refuses every call that contains it. With
 * `crashesSender`, the process that sends it dies.
 */
export type Poison = 'malformed' | 'refused' | 'denied' | 'internal' | 'failsWholeCall' | 'crashesSender'

export const POISONS: readonly Poison[] = [
  'malformed',
  'refused',
  'malformed',
  'failsWholeCall',
  'refused',
  'internal',
  'malformed',
  'denied',
  'refused',
  'crashesSender',
]

const CODES: Readonly<Record<Exclude<EntryResult, 'accepted'>, string>> = {
  malformed: 'MalformedDetail',
  refused: 'InvalidArgument',
  denied: 'NotAuthorizedForDetailTypeException',
  internal: 'InternalFailure',
  throttled: 'ThrottlingException',
}

/** A worker may only publish if it saw that the bus exists within this many milliseconds. */
const MAX_BUS_CHECK_AGE = 60_000

/** A fake EventBridge, with outages and events that keep failing. */
export class Bus {
  exists = true
  outage: 'none' | 'throttled' | 'down' | 'denied' = 'none'
  readonly poison: Map<string, Poison> = new Map()
  readonly #observer: Observer
  readonly #now: () => number

  constructor(observer: Observer, now: () => number) {
    this.#observer = observer
    this.#now = now
  }

  crashesCaller({ Entries = [] }: PutEventsCommandInput): boolean {
    return Entries.some((entry) => this.poison.get(idOf(entry)) === 'crashesSender')
  }

  /** Returns the events' short names, for the history. */
  namesOf({ Entries = [] }: PutEventsCommandInput): string {
    return Entries.map((entry) => this.#observer.findById(idOf(entry))?.name ?? 'heartbeat').join(' ')
  }

  describe(): object {
    if (!this.exists) throw new ResourceNotFoundException({ message: 'There is no such bus', $metadata: {} })
    return {}
  }

  /** @param seenAt when the caller last saw that the bus exists */
  put(
    { Entries = [] }: PutEventsCommandInput,
    { worker, failureBits, getsResponse, isOrphan }: CallContext,
    seenAt: number,
  ): PutEventsCommandOutput {
    if (this.outage !== 'none') throw outageError(this.outage)
    const events = Entries.map((entry) => this.#observer.findById(idOf(entry)))
    const breaks = events.some(
      (event) => event !== undefined && this.poison.get(event.id) === 'failsWholeCall',
    )
    if (breaks) {
      if (getsResponse && events.length === 1) this.#reportResult(worker, events[0], 'refused')
      throw awsError('ValidationException', 400, 'Something is wrong')
    }
    const entryResults = events.map((event, index) => this.#resultFor(event, index, failureBits))
    this.#markPartialFailures(events, entryResults)
    const entries = Entries.map((entry, index): PutEventsResultEntry => {
      const result = entryResults[index] ?? 'internal'
      if (result !== 'accepted') {
        if (getsResponse) this.#reportResult(worker, events[index], result)
        return { ErrorCode: CODES[result], ErrorMessage: 'Not this one' }
      }
      if (entry.DetailType !== HEARTBEAT.detailType) {
        if (this.exists) this.#observer.published(worker, entry, !getsResponse && !isOrphan)
        else if (getsResponse) this.#sendToMissingBus(worker, events[index], seenAt)
        if (getsResponse) this.#reportResult(worker, events[index], result)
      }
      return { EventId: `accepted-${index}` }
    })
    const failed = entryResults.filter((result) => result !== 'accepted').length
    return { FailedEntryCount: failed, Entries: entries, $metadata: {} }
  }

  #resultFor(event: EventRecord | undefined, index: number, failureBits: number): EntryResult {
    const poison = event === undefined ? undefined : this.poison.get(event.id)
    if (poison !== undefined && poison !== 'failsWholeCall' && poison !== 'crashesSender') return poison
    if (((failureBits >> index) & 1) === 0) return 'accepted'
    return (failureBits >> 10) % 2 === 0 ? 'throttled' : 'internal'
  }

  #reportResult(worker: Worker, event: EventRecord | undefined, result: EntryResult): void {
    if (event === undefined) return
    this.#observer.receivedResult(worker, event, result)
    // A malformed event no longer blocks later ones, even before its row is DEAD.
    if (result === 'malformed') event.hasLeftRelay = true
  }

  /** If an entry fails while others in its call succeed, later events may overtake it. */
  #markPartialFailures(
    events: readonly (EventRecord | undefined)[],
    entryResults: readonly EntryResult[],
  ): void {
    if (!entryResults.includes('accepted')) return
    for (const [index, event] of events.entries())
      if (event !== undefined && entryResults[index] !== 'accepted') event.failedInPart = true
  }

  /** PutEvents to a missing bus reports success, but the event is lost. */
  #sendToMissingBus(worker: Worker, event: EventRecord | undefined, seenAt: number): void {
    if (event === undefined) return
    event.sentToMissingBus += 1
    this.#observer.count('sent to a missing bus')
    if (this.#now() - seenAt > MAX_BUS_CHECK_AGE)
      this.#observer.violate(INVARIANT.busSeen, `${worker.name}: ${event.name}`)
  }
}

function outageError(outage: 'throttled' | 'down' | 'denied'): Error {
  if (outage === 'throttled') return awsError('ThrottlingException', 400, 'Rate exceeded.')
  if (outage === 'denied') return awsError('AccessDeniedException', 400, 'Not allowed')
  return awsError('InternalException', 500, 'Service Unavailable')
}
