// One consumer's account: a count for each event that is decided, and a list of those that are still open.

import type { Clock } from '../../../lib/util/clock.js'
import { chunk, mapConcurrently } from '../../../lib/util/collections.js'
import { COUNT_LAG } from '../shared/aws/unseen-messages.js'
import { compareTimes } from '../shared/events/places.js'
import type { Span } from '../shared/rows/retention-periods.js'
import { sortForSending } from './checked-event.js'
import type { ClassifiedEvent, ConsumerSnapshot, SubscribedEvent } from './consumer-snapshot.js'
import type { InboxUse } from './inbox-use.js'
import { type Backlog, compareWithQueueDepth, type Loss, wasDue } from './verdict.js'
import { type ConsumerResult, type Counts, NO_EVENTS } from './verification.js'

/** By this age, an event has crossed the bus and shows in SQS's counts. It is also the longest wait. Milliseconds. */
export const MAX_TRANSIT_MS: number = COUNT_LAG + 20_000
const FIRST_PAUSE = 1_000
const LONGEST_PAUSE = 15_000

/** The most open events to remember. */
export const MAX_OPEN = 50_000
const TOO_MANY = `one run follows up only the oldest ${MAX_OPEN} that are not handled`
export const OLD_CODE =
  'a version of its function recorded nothing, and may have handled them without `createConsumer`'
export const OTHER_READER =
  'messages left its queue without reaching `createConsumer`, so other code may have handled them'
const ONLY_COPIES =
  'it holds more events than its queue has messages, so some will run only if their gap is filled soon'

/** Events per call, and calls at a time. */
export const BATCH_SIZE = 100
export const CONCURRENT_BATCHES = 8
const MAX_NAMED = 20

/** How an account reads its consumer. */
export interface Reader {
  readonly snapshot: () => Pick<ConsumerSnapshot, 'classify'>
  readonly backlog: () => Promise<Backlog>
  readonly inboxUse: Pick<InboxUse, 'addRecord' | 'recordingSince' | 'soleReaderSince'>
}

export interface ReconcileResult extends Omit<ConsumerResult, 'name' | 'error' | 'missing'> {
  readonly missing: readonly ClassifiedEvent[]
  /** When the first and the last event that other code may have taken were published. */
  readonly taken?: Span
}

interface Weight {
  readonly outstanding: number
  readonly loss: Loss
  /** Whether the queue is too short to have the held events. A held copy outlives its message. */
  readonly lacksHeld: boolean
}

/** Its methods throw what the reader throws. */
export class ConsumerReconciler {
  readonly #reader: Reader
  readonly #firstLook: Pick<ConsumerSnapshot, 'classify'>
  readonly #counts: Counts = { ...NO_EVENTS }
  readonly #unknown: Map<string, { reason: string; events: number; eventIds: string[] }> = new Map()
  readonly #open: ClassifiedEvent[] = []
  #withFormerEffects = 0
  #taken?: Span

  constructor(reader: Reader) {
    this.#reader = reader
    this.#firstLook = reader.snapshot()
  }

  async addEvents(events: readonly SubscribedEvent[]): Promise<void> {
    await this.#classify(events, this.#firstLook)
    // The margin saves a sort for each page.
    if (this.#open.length > MAX_OPEN * 1.2) this.#keepOldest()
  }

  /** Looks at the open events again until each is handled or lost, or the time is up. */
  async finish(clock: Clock, onWait: (events: number) => void): Promise<ReconcileResult> {
    const { inboxUse } = this.#reader
    const deadline = clock.now() + MAX_TRANSIT_MS
    this.#keepOldest()
    for (let pause = FIRST_PAUSE; this.#open.length > 0; pause = Math.min(2 * pause, LONGEST_PAUSE)) {
      const [before, startedAt] = [this.#awaited(), clock.now()]
      const backlog = await this.#lookAgain()
      // These doubts come last, because any other event's record can remove them.
      await this.#doubtOlder((oldest) => inboxUse.recordingSince(oldest), OLD_CODE)
      const { loss, outstanding } = this.#weigh(backlog, startedAt)
      const awaited = this.#awaited()
      // While the consumer still works some of them off, waiting makes the list more exact.
      const isDecided = 'atLeast' in loss && outstanding === awaited && awaited === before
      if (isDecided || awaited === 0 || startedAt >= deadline) {
        // The metrics are approximate, so they may only withdraw a loss, and never fail a healthy consumer.
        if ('atLeast' in loss)
          await this.#doubtOlder((oldest) => inboxUse.soleReaderSince(oldest), OTHER_READER)
        return this.#balance(this.#weigh(backlog, startedAt))
      }
      onWait(awaited)
      await clock.sleep(Math.max(0, Math.min(pause, deadline - clock.now())))
    }
    return this.#balance({ loss: { atLeast: 0 }, lacksHeld: false })
  }

  /** A handled event leaves the queue, and a redriven one enters it. So this counts before and after, and takes the higher. */
  async #lookAgain(): Promise<Backlog> {
    const before = await this.#reader.backlog()
    await this.#classify(this.#open.splice(0), this.#reader.snapshot())
    const after = await this.#reader.backlog()
    return { ...before, queued: Math.max(before.queued, after.queued) }
  }

  async #classify(
    events: readonly SubscribedEvent[],
    look: Pick<ConsumerSnapshot, 'classify'>,
  ): Promise<void> {
    const judgeBatch = async (batch: SubscribedEvent[]): Promise<void> => {
      for (const one of await look.classify(batch))
        if (isOpen(one)) this.#open.push(one)
        else this.#count(one)
    }
    await mapConcurrently(chunk(events, BATCH_SIZE), judgeBatch, { concurrency: CONCURRENT_BATCHES })
  }

