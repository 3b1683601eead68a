import type { PutEventsRequestEntry } from '@aws-sdk/client-eventbridge'
import { ATTRIBUTE, OWNER } from '../../../lib/store/layout.js'
import { keyText, type RowKey, rowIdentity } from '../../../lib/store/row.js'
import { INVARIANT, type Invariant } from '../../support/invariants.js'
import type { EntryResult, Worker } from '../workers/workers.js'
import { type EventRecord, type Item, ownerOf } from './event-record.js'
import { RowChecker, type RowCheckerOptions } from './row-checker.js'

export interface ObserverOptions extends Omit<RowCheckerOptions, 'violate' | 'take' | 'count'> {
  readonly strictOrder: boolean
}

/**
 * Sees every effect as it happens, and checks it against what was committed and what happened to the workers. It does
 * not use the code's conditions, so it cannot share their bugs.
 */
export class Observer {
  readonly events: EventRecord[] = []
  readonly violations: string[] = []
  /** How often each situation has come up. */
  readonly counts: Map<string, number> = new Map()
  readonly #byKey = new Map<string, EventRecord>()
  readonly #byId = new Map<string, EventRecord>()
  readonly #byAggregate = new Map<string, EventRecord[]>()
  readonly #rows: RowChecker
  readonly #options: ObserverOptions
  #transactions = 0

  constructor(options: ObserverOptions) {
    this.#options = options
    this.#rows = new RowChecker({
      ...options,
      violate: (invariant, details) => this.violate(invariant, details),
      take: (worker, event) => this.#take(worker, event),
      count: (what) => this.count(what),
    })
  }

  violate(invariant: Invariant, details: string): void {
    this.violations.push(`${invariant}: ${details}`)
  }

  count(what: string): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1)
  }

  findByKey(key: RowKey): EventRecord | undefined {
    return this.#byKey.get(keyText(key))
  }

  findById(id: string): EventRecord | undefined {
    return this.#byId.get(id)
  }

  /** A transaction committed these rows, in this order. */
  committed(rows: readonly Item[]): EventRecord[] {
    this.#transactions += 1
    return rows.map((committedRow, index) => {
      const key = { partition: String(committedRow['pk']), sort: String(committedRow['sk']) }
      const identity = rowIdentity(key)
      const event: EventRecord = {
        id: key.sort,
        name: `${identity?.aggregateId}${(this.#byAggregate.get(String(identity?.aggregateId))?.length ?? 0) + 1}`,
        key,
        aggregate: String(identity?.aggregateId),
        committedRow,
        transaction: this.#transactions,
        index,
        row: committedRow,
        holder: undefined,
        acceptances: 0,
        sentToMissingBus: 0,
        allowedDuplicates: 0,
        hasLeftRelay: String(committedRow[ATTRIBUTE.shard]).startsWith(OWNER.schedule),
        failedInPart: false,
        isSplit: false,
        position: 0,
        archived: 0,
        deaths: new Set(),
        notices: new Set(),
        redriven: new Set(),
        failures: 0,
        refusedAt: undefined,
      }
      this.events.push(event)
      this.#byKey.set(keyText(key), event)
      this.#byId.set(event.id, event)
      const siblings = this.#byAggregate.get(event.aggregate) ?? []
      siblings.push(event)
      this.#byAggregate.set(event.aggregate, siblings)
      return event
    })
  }

  /** A worker read these rows. A relay now holds those that it still owns. */
  lookedUp(worker: Worker, keys: readonly RowKey[]): void {
    for (const key of keys) {
      const event = this.findByKey(key)
      const isFresh = event?.row?.[ATTRIBUTE.status] === 'PENDING' && ownerOf(event.row) === OWNER.relay
      if (event !== undefined && isFresh && worker.role === 'relay') this.#take(worker, event)
    }
  }

  /** A worker wrote to a row, and `after` is the result. */
  wrote(worker: Worker, key: RowKey, after: Item | undefined): void {
    const event = this.findByKey(key)
    if (event === undefined) {
      if (after !== undefined) this.violate(INVARIANT.noCreation, keyText(key))
      return
    }
    this.#rows.wrote(worker, event, after)
  }

  /** A worker wrote an event to the archive. */
  archived(
    worker: Worker,
    { eventId, detail }: { readonly eventId: string; readonly detail: unknown },
  ): void {
    const event = this.findById(eventId)
    if (event === undefined) {
      this.violate(INVARIANT.committed, `${worker.name} archives ${eventId}`)
      return
    }
    if (event.acceptances + event.sentToMissingBus === 0)
      this.violate(INVARIANT.markedAfterAccepted, event.name)
    if (detail !== event.committedRow[ATTRIBUTE.detail]) this.violate(INVARIANT.unchanged, event.name)
    event.archived += 1
    if (event.archived > 1) this.count('archived again')
  }

  deleted(event: EventRecord): void {
    event.row = undefined
  }

  /** EventBridge accepted an entry. If its response is lost, one more duplicate is allowed. */
  published(worker: Worker, entry: PutEventsRequestEntry, isResponseLost: boolean): void {
    const event = this.findById(idOf(entry))
    if (event === undefined) {
      this.violate(INVARIANT.committed, idOf(entry))
      return
    }
    if (isResponseLost) event.allowedDuplicates += 1
    this.#compareBytes(event, entry)
    const overtaken = findOvertaken(
      event,
      this.#byAggregate.get(event.aggregate) ?? [],
      worker,
      this.#options,
    )
    if (event.acceptances === 0 && overtaken !== undefined)
      this.violate(INVARIANT.order, `${worker.name}: ${event.name} before ${overtaken.name}`)
    event.acceptances += 1
    if (event.acceptances > 1) this.count('duplicate')
    if (event.acceptances > 1 + event.allowedDuplicates)
      this.violate(
        INVARIANT.duplicates,
        `${worker.name}: ${event.name} was published ${event.acceptances} times, expected at most ${1 + event.allowedDuplicates}`,
      )
  }

  /** The worker received EventBridge's result for an entry. */
  receivedResult(worker: Worker, event: EventRecord, result: EntryResult): void {
    worker.entryResults.set(event, result)
    if (result === 'accepted') worker.accepted.add(event)
    if (result !== 'refused' && result !== 'malformed') return
    event.failures += 1
    if (result === 'refused') event.refusedAt ??= this.#options.now()
  }

  /** The dead-letter queue accepted a notice. */
  noticeSent(key: RowKey, diedAt: string): void {
    const event = this.findByKey(key)
    if (event?.deaths.has(diedAt) !== true)
      this.violate(INVARIANT.noticeOfADeath, `${keyText(key)} ${diedAt}`)
    else event.notices.add(diedAt)
  }

  /** The worker died, so each event that it held may be published once more. */
  died(worker: Worker): void {
    for (const event of worker.holds) event.allowedDuplicates += 1
    worker.holds.clear()
  }

  /** The worker finished. Each event that it published but could not mark may be published once more. */
  ended(worker: Worker): void {
    for (const event of worker.accepted) {
      if (event.row?.[ATTRIBUTE.status] !== 'PENDING' && event.row?.[ATTRIBUTE.status] !== 'DEAD') continue
      event.allowedDuplicates += 1
      this.count('failed mark')
    }
    worker.holds.clear()
  }

  #take(worker: Worker, event: EventRecord): void {
    if (worker.holds.has(event)) return
    for (const other of this.#options.workers())
      if (other !== worker && other.holds.has(event)) {
        event.allowedDuplicates += 1
        this.count('held by two workers')
      }
    worker.holds.add(event)
  }

  #compareBytes(event: EventRecord, entry: PutEventsRequestEntry): void {
    const { source, type, detail, time, trace } = ATTRIBUTE
    const expected = [source, type, detail, time, trace].map((name) => event.committedRow[name])
    const sent = [entry.Source, entry.DetailType, entry.Detail, entry.Time?.toISOString(), entry.TraceHeader]
    if (JSON.stringify(sent) !== JSON.stringify(expected)) this.violate(INVARIANT.unchanged, event.name)
  }
}

