// Reconciles the published events with one consumer, in two phases.
//
// `addEvents` classifies each event once. Most verdicts are final, and are only counted. An event stays *open* if its
// verdict can still change, above all if it is `outstanding`: expected, but without any trace at the consumer.
//
// `finish` polls for up to 90 seconds. Each round classifies the open events again, and compares the outstanding ones
// with the consumer's backlog. Polling ends early when nothing is awaited, or when a loss is proven and the consumer has
// stopped making progress. Outstanding events are then *missing* if the backlog is too small to contain them, or if they
// are older than its cutoff. The rest are unknown. So are those that other code may have handled without a record.

import type { Clock } from '../../../lib/util/clock.js'
import { chunk, mapConcurrently } from '../../../lib/util/collections.js'
import { type Backlog, MAX_TRANSIT_MS } from '../shared/consumers/queue-backlog.js'
import { REPORT_WINDOW_MS } from '../shared/consumers/queue-cutoff.js'
import { compareTimes } from '../shared/events/places.js'
import { countShortfall, explainBacklog } from './backlog.js'
import { type CheckedEvent, sortForSending } from './checked-event.js'
import type { ClassifiedEvent, ConsumerSnapshot, SubscribedEvent } from './consumer-snapshot.js'
import type { InboxUse } from './inbox-use.js'
import { Tally } from './tally.js'
import type { UnknownCode } from './unknown-reasons.js'
import { wasDue } from './verdict.js'

const FIRST_PAUSE_MS = 1_000
const LONGEST_PAUSE_MS = 15_000

/** The most open events to remember. */
export const MAX_OPEN = 50_000
export const BATCH_SIZE = 100
export const CONCURRENT_BATCHES = 8

const TEMPORARY_REASONS: readonly UnknownCode[] = ['effectRunning', 'deadLettersUnread']

type Snapshot = Pick<ConsumerSnapshot, 'classify'>

export interface ConsumerReader {
  readonly snapshot: () => Snapshot
  readonly backlog: () => Promise<Backlog>
  readonly cutoff: () => Promise<number | undefined>
  /** Whether an earlier run of the hourly check found the event missing. */
  readonly wasMissing?: (open: ClassifiedEvent) => boolean
  readonly inboxUse: Pick<InboxUse, 'addRecord' | 'findRecordedSpan' | 'soleReaderSince'>
}

interface Loss {
  readonly missing: readonly ClassifiedEvent[]
  /** The rest of `missing` may still be queued. */
  readonly lostAtLeast: number
}

export interface ReconcileResult extends Loss {
  readonly tally: Tally
}

interface Round {
  readonly startedAt: number
  readonly backlog: Backlog
  /** No event that was published before this time is still queued. Read only after the last round. */
  readonly cutoff?: number
}

/** The methods throw what the reader throws. */
export class ConsumerReconciler {
  readonly #reader: ConsumerReader
  readonly #firstSnapshot: Snapshot
  readonly #tally: Tally
  readonly #open: ClassifiedEvent[] = []

  constructor(reader: ConsumerReader, tally: Tally = new Tally()) {
    this.#reader = reader
    this.#tally = tally
    this.#firstSnapshot = reader.snapshot()
  }

  async addEvents(events: readonly SubscribedEvent[]): Promise<void> {
    await this.#classify(events, this.#firstSnapshot)
    // The margin saves a sort for each page.
    if (this.#open.length > MAX_OPEN * 1.2) this.#keepOldest()
  }

  async finish(clock: Clock, onWait: (events: number) => void): Promise<ReconcileResult> {
    this.#keepOldest()
    if (this.#open.length === 0) return { tally: this.#tally, missing: [], lostAtLeast: 0 }
    const last = await this.#poll(clock, onWait)
    const round = { ...last, cutoff: await this.#readCutoff(last) }
    // The comparison with SQS's receives is approximate, so it may only withdraw a loss, and never fail a healthy consumer.
    const lost = new Set(this.#findLoss(round).missing.map(({ event }) => event))
    if (lost.size > 0) {
      const since = await this.#reader.inboxUse.soleReaderSince(this.#oldestOutstanding())
      this.#markUnknown('otherReader', (event) => lost.has(event) && owedSince(event) < since)
    }
    return this.#conclude(round)
  }

  /** Returns the last round. */
  async #poll(clock: Clock, onWait: (events: number) => void): Promise<Round> {
    const deadline = clock.now() + MAX_TRANSIT_MS
    for (let pause = FIRST_PAUSE_MS; ; pause = Math.min(2 * pause, LONGEST_PAUSE_MS)) {
      const awaitedBefore = this.#countAwaited()
      const round = await this.#runRound(clock.now())
      const awaited = this.#countAwaited()
      // While the consumer still handles some of the events, or some are too new, waiting makes the list more exact.
      const isStable = awaited === awaitedBefore && awaited === this.#countPastTransit('outstanding', round)
      const isProven = isStable && this.#findLoss(round).lostAtLeast > 0
      if (isProven || awaited === 0 || round.startedAt >= deadline) return round
      onWait(awaited)
      await clock.sleep(Math.max(0, Math.min(pause, deadline - clock.now())))
    }
  }

  async #runRound(startedAt: number): Promise<Round> {
    const before = await this.#reader.backlog()
    await this.#classify(this.#open.splice(0), this.#reader.snapshot())
    const after = await this.#reader.backlog()
    // This comes last, because any event's record can show that the function uses its inbox.
    const { from, to } = await this.#reader.inboxUse.findRecordedSpan(this.#oldestOutstanding(), startedAt)
    this.#markUnknown('noRecords', (event) => owedSince(event) < from || event.publishedAt > to)
    // Meanwhile, a handled event may have left the queue, or a redriven one entered it. The higher count covers both.
    return { startedAt, backlog: { ...before, queued: Math.max(before.queued, after.queued) } }
  }

  async #classify(events: readonly SubscribedEvent[], snapshot: Snapshot): Promise<void> {
    const classifyBatch = async (batch: SubscribedEvent[]): Promise<void> => {
      for (const classified of await snapshot.classify(batch))
        if (staysOpen(classified)) this.#open.push(classified)
        else this.#close(classified)
    }
    await mapConcurrently(chunk(events, BATCH_SIZE), classifyBatch, { concurrency: CONCURRENT_BATCHES })
  }

  /** The cutoff says nothing about events that are still on the bus, and a paused consumer reports no retries. */
  async #readCutoff({ backlog, startedAt }: Round): Promise<number | undefined> {
    const isBusy = backlog.queued > 0 && !backlog.isOnBus && !backlog.isPaused
    return isBusy && this.#oldestOutstanding() < startedAt - REPORT_WINDOW_MS
      ? this.#reader.cutoff()
      : undefined
  }

