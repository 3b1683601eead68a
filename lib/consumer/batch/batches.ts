// Runs a batch handler. Each message takes the usual path, with its own retries, span and dead letter. The messages meet
// only where a single handler would start. There they are cut into runs, which commit one after the other.
//
// If a run fails, nothing says which event is to blame. So each half runs by itself, down to single events.

import { isOutboxError, type OutboxError } from '../../errors.js'
import { ambientCause, type Cause } from '../../event/context.js'
import { watchLateWrites } from '../../outbox/late-write.js'
import { warnOfReturnedEvents } from '../../outbox/lost-events.js'
import type { Transaction } from '../../outbox/transaction.js'
import { observeUserCode } from '../../telemetry/channels.js'
import type { Tracing } from '../../telemetry/tracing.js'
import { chunk, groupBy } from '../../util/collections.js'
import type { ConsumerReport } from '../consumer-report.js'
import type { Handled, TransactionalInbox } from '../inbox/transactional-inbox.js'
import type { Delivery } from '../message/delivery.js'
import type { Invocation } from '../message/invocation.js'
import type { Metadata } from '../message/message.js'
import { byAggregate } from '../message/order.js'
import type { ReceivedMessage } from '../message/queue-record.js'
import type { ConsumedEvent } from '../message/subscription.js'
import { Gathering } from './gathering.js'
import { canBlameOneEvent, nextRunSize } from './run-rules.js'

export interface BatchSettings {
  readonly maxEvents: number
  readonly handler: (events: ConsumedEvent[], tx: Transaction) => unknown
}

/** An event that is ready for the handler. */
interface ReadyEvent extends Pick<Delivery, 'signal' | 'attempt' | 'isLastTry'> {
  readonly metadata: Metadata
  readonly cause: Cause
  /** Returns the event as it was published, whatever an earlier run has done to it. */
  readonly build: () => ConsumedEvent
  readonly onLate: (error: OutboxError) => void
}

interface Member extends ReadyEvent {
  readonly resolve: (handled: Handled) => void
  readonly reject: (error: unknown) => void
}

/** Called if all events of a run have succeeded, although that run had failed. */
type OnHiddenError = (error: unknown, events: number) => void

export class Batches {
  readonly #settings: BatchSettings
  readonly #inbox: TransactionalInbox
  readonly #tracing: Tracing | undefined
  readonly #gatherings = new WeakMap<Invocation, Gathering<Member>>()

  constructor(settings: BatchSettings, inbox: TransactionalInbox, tracing: Tracing | undefined) {
    this.#settings = settings
    this.#inbox = inbox
    this.#tracing = tracing
  }

  /** Starts all messages at once, so that they can meet. Only the copies of one event are a group, and wait for each other. */
  gather<Result>(
    messages: readonly ReceivedMessage[],
    handleGroup: (group: readonly ReceivedMessage[]) => Promise<Result>,
    { invocation, report }: { readonly invocation: Invocation; readonly report: ConsumerReport },
  ): Promise<Result[]> {
    const groups = groupBy(
      byAggregate(messages).flat(),
      ({ message, record }) => message?.metadata.eventId ?? record,
    )
    // A redelivered message joins later than a new one, so the order of joining means nothing.
    const places = new Map([...groups.keys()].map((eventId, place) => [eventId, place]))
    const placeOf = ({ metadata }: Member): number => places.get(metadata.eventId) ?? 0
    let hasWarned = false
    const onHiddenError: OnHiddenError = (error, events) => {
      if (!hasWarned) report.hiddenError(error, events)
      hasWarned = true
    }
    const gathering = new Gathering<Member>(groups.size, (members) => {
      // Each message has a timer of its own. No run may start between the first and the last of them.
      const signal = AbortSignal.any(members.map((member) => member.signal))
      const inOrder = members.sort((a, b) => placeOf(a) - placeOf(b)).map((member) => ({ ...member, signal }))
      void this.#runAll(inOrder, onHiddenError)
    })
    this.#gatherings.set(invocation, gathering)
    return Promise.all(
      [...groups.values()].map((group) => handleGroup(group).finally(() => gathering.leave())),
    )
  }

  isGathering(invocation: Invocation): boolean {
    return this.#gatherings.has(invocation)
  }

  /** Runs the calls that follow a message's failure. The other messages don't wait for them. */
  settle<Result>(invocation: Invocation, work: () => Promise<Result>): Promise<Result> {
    return this.#gatherings.get(invocation)?.whileAbsent(work) ?? work()
  }

