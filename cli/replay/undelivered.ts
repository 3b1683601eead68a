// A subscriber on a v2 bus writes a record of the events that it could not deliver. The record has no payload, only
// the IDs that we set when publishing.
// https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-custom-bus-retry.html
import { isPlainObject, parseJson } from '../../lib/util/json.js'
import { type ReplayCallOptions, replayCall } from './replay-call.js'
import type { ReplayedEvent } from './replayed-event.js'
import { readDeduplicationId } from './targets.js'

/** The IDs by which a subscriber's record identifies an event. */
export interface UndeliveredEvent {
  readonly eventId: string
  readonly groupId: string
  /** Set if the undelivered event was part of a replay. */
  readonly replayId?: string
}

/** Returns a record's events, with undefined for each entry that is not one of ours. The list is never empty. */
function readRecord(body: string | undefined): (UndeliveredEvent | undefined)[] {
  const record = parseJson(body)
  const entries = isPlainObject(record) ? record['failedMessages'] : undefined
  if (!Array.isArray(entries) || entries.length === 0) return [undefined]
  return entries.map((entry: unknown) => {
    if (!isPlainObject(entry)) return undefined
    const { deduplicationId, eventGroupId } = entry
    if (typeof deduplicationId !== 'string' || typeof eventGroupId !== 'string') return undefined
    return { ...readDeduplicationId(deduplicationId), groupId: eventGroupId }
  })
}

interface RecoveryOptions extends Omit<ReplayCallOptions, 'onTry' | 'skipDenied' | 'skipFailing'> {
  /** Returns, by event ID, each event or the reason why it cannot be sent. */
  readonly find: (events: readonly UndeliveredEvent[]) => Promise<ReadonlyMap<string, ReplayedEvent | string>>
  /** If true, an event is held back when an earlier event of its aggregate could not be recovered. */
  readonly isFifo: boolean
}

const NO_RECORD =
  "The message names no event of this outbox. If it is a whole event from a classic rule, move it to the consumer's queue"

type FoundEvent = ReplayedEvent & UndeliveredEvent

/** Sends the events that subscribers' records list, and reports which records can be deleted. */
export class Recovery {
  sent = 0
  /** `eventId` is null if the record does not identify an event. */
  readonly failures: { readonly eventId: string | null; readonly reason: string }[] = []
  readonly #options: RecoveryOptions
  readonly #blockedGroups: Set<string> = new Set()
  #isTargetDown = false

  constructor(options: RecoveryOptions) {
    this.#options = options
  }

  get isStopped(): boolean {
    return this.#isTargetDown || this.#options.isInterrupted()
  }

  /** @returns for each record, whether the target accepted all of its events @throws what `find` throws */
  async recover(bodies: readonly (string | undefined)[]): Promise<boolean[]> {
    const records = bodies.map(readRecord)
    const found = await this.#options.find(records.flat().filter((named) => named !== undefined))
    const accepted = new Set<UndeliveredEvent | undefined>()
    const call = new Map<UndeliveredEvent, FoundEvent>()
    const flush = async (): Promise<void> => {
      for (const named of await this.#send(call)) accepted.add(named)
      call.clear()
    }
    for (const named of records.flat()) {
      const event = named && found.get(named.eventId)
      if (named === undefined || typeof event !== 'object') {
        this.#fail(named, typeof event === 'string' ? event : NO_RECORD)
        continue
      }
      const next = { ...event, ...named }
      if (!this.#fits(next, [...call.values()])) await flush()
      if (this.#blockedGroups.has(named.groupId))
        this.#fail(named, 'It waits for an earlier event of its aggregate')
      else call.set(named, next)
    }
    await flush()
    return records.map((record) => record.every((named) => accepted.has(named)))
  }

  #fits(event: FoundEvent, call: readonly FoundEvent[]): boolean {
    const { target } = this.#options
    const bytes = [...call, event].reduce((sum, each) => sum + target.bytesOf(each), 0)
    return call.length < target.maxEntries && bytes < target.maxBytes && target.mayJoin(event, call)
  }

  /** Returns what was accepted. */
  async #send(call: ReadonlyMap<UndeliveredEvent, FoundEvent>): Promise<UndeliveredEvent[]> {
    if (call.size === 0 || this.isStopped) return []
    const outcomes = await replayCall([...call.values()], {
      ...this.#options,
      onTry: async () => undefined,
      skipDenied: false,
      skipFailing: false,
    })
    const accepted: UndeliveredEvent[] = []
    for (const [index, named] of [...call.keys()].entries()) {
      const outcome = outcomes[index] ?? { kind: 'unsent' }
      if (outcome.kind === 'sent') accepted.push(named)
      else if (outcome.kind !== 'unsent') this.#fail(named, `${outcome.error.code}: ${outcome.error.message}`)
      if (outcome.kind === 'stopped') this.#isTargetDown = true
    }
    this.sent += accepted.length
    return accepted
  }

  #fail(named: UndeliveredEvent | undefined, reason: string): void {
    this.failures.push({ eventId: named?.eventId ?? null, reason })
    if (named !== undefined && this.#options.isFifo) this.#blockedGroups.add(named.groupId)
  }
}