/** Returns the event ID in an entry's detail. */
export function idOf(entry: PutEventsRequestEntry): string {
  return (JSON.parse(entry.Detail ?? '{}') as { metadata?: { eventId?: string } }).metadata?.eventId ?? ''
}

/** Returns an earlier event of the aggregate that this one overtakes although their order is still guaranteed. */
function findOvertaken(
  event: EventRecord,
  siblings: readonly EventRecord[],
  worker: Worker,
  { strictOrder }: { readonly strictOrder: boolean },
): EventRecord | undefined {
  if (event.hasLeftRelay || worker.role !== 'relay') return undefined
  const sequenced = siblings.filter(({ committedRow }) => committedRow['obSeq'] !== undefined).length
  // The relay sorts by sequence number only if all the events have one. Otherwise it keeps the stream's order.
  const order = sequenced === siblings.length ? 'sequence' : sequenced === 0 ? 'stream' : 'none'
  return siblings.find(
    (earlier) =>
      earlier.acceptances === 0 &&
      earlier.sentToMissingBus === 0 &&
      !earlier.hasLeftRelay &&
      earlier.row !== undefined &&
      (strictOrder || !earlier.failedInPart) &&
      isEarlier(earlier, event, order),
  )
}

/** `order` says how the events of one transaction are ordered when they arrive in the same batch. */
function isEarlier(a: EventRecord, b: EventRecord, order: 'sequence' | 'stream' | 'none'): boolean {
  if (a.transaction !== b.transaction) return a.position < b.position
  if (a.isSplit || b.isSplit || order === 'none') return false
  return order === 'sequence' ? a.index < b.index : a.position < b.position
}