  #findLoss(round: Round): Loss {
    const outstanding = this.#open.filter(isOutstanding)
    const tooOld = outstanding.filter(({ event }) => event.publishedAt < (round.cutoff ?? 0))
    const shortfall = countShortfall(
      this.#countPastTransit('outstanding', round),
      this.#countPastTransit('held', round),
      round.backlog,
    )
    // An undelivered message can be of any age, so each may explain one old event.
    const lostByAge = tooOld.length - round.backlog.undelivered
    const lostAtLeast = Math.max(shortfall, lostByAge)
    if (lostAtLeast === 0) return { missing: [], lostAtLeast }
    // Counts cannot say which of the outstanding events are lost, so a shortfall lists all of them, unless the known
    // losses explain it.
    const isKnown = this.#reader.wasMissing ?? (() => false)
    const known = outstanding.filter(isKnown)
    if (shortfall > known.length) return { missing: outstanding, lostAtLeast }
    const hasFurtherLoss = lostByAge > tooOld.filter(isKnown).length
    return { missing: [...new Set([...known, ...(hasFurtherLoss ? tooOld : [])])], lostAtLeast }
  }

  /** Gives each open event its final verdict. */
  #conclude(round: Round): ReconcileResult {
    const { missing, lostAtLeast } = this.#findLoss(round)
    const lost = new Set(missing)
    // A held copy outlives its message, for example after a purge.
    const lacksHeldMessages = this.#countPastTransit('held', round) > round.backlog.queued
    for (const open of this.#open) {
      if (isOutstanding(open) && !lost.has(open)) this.#tally.addUnknown(open, explainBacklog(round.backlog))
      else if (open.verdict.kind === 'held' && lacksHeldMessages)
        this.#tally.addUnknown(open, { code: 'heldWithoutMessage' })
      else this.#close(open)
    }
    // A long backlog exceeds `MAX_OPEN` too. So advise resending the oldest events only if they are missing.
    if (lost.size > 0 && lost.size === this.#open.filter(isOutstanding).length)
      this.#tally.markProven('tooMany')
    return { tally: this.#tally, missing: sortForSending(missing), lostAtLeast }
  }

  /** Closes the outstanding events to which this reason applies. */
  #markUnknown(code: UnknownCode, applies: (event: CheckedEvent) => boolean): void {
    for (const open of this.#open.splice(0))
      if (isOutstanding(open) && applies(open.event)) this.#tally.addUnknown(open, { code })
      else this.#open.push(open)
  }

  #keepOldest(): void {
    this.#open.sort((a, b) => compareTimes(a.event, b.event))
    for (const surplus of this.#open.splice(MAX_OPEN))
      if (isOutstanding(surplus)) this.#tally.addUnknown(surplus, { code: 'tooMany' })
      else this.#close(surplus)
  }

  #close(classified: ClassifiedEvent): void {
    this.#reader.inboxUse.addRecord(classified.event.publishedAt, classified.record)
    this.#tally.add(classified)
  }

  #oldestOutstanding(): number {
    return this.#open
      .filter(isOutstanding)
      .reduce((oldest, { event }) => Math.min(oldest, event.publishedAt), Number.POSITIVE_INFINITY)
  }

  /** Leaves out the newest events, because SQS may not count their messages yet. */
  #countPastTransit(kind: 'outstanding' | 'held', { startedAt }: Round): number {
    const newest = startedAt - MAX_TRANSIT_MS
    return this.#open.filter(({ event, verdict }) => verdict.kind === kind && event.publishedAt <= newest)
      .length
  }

  #countAwaited(): number {
    return this.#open.filter(({ verdict }) => verdict.kind !== 'held').length
  }
}

/** Since when the consumer's function can have got the event. */
function owedSince({ publishedAt, stranded }: CheckedEvent): number {
  return stranded?.takenAt ?? publishedAt
}

function isOutstanding({ verdict }: ClassifiedEvent): boolean {
  return verdict.kind === 'outstanding'
}

/** A held event is accounted for, but stays open because it explains a message in the queue. */
function staysOpen({ expectation, verdict }: ClassifiedEvent): boolean {
  if (verdict.kind === 'unknown') return TEMPORARY_REASONS.includes(verdict.reason.code)
  return verdict.kind === 'outstanding' || (verdict.kind === 'held' && wasDue(expectation))
}
