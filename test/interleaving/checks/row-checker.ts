import { ATTRIBUTE, OWNER } from '../../../lib/store/layout.js'
import { fenceTime } from '../../../lib/store/row.js'
import { INVARIANT, type Invariant } from '../../support/invariants.js'
import type { Worker } from '../workers/workers.js'
import { deathId, type EventRecord, type Item, ownerOf } from './event-record.js'

export interface RowCheckerOptions {
  readonly violate: (invariant: Invariant, details: string) => void
  readonly now: () => number
  /** Milliseconds. */
  readonly giveUpAfter: number
  /** How many milliseconds this sweeper must wait before it may claim a relay's row. */
  readonly graceOf: (worker: Worker) => number
  /** The workers that are still running. */
  readonly workers: () => Iterable<Worker>
  /** Records that the worker holds the event. */
  readonly take: (worker: Worker, event: EventRecord) => void
  readonly count: (what: string) => void
}

const OWNERS: Readonly<Record<string, readonly string[]>> = {
  PENDING: [OWNER.relay, OWNER.schedule, OWNER.retry],
  PUBLISHED: ['', OWNER.archive],
  DEAD: [OWNER.notice, OWNER.operator],
}

/** Checks each change to a row against the row's previous state, without using the code's conditions. */
export class RowChecker {
  readonly #options: RowCheckerOptions

  constructor(options: RowCheckerOptions) {
    this.#options = options
  }

