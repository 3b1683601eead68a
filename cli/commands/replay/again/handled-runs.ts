// `replay --again` runs a handler once more for the events that it handled in a range of time. It takes back each event's
// record in the inbox, and then sends the event (`reopen.ts`). From there on, the event is like any other that the consumer
// has not handled. So the consumer needs to know nothing of second runs, and no message can ask for one.
//
// The inbox also gets a *reopening*, with the time of the run that was taken back. While that time is in the range, the event
// is not reopened again. Once the event is sent, the reopening says so. So the same command can be repeated, and only sends
// what a killed run has left unsent.
//
// This file reads which state each event is in.

import { firstTryIn } from '../../../../lib/consumer/inbox/effect-records.js'
import {
  effectKey,
  INBOX_ATTRIBUTE,
  type InboxTable,
  inboxKey,
} from '../../../../lib/consumer/inbox/inbox-store.js'
import { INBOX_PREFIX } from '../../../../lib/store/layout.js'
import type { HandledRange } from '../../../replay/replay-plan.js'
import type { AwsClients } from '../../shared/aws/clients.js'
import { getItems } from '../../shared/aws/get-items.js'
import type { Consumer } from '../../shared/deployment/consumer.js'
import { REOPENING_MARK, type Reopening, readReopenings } from '../../shared/outcomes/reopenings.js'
import { scanInbox } from '../../shared/outcomes/scan-inbox.js'

export type Item = Readonly<Record<string, unknown>>

/** A run in the range that has yet to be taken back. An event has both records only after a change of `effects`. */
export interface HandledRun {
  readonly state: 'handled'
  /** Milliseconds since the epoch. */
  readonly at: number
  /** It was itself ordered with `--again`. */
  readonly isSecond: boolean
  readonly record?: Item
  readonly effect?: Item
}

export type Run =
  | HandledRun
  /** An earlier command has taken the run back. It is `isSent` if the queue has accepted the event, or the handler has got it. */
  | { readonly state: 'reopened'; readonly reopening: Reopening; readonly isSent: boolean }
  | { readonly state: 'ranAgain' }

export type ConsumerWithInbox = Consumer & { readonly inbox: InboxTable }

const LONGEST_INVOCATION_MS = 15 * 60_000
/** An expiry is rounded to a second. */
const ROUNDING_MS = 1_000
/** What follows the consumer's name in the key of a record or a reopening. */
const EVENT_KEY = new RegExp(`^(?:outside#|${REOPENING_MARK})?([^#]+)$`)

/** The methods throw the SDK's error. */
export class HandledRuns {
  readonly consumer: ConsumerWithInbox
  readonly range: HandledRange
  readonly #clients: Pick<AwsClients, 'documents'>
  readonly #since: number
  readonly #until: number

  constructor(clients: Pick<AwsClients, 'documents'>, consumer: ConsumerWithInbox, range: HandledRange) {
    this.consumer = consumer
    this.range = range
    this.#clients = clients
    this.#since = Date.parse(range.since ?? '') || 0
    this.#until = Date.parse(range.until)
  }

  /**
   * Scans the inbox's table for the events that have a run in the range, and keeps only their IDs.
   *
   * @param eventTypes leaves out the records that name another type
   */
  async findEventIds(
    eventTypes: readonly string[] | undefined,
    onPage: (found: number) => void,
  ): Promise<Set<string>> {
    const { name, inbox } = this.consumer
    const prefix = `${INBOX_PREFIX}${name}#`
    const eventIds = new Set<string>()
    for await (const items of scanInbox(this.#clients, inbox, name)) {
      for (const item of items) {
        const [key, type] = [String(item[inbox.keys.partitionKey]), item[INBOX_ATTRIBUTE.eventType]]
        if (!key.startsWith(prefix) || !this.#includes(timeOfRun(item, inbox))) continue
        const eventId = EVENT_KEY.exec(key.slice(prefix.length))?.[1]
        if (eventId !== undefined && (typeof type !== 'string' || eventTypes?.includes(type) !== false))
          eventIds.add(eventId)
      }
      onPage(eventIds.size)
    }
    return eventIds
  }

  /** One for each ID, in the same order. Undefined if the event has no run in the range. */
  async read(eventIds: readonly string[]): Promise<(Run | undefined)[]> {
    const { name, inbox } = this.consumer
    const keys = eventIds.flatMap((id) => [inboxKey(name, id, inbox.keys), effectKey(name, id, inbox.keys)])
    const items = await getItems(this.#clients, inbox, keys)
    const reopenings = await readReopenings(this.#clients, this.consumer, eventIds)
    return reopenings.map((reopening, at) => this.#classify(items[2 * at], items[2 * at + 1], reopening))
  }

  #classify(
    record: Item | undefined,
    effect: Item | undefined,
    reopening: Reopening | undefined,
  ): Run | undefined {
    const { inbox } = this.consumer
    const [recordAt, effectAt] = [timeOfRun(record, inbox), timeOfRun(effect, inbox)]
    const times = [recordAt, effectAt].filter((time) => time !== undefined)
    // The record of the reopened run itself is still there if it was read first, or if `recover` has copied it again.
    if (
      reopening !== undefined &&
      this.#includes(reopening.handledAt) &&
      !times.includes(reopening.handledAt)
    )
      return times.length > 0
        ? { state: 'ranAgain' }
        : {
            state: 'reopened',
            reopening,
            isSent: reopening.isSent === true || firstTryIn(effect) !== undefined,
          }
    const at = times.find((time) => this.#includes(time))
    if (at === undefined) return undefined
    const isSecond = reopening !== undefined && reopening.handledAt < at
    return { state: 'handled', at, isSecond, record, effect: effectAt === undefined ? undefined : effect }
  }

  #includes(time: number | undefined): boolean {
    return time !== undefined && time >= this.#since && time < this.#until
  }
}

/**
 * When an item's run took place, or undefined if it has not succeeded. Before format 13, an outside effect's record has no
 * time, but it expires `inbox.ttl` after it was written. That must fit its invocation's timeout, which the record has too.
 * If it does not, the `ttl` has changed since, and the timeout is all that is known.
 */
function timeOfRun(item: Item | undefined, { ttlAttribute, ttlSeconds }: InboxTable): number | undefined {
  const status = item?.[INBOX_ATTRIBUTE.effectStatus]
  if (item === undefined || status === 'INPROGRESS') return undefined
  const stored = Date.parse(String(item[INBOX_ATTRIBUTE.handledAt])) || undefined
  if (stored !== undefined || status === undefined) return stored
  const written = (Number(item[ttlAttribute]) - ttlSeconds) * 1_000
  const timeout = Number(item[INBOX_ATTRIBUTE.inProgressUntil]) || written
  const isWithinInvocation =
    written <= timeout + ROUNDING_MS && written >= timeout - LONGEST_INVOCATION_MS - ROUNDING_MS
  return isWithinInvocation ? written : timeout
}
