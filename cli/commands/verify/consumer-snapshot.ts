// Gathers the facts that `classifyEvent` needs, in batches.

import { heldKey } from '../../../lib/consumer/inbox/held-copies.js'
import { orderKey, readPosition } from '../../../lib/consumer/inbox/inbox-store.js'
import { groupBy } from '../../../lib/util/collections.js'
import { CliError } from '../errors.js'
import { getItems } from '../shared/aws/get-items.js'
import { queueAttributes } from '../shared/aws/queues.js'
import { DeadLetters } from '../shared/consumers/dead-letters.js'
import { heldIdsAt } from '../shared/consumers/held-events.js'
import { once } from '../shared/deployment/deployment.js'
import type { Records } from '../shared/events/drop-records.js'
import { type InboxRecord, type Progress, readInbox } from '../shared/outcomes/evidence.js'
import type { CheckedConsumer } from './checked-consumers.js'
import { aggregateKey, type CheckedEvent } from './checked-event.js'
import type { VerifyContext } from './options.js'
import { classifyEvent, type Verdict, type VerdictFacts } from './verdict.js'

/** An event that the consumer subscribes to today. */
export interface SubscribedEvent {
  readonly event: CheckedEvent
  readonly expectation: VerdictFacts['expectation']
}

export interface ClassifiedEvent extends SubscribedEvent {
  readonly record: InboxRecord
  readonly verdict: Verdict
}

type Mentions = (
  event: CheckedEvent,
) => Pick<VerdictFacts, 'consumer' | 'drops' | 'skips' | 'deadLetterRetentionSeconds'>

/** The expectation has already decided whether the event is meant for the consumer. */
const ANY_EVENT: readonly unknown[] = [{}]

/** One look at a consumer. It reads the dead letters, drops and skips once, and only if the inbox lacks an event. */
export class ConsumerSnapshot {
  readonly #context: VerifyContext
  readonly #consumer: CheckedConsumer['consumer']
  readonly #mentions: () => Promise<Mentions>

  constructor(context: VerifyContext, { consumer }: CheckedConsumer, records: () => Promise<Records>) {
    this.#context = context
    this.#consumer = consumer
    this.#mentions = once(() => this.#readMentions(records))
  }

  /** Returns the events in the same order. @throws CliError, the SDK's error */
  async classify(batch: readonly SubscribedEvent[]): Promise<ClassifiedEvent[]> {
    const records = await this.#readInbox(batch)
    const rest = await this.#explain(batch.filter((_, at) => records[at]?.kind !== 'handled'))
    return batch.map(
      (one, at) =>
        rest.get(one) ?? {
          event: one.event,
          expectation: one.expectation,
          record: records[at] as InboxRecord,
          verdict: { kind: 'handled' },
        },
    )
  }

  /** It reads the inbox again at the end, because an event can leave any of the other places for it meanwhile. */
  async #explain(batch: readonly SubscribedEvent[]): Promise<Map<SubscribedEvent, ClassifiedEvent>> {
    if (batch.length === 0) return new Map()
    const mentionsOf = await this.#mentions()
    const progress = await this.#readProgress(batch.map(({ event }) => event))
    const records = await this.#readInbox(batch)
    const now = this.#context.clock.now()
    return new Map(
      batch.map((one, at) => {
        const { event, expectation } = one
        const record = records[at] as InboxRecord
        const facts = { ...mentionsOf(event), progress: progress.get(event) ?? { heldIds: [] }, now }
        return [
          one,
          { event, expectation, record, verdict: classifyEvent({ ...facts, event, expectation, record }) },
        ]
      }),
    )
  }

  async #readInbox(batch: readonly SubscribedEvent[]): Promise<InboxRecord[]> {
    const { clients, options } = this.#context
    const ids = batch.map(({ event }) => event.eventId)
    const records = await readInbox(clients, this.#consumer, ids, options)
    if (records[0]?.kind === 'unread') throw records[0].cause
    return records
  }

  async #readProgress(events: readonly CheckedEvent[]): Promise<Map<CheckedEvent, Progress>> {
    const { clients, clock } = this.#context
    const { name, inbox: table, hasHold } = this.#consumer
    if (table === undefined || hasHold !== true) return new Map()
    const placed = events.flatMap((event) => (event.position ? { event, place: event.position } : []))
    const heldKeys = placed.map(({ event, place }) => heldKey({ consumer: name, table }, event, place))
    const orderKeys = placed.map(({ event }) => orderKey(name, event, table.keys))
    const held = await heldIdsAt(clients, table, heldKeys, clock.now())
    const positions = (await getItems(clients, table, orderKeys)).map(readPosition)
    return new Map(
      placed.map(({ event }, at) => [
        event,
        { position: positions[at], heldIds: held[at] ? [held[at]] : [] },
      ]),
    )
  }

  async #readMentions(readRecords: () => Promise<Records>): Promise<Mentions> {
    const { clients, options, clock } = this.#context
    const { name, inbox, hasHold, deadLetterQueueUrl } = this.#consumer
    const source = new DeadLetters(clients, this.#consumer, options, clock)
    const survey = await source.survey().finally(() => source.close())
    // Letters that are only out of sight leave a doubt. Any other gap means that a call failed.
    const failure = survey.unseen > 0 ? survey.bucketGap : survey.gaps[0]
    if (failure !== undefined) throw new CliError(`its dead letters are unknown: ${failure}`)
    // The queue keeps a letter no longer than `keepDeadLettersFor`, which itself is not readable.
    const queue = await queueAttributes(clients, Promise.resolve(deadLetterQueueUrl))
    const deadLetterRetentionSeconds = Number(queue?.['MessageRetentionPeriod'] ?? 0)
    // These come after the letters, so a letter that is dropped meanwhile is in one of them.
    const records = await readRecords()

    const isOwn = ({ consumer }: { readonly consumer: string | null }): boolean => consumer === name
    const letters = groupBy(
      survey.letters.map(({ shown }) => shown),
      ({ eventId }) => eventId,
    )
    const drops = groupBy(records.drops.filter(isOwn), ({ eventId }) => eventId)
    const skips = groupBy(records.skips.filter(isOwn), aggregateKey)
    const evidence = {
      name,
      inbox,
      hasHold,
      patterns: ANY_EVENT,
      letterGaps: survey.gaps,
      queued: 0,
      undelivered: 0,
    }
    return (event) => ({
      consumer: { ...evidence, letters: letters.get(event.eventId) ?? [] },
      drops: drops.get(event.eventId) ?? [],
      skips: skips.get(aggregateKey(event)) ?? [],
      deadLetterRetentionSeconds,
    })
  }
}