  /** Gives up on the outstanding events that were published before the inbox can be trusted. */
  async #doubtOlder(trustedSince: (oldest: number) => Promise<number>, reason: string): Promise<void> {
    const isOutstanding = ({ verdict }: ClassifiedEvent): boolean => verdict.kind === 'outstanding'
    const oldest = this.#open
      .filter(isOutstanding)
      .reduce((min, { event }) => Math.min(min, event.publishedAt), Number.POSITIVE_INFINITY)
    const since = await trustedSince(oldest)
    for (const one of this.#open.splice(0))
      if (isOutstanding(one) && one.event.publishedAt < since) this.#doubt(one, reason)
      else this.#open.push(one)
  }

  /** Compares the open events with the backlog. The newest are left out, because SQS may not count them yet. */
  #weigh(backlog: Backlog, now: number): Weight {
    const settled = this.#open.filter(({ event }) => event.publishedAt <= now - MAX_TRANSIT_MS)
    const outstanding = settled.filter(({ verdict }) => verdict.kind === 'outstanding').length
    const held = settled.filter(({ verdict }) => verdict.kind === 'held').length
    return {
      outstanding,
      loss: compareWithQueueDepth(outstanding, held, backlog),
      lacksHeld: held > backlog.queued,
    }
  }

  #awaited(): number {
    return this.#open.filter(({ verdict }) => verdict.kind !== 'held').length
  }

  #keepOldest(): void {
    this.#open.sort((a, b) => compareTimes(a.event, b.event))
    for (const one of this.#open.splice(MAX_OPEN)) this.#count(one)
  }

  #balance({ loss, lacksHeld }: Omit<Weight, 'outstanding'>): ReconcileResult {
    const missing: ClassifiedEvent[] = []
    for (const one of this.#open) {
      const { kind } = one.verdict
      if (kind === 'held' && lacksHeld) this.#doubt(one, ONLY_COPIES)
      else if (kind !== 'outstanding') this.#count(one)
      else if ('doubt' in loss) this.#doubt(one, loss.doubt)
      else missing.push(one)
    }
    return {
      counts: { ...this.#counts, missing: missing.length },
      missing: sortForSending(missing),
      lostAtLeast: 'doubt' in loss ? 0 : loss.atLeast,
      unknown: [...this.#unknown.values()],
      withFormerEffects: this.#withFormerEffects,
      taken: this.#taken,
    }
  }

  /** Ends the follow-up of an event. */
  #count(one: ClassifiedEvent): void {
    const { event, record, verdict } = one
    this.#reader.inboxUse.addRecord(event.publishedAt, record)
    if (record.kind === 'handled' && record.isOfFormerEffects) this.#withFormerEffects += 1
    if (verdict.kind === 'unknown') this.#doubt(one, verdict.reason)
    else if (verdict.kind === 'outstanding') this.#doubt(one, TOO_MANY)
    else this.#counts[verdict.kind] += 1
  }

  #doubt({ event }: ClassifiedEvent, reason: string): void {
    this.#counts.unknown += 1
    if (reason === OTHER_READER) {
      const { from = event.publishedAt, to = event.publishedAt } = this.#taken ?? {}
      this.#taken = { from: Math.min(from, event.publishedAt), to: Math.max(to, event.publishedAt) }
    }
    const group = this.#unknown.get(reason) ?? { reason, events: 0, eventIds: [] }
    this.#unknown.set(reason, group)
    group.events += 1
    if (group.eventIds.length < MAX_NAMED) group.eventIds.push(event.eventId)
  }
}

/** A held event is accounted for, but stays open because it explains a message in the queue. */
function isOpen({ expectation, verdict }: ClassifiedEvent): boolean {
  if (verdict.kind === 'unknown') return verdict.mayChange === true
  return verdict.kind === 'outstanding' || (verdict.kind === 'held' && wasDue(expectation))
}