  wrote(worker: Worker, event: EventRecord, after: Item | undefined): void {
    const before = event.row
    if (isSame(before, after)) return
    event.row = after
    const violate = (invariant: Invariant): void =>
      this.#options.violate(
        invariant,
        `${worker.name}: ${event.name} from ${describeRow(before)} to ${describeRow(after)}`,
      )
    if (before === undefined) violate(INVARIANT.noCreation)
    else if (after === undefined) this.#archived(event, before, violate)
    else if (before[ATTRIBUTE.status] === 'PUBLISHED') this.#expires(before, after, violate)
    else {
      if (!OWNERS[String(after[ATTRIBUTE.status])]?.includes(ownerOf(after)))
        violate(INVARIANT.ownerFitsStatus)
      if (Number(after[ATTRIBUTE.attempts] ?? 0) > event.failures) violate(INVARIANT.attempts)
      this.#checkTransition(worker, event, before, after, violate)
    }
    if (![OWNER.relay, OWNER.archive, ''].includes(ownerOf(after))) event.hasLeftRelay = true
  }

  #checkTransition(
    worker: Worker,
    event: EventRecord,
    before: Item,
    after: Item,
    violate: (invariant: Invariant) => void,
  ): void {
    const status = `${before[ATTRIBUTE.status]} ${after[ATTRIBUTE.status]}`
    if (status === 'PENDING PENDING') {
      if (Number(after[ATTRIBUTE.claims] ?? 0) > Number(before[ATTRIBUTE.claims] ?? 0))
        this.#claimed(worker, event, before, violate)
      else
        this.#settled(
          worker,
          event,
          before,
          violate,
          isReleased(after, this.#options.now()) ? 'released' : 'handed over',
        )
    } else if (status === 'PENDING DEAD') this.#died(worker, event, before, after, violate)
    else if (status === 'DEAD DEAD') this.#noticeSent(event, before, after, violate)
    else if (status === 'DEAD PENDING') this.#redriven(worker, event, before, after, violate)
    else {
      this.#options.count(before[ATTRIBUTE.status] === 'DEAD' ? 'marked while DEAD' : 'marked')
      if (event.acceptances + event.sentToMissingBus === 0) violate(INVARIANT.markedAfterAccepted)
      event.holder = undefined
      worker.holds.delete(event)
    }
  }

  #archived(event: EventRecord, before: Item, violate: (invariant: Invariant) => void): void {
    this.#options.count('archived')
    if (before[ATTRIBUTE.status] !== 'PUBLISHED') violate(INVARIANT.deletedPublished)
    if (event.archived === 0) violate(INVARIANT.archivedBeforeDeleted)
  }

  /** The only allowed update to a published row is a TTL in place of archiving. A late call may repeat that update. */
  #expires(before: Item, after: Item, violate: (invariant: Invariant) => void): void {
    this.#options.count('archive off')
    const isKept = Number(after['expiresAt']) * 1_000 >= fenceTime(String(before[ATTRIBUTE.due]))
    if (after[ATTRIBUTE.status] !== 'PUBLISHED' || ownerOf(after) !== '' || !isKept)
      violate(INVARIANT.publishedStays)
  }

  #claimed(worker: Worker, event: EventRecord, before: Item, violate: (invariant: Invariant) => void): void {
    const { now, graceOf, take, count } = this.#options
    const wait = ownerOf(before) === OWNER.relay ? graceOf(worker) : 0
    if (worker.role !== 'sweeper' || fenceTime(String(before[ATTRIBUTE.due])) + wait > now())
      violate(INVARIANT.leaseStolen)
    count(event.holder === undefined ? `claimed from ${ownerOf(before)}` : 'claimed after a lease expired')
    event.holder = worker
    take(worker, event)
  }

  #settled(
    worker: Worker,
    event: EventRecord,
    before: Item,
    violate: (invariant: Invariant) => void,
    as: string,
  ): void {
    // Only a relay may settle a relay's row. Any other row must have been claimed by this same worker.
    const isOwn = ownerOf(before) === OWNER.relay ? worker.role === 'relay' : event.holder === worker
    if (!isOwn) violate(INVARIANT.fence)
    this.#options.count(`${as} by ${worker.role}`)
    event.holder = undefined
    worker.holds.delete(event)
  }

  #died(
    worker: Worker,
    event: EventRecord,
    before: Item,
    after: Item,
    violate: (invariant: Invariant) => void,
  ): void {
    const { now, giveUpAfter } = this.#options
    this.#settled(worker, event, before, violate, 'died')
    const result = worker.entryResults.get(event)
    const isGivenUp =
      result === 'refused' && event.refusedAt !== undefined && now() - event.refusedAt >= giveUpAfter
    if (isGivenUp) this.#options.count('given up')
    if (result !== 'malformed' && !isGivenUp) violate(INVARIANT.deadForAReason)
    const diedAt = String(after[ATTRIBUTE.diedAt])
    if (event.deaths.has(diedAt) || ownerOf(after) !== OWNER.notice) violate(INVARIANT.noticeOwedOrSent)
    event.deaths.add(diedAt)
    if (event.deaths.size > 1) this.#options.count('died again')
  }

  #noticeSent(event: EventRecord, before: Item, after: Item, violate: (invariant: Invariant) => void): void {
    const diedAt = String(after[ATTRIBUTE.diedAt])
    this.#options.count('notice recorded')
    if (diedAt !== before[ATTRIBUTE.diedAt] || !event.notices.has(diedAt)) violate(INVARIANT.noticeOwedOrSent)
  }

  #redriven(
    worker: Worker,
    event: EventRecord,
    before: Item,
    after: Item,
    violate: (invariant: Invariant) => void,
  ): void {
    const diedAt = String(before[ATTRIBUTE.diedAt])
    this.#options.count('redriven')
    if (!worker.messages.has(deathId(event.id, diedAt)) || event.redriven.has(diedAt))
      violate(INVARIANT.oneRedelivery)
    event.redriven.add(diedAt)
    event.failures = 0
    event.refusedAt = undefined
    if (after[ATTRIBUTE.attempts] !== undefined || after[ATTRIBUTE.failedAt] !== undefined)
      violate(INVARIANT.attemptsReset)
  }
}

/** A released row is due immediately. */
function isReleased(after: Item, now: number): boolean {
  return fenceTime(String(after[ATTRIBUTE.due])) <= now
}

function describeRow(row: Item | undefined): string {
  if (row === undefined) return 'nothing'
  const names = [ATTRIBUTE.status, ATTRIBUTE.shard, ATTRIBUTE.due, ATTRIBUTE.claims, ATTRIBUTE.diedAt]
  return names.map((name) => String(row[name] ?? '-')).join(' ')
}

function isSame(a: Item | undefined, b: Item | undefined): boolean {
  if (a === undefined || b === undefined) return a === b
  const names = new Set([...Object.keys(a), ...Object.keys(b)])
  return [...names].every((name) => a[name] === b[name])
}