  /** Outside `gather`, the event runs alone. @throws what the handler or its commit has thrown for this event */
  handle(event: ReadyEvent, invocation: Invocation): Promise<Handled> {
    const cause = { ...event.cause, span: this.#tracing?.traceparent() }
    return new Promise((resolve, reject) => {
      const member = { ...event, cause, resolve, reject }
      const gathering = this.#gatherings.get(invocation)
      if (gathering === undefined) void this.#runOrSplit([member])
      else gathering.join(member)
    })
  }

  async #runAll(waiting: Member[], onHiddenError: OnHiddenError): Promise<void> {
    let largestCommit = 0
    while (waiting.length > 0) {
      const size = nextRunSize(waiting, this.#settings.maxEvents, largestCommit)
      largestCommit = Math.max(largestCommit, await this.#runOrSplit(waiting.splice(0, size), onHiddenError))
    }
  }

  /** Settles every member, and never throws. Returns the most events that one commit had. */
  async #runOrSplit(members: readonly Member[], onHiddenError?: OnHiddenError): Promise<number> {
    let pending = members
    const leaveOutDuplicates = (unhandled: readonly Member[]): void => {
      for (const member of pending) if (!unhandled.includes(member)) member.resolve({ kind: 'duplicate' })
      pending = unhandled
    }
    try {
      leaveOutDuplicates(await this.#commit(members, leaveOutDuplicates))
      for (const { resolve } of pending) resolve({ kind: 'handled' })
      return pending.length
    } catch (error) {
      const isShared = pending.length > 1
      const aborted = pending.find(({ signal }) => signal.aborted)?.signal
      if (isShared && aborted === undefined && canBlameOneEvent(error))
        return this.#split(pending, error, onHiddenError)
      // Without time for a split, a handler's `PermanentError` must not count for all of these events.
      for (const { reject } of pending) reject(isShared && aborted ? aborted.reason : error)
      return 0
    }
  }

  async #split(members: readonly Member[], error: unknown, onHiddenError?: OnHiddenError): Promise<number> {
    let unsettled = members.length
    const watch = (member: Member): Member => ({
      ...member,
      resolve: (handled) => {
        unsettled -= 1
        // A condition also fails if another writer was faster, which is not a bug.
        if (unsettled === 0 && !isOutboxError(error, 'CONDITION_FAILED'))
          onHiddenError?.(error, members.length)
        member.resolve(handled)
      },
    })
    let largestCommit = 0
    for (const half of chunk(members.map(watch), Math.ceil(members.length / 2)))
      largestCommit = Math.max(largestCommit, await this.#runOrSplit(half, onHiddenError))
    return largestCommit
  }

  /** Returns the members that it has committed. @param onRun gets those that are not duplicates, before each try */
  async #commit(
    members: readonly Member[],
    onRun: (unhandled: readonly Member[]) => void,
  ): Promise<readonly Member[]> {
    assertInTime(members)
    let causes: readonly Cause[] = []
    const commit = (): Promise<readonly Member[]> =>
      ambientCause.runBatch(
        () => causes,
        () =>
          this.#inbox.handleTogether(members, (unhandled, tx) => {
            onRun(unhandled)
            causes = unhandled.map(({ cause }) => cause)
            return this.#callHandler(unhandled, tx)
          }),
      )
    const traced = { events: members.map(({ cause }) => cause), signal: members[0]?.signal }
    return this.#tracing?.processBatch?.(traced, commit) ?? commit()
  }

  async #callHandler(members: readonly Member[], tx: Transaction): Promise<void> {
    assertInTime(members)
    const [{ metadata, signal }] = members as readonly [Member]
    const onLate = (error: OutboxError): void => {
      for (const member of members) member.onLate(error)
    }
    watchLateWrites(tx, { event: members.length === 1 ? metadata : undefined, onLate })
    const events = members.map(({ build }) => build())
    const run = { signal, isLastTry: members.every(({ isLastTry }) => isLastTry) }
    warnOfReturnedEvents(await observeUserCode('handler', run, () => this.#settings.handler(events, tx)), tx)
  }
}

/** A run can go on after its messages were given back, even in a later invocation. */
function assertInTime(members: readonly Member[]): void {
  for (const { signal } of members) signal.throwIfAborted()
}
