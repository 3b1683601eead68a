// Finds the named events that were published, but never reached a consumer. They have no dead letter, so their rows
// describe them, or else the log of second runs. Dropping one only writes the record.

import { heldKey } from '../../../lib/consumer/inbox/held-copies.js'
import { metadataIn } from '../../../lib/event/detail.js'
import { dueTime } from '../../../lib/event/due-time.js'
import { aggregateKey, keyAttributes, rowKey } from '../../../lib/store/row.js'
import { detailOf, EVENT_ATTRIBUTES, rowItem } from '../../replay/row-source.js'
import type { AggregateName } from '../arguments.js'
import { CliError, errorLine } from '../errors.js'
import { eventIdWords, inlineCommand } from '../printed-command.js'
import { getItems } from '../shared/aws/get-items.js'
import type { MatchedEvent } from '../shared/aws/pattern-match.js'
import type { DeadLetters } from '../shared/consumers/dead-letters.js'
import { heldIdsAt } from '../shared/consumers/held-events.js'
import type { LostEvent } from '../shared/consumers/letter.js'
import type { FailedDrop } from '../shared/consumers/report.js'
import { isSameQueue } from '../shared/deployment/consumer-queue.js'
import { type Deployment, once } from '../shared/deployment/deployment.js'
import { expectedDelivery, type Subscription } from '../shared/deployment/expected-delivery.js'
import { listBusSubscribers } from '../shared/deployment/routes.js'
import { searchForStrandedTimers } from '../shared/deployment/stranded-timers.js'
import { readSubscriptions } from '../shared/deployment/subscriptions.js'
import { findLastDrop, type Records, readOrScanRecords } from '../shared/events/drop-records.js'
import { positionIn } from '../shared/events/places.js'
import { readSecondRuns } from '../shared/events/second-run-log.js'
import { findArrival } from '../shared/outcomes/arrival.js'
import { type InboxRecord, readInbox } from '../shared/outcomes/inbox-records.js'
import { describeDrop, type EventFacts, whyInboxIsInconclusive } from '../shared/outcomes/outcome.js'
import { type Reopening, readReopenings } from '../shared/outcomes/reopenings.js'
import type { DropOptions } from './options.js'
import { mayBeQueued, type UnhandledEvent } from './queued-events.js'

export interface LostSelection {
  readonly lost: readonly LostEvent[]
  readonly failed: readonly FailedDrop[]
  /** A sentence for each of the other IDs. */
  readonly refusals: readonly string[]
}

interface DescribedEvent extends MatchedEvent {
  readonly type: string
  readonly detail?: EventFacts['detail']
  readonly occurredAt: string
  /** Milliseconds since the epoch. */
  readonly publishedAt: number
}

export class LostEvents {
  readonly #source: DeadLetters
  readonly #deployment: Deployment
  readonly #options: DropOptions
  /** Read only once, because that takes a scan in a table without a sort key. */
  readonly #records: () => Promise<Records>

  constructor(source: DeadLetters, deployment: Deployment, options: DropOptions) {
    this.#source = source
    this.#deployment = deployment
    this.#options = options
    this.#records = once(() => readOrScanRecords(source.clients, deployment.outbox))
  }

  /**
   * Finds nothing without `--aggregate`. An error of the check becomes that event's refusal.
   *
   * @param onLost runs right after an event's check. If it throws, the event is `failed`.
   */
  async find(
    eventIds: readonly string[],
    onLost: (event: LostEvent) => Promise<void> = () => Promise.resolve(),
  ): Promise<LostSelection> {
    const { aggregate } = this.#options
    const [lost, failed, refusals]: [LostEvent[], FailedDrop[], string[]] = [[], [], []]
    if (aggregate === undefined) return { lost, failed, refusals }
    for (const eventId of eventIds)
      try {
        const event = await this.#read(eventId, aggregate)
        await onLost(event).then(
          () => lost.push(event),
          (error: unknown) => failed.push({ event, error }),
        )
      } catch (error) {
        refusals.push(`Cannot drop ${eventId}: ${errorLine(error, this.#options)}`)
      }
    return { lost, failed, refusals }
  }

  /** @throws CliError unless the event is lost, the SDK's error */
  async #read(eventId: string, aggregate: AggregateName): Promise<LostEvent> {
    const { aggregateType, aggregateId } = aggregate
    const row = await this.#readRow(eventId, aggregate)
    const described = row ?? (await this.#findSecondRun(eventId, aggregate))
    if (described === undefined)
      throw new CliError(
        `${aggregateType}/${aggregateId} has no row with this ID. Check --aggregate, and write a slash in its type as %2F`,
      )
    const { type, detail, occurredAt, publishedAt } = described
    const subscription = await this.#findSubscription(publishedAt)
    if (row !== undefined && !(await this.#isOwed(subscription, row)))
      if ((await this.#findSecondRun(eventId, aggregate)) === undefined) throw this.#notSubscribed()
    const position = positionIn(metadataIn(detail))
    const event = { eventId, type, aggregateType, aggregateId, occurredAt }
    const published = { ...event, position, publishedAt }
    const reopening = await this.#assertLost({ ...published, detail, status: 'published' })
    const sentAt = reopening?.reopenedAt ?? publishedAt
    await this.#assertNotQueued({ ...published, publishedAt: sentAt }, subscription)
    const place = { aggregateVersion: position?.version ?? null, eventIndex: position?.index ?? null }
    return {
      shown: {
        messageId: null,
        ...event,
        ...place,
        diedAt: null,
        attempts: null,
        reason: 'Missing',
        missing: null,
      },
      position,
    }
  }

  async #readRow(eventId: string, aggregate: AggregateName): Promise<DescribedEvent | undefined> {
    const { clients, outbox } = this.#deployment
    const { keys } = outbox
    const key = rowKey({ ...aggregate, eventId }, keys)
    const [row] = await getItems(clients, outbox, [keyAttributes(key, keys)], EVENT_ATTRIBUTES)
    if (row === undefined) return undefined
    const detail = detailOf(row)
    const item = rowItem(key, row, '', detail)
    if (item.kind === 'malformed') throw new CliError(`its row was edited: ${item.reason}`)
    if (item.kind !== 'event')
      throw new CliError(
        `the outbox has not published it: see ${inlineCommand(`show ${eventIdWords(eventId)}`)}`,
      )
    const { source, eventType: type, occurredAt, publishedAt = occurredAt } = item.event
    return { source, type, detail, occurredAt, publishedAt: Date.parse(publishedAt) }
  }

  /** Only the reopening proves that the logged event is owed to this consumer. */
  async #findSecondRun(eventId: string, aggregate: AggregateName): Promise<DescribedEvent | undefined> {
    const { clients, consumer, clock } = this.#source
    const [reopening] = await readReopenings(clients, consumer, [eventId])
    if (reopening === undefined) return undefined
    const entries = await readSecondRuns(clients, this.#deployment.outbox, 0, clock.now())
    const logged = entries
      .flatMap(({ events }) => events)
      .find((one) => one.eventId === eventId && aggregateKey(one) === aggregateKey(aggregate))
    return (
      logged && { type: logged.eventType, occurredAt: logged.occurredAt, publishedAt: reopening.reopenedAt }
    )
  }

  async #findSubscription(publishedAt: number): Promise<Subscription> {
    const { consumer, clock } = this.#source
    const { subscriptions, unread } = await readSubscriptions(this.#deployment, {
      now: clock.now(),
      since: publishedAt,
      pageLimit: { stateAt: publishedAt },
      consumer: consumer.name,
      consumerStack: this.#options.consumerStack,
    })
    if (unread[0] !== undefined) throw unread[0].error
    const subscription = subscriptions.find(({ queueArn }) => isSameQueue(queueArn, consumer.queueUrl))
    if (subscription === undefined) throw this.#notSubscribed()
    return subscription
  }

  /** A stranded timer is owed to a consumer that no longer subscribes to it. */
  async #isOwed(subscription: Subscription, event: DescribedEvent): Promise<boolean> {
    const { source, type, detail, occurredAt, publishedAt } = event
    const content = { source, type, detail }
    if (expectedDelivery(subscription, content, publishedAt).kind !== 'unwanted') return true
    const context = { options: this.#options, clock: this.#source.clock }
    const findOwedTimer = searchForStrandedTimers(context, this.#deployment, [{ subscription }])
    const dueAt = dueTime(occurredAt, metadataIn(detail))
    return (await findOwedTimer({ occurredAt, dueAt, publishedAt }, content)).has(subscription.queueArn)
  }

  #notSubscribed(): CliError {
    return new CliError(`${this.#source.consumer.name} is not subscribed to it. Check --consumer`)
  }

  async #assertNotQueued(event: UnhandledEvent, subscription: Subscription): Promise<void> {
    const { consumer, clock } = this.#source
    const onBus = await listBusSubscribers(this.#deployment)
    const subscribers = onBus.filter(({ targetArn }) => targetArn === subscription.queueArn)
    if (await mayBeQueued({ ...this.#deployment, clock }, { consumer, subscription, subscribers }, event))
      throw new CliError(
        `it may still be queued, and ${consumer.name} would then run it. Drop it once it is a dead letter, or is certainly lost: see docs/verify.md#resend-or-drop`,
      )
  }

  /** Returns the event's reopening, if it is its second run that is lost. */
  async #assertLost(event: EventFacts & AggregateName): Promise<Reopening | undefined> {
    const { clients, consumer, clock } = this.#source
    const { name } = consumer
    const { drops } = await this.#records()
    const drop = findLastDrop(drops.filter((one) => one.consumer === name && one.eventId === event.eventId))
    // This comes before the inbox, because a held event may be handled meanwhile.
    const isHeld = await this.#isHeld(event)
    const [record] = (await readInbox(clients, consumer, [event.eventId], this.#options)) as [InboxRecord]
    if (record.kind === 'unread') throw new CliError(`cannot read the inbox: ${record.error}`)
    const [reopening] = await readReopenings(clients, consumer, [event.eventId])
    const now = clock.now()
    const arrival = findArrival({ record, reopening, drop, isHeld, now })
    if (arrival?.kind === 'handled') throw new CliError(`${name} has already handled it`)
    if (arrival?.kind === 'running') throw new CliError(`${name} is handling it right now`)
    if (arrival?.kind === 'dropped')
      throw new CliError(`it was already dropped ${describeDrop(arrival.drop)}`)
    // Its message would stay in the queue, where `verify` would take it for the earlier event's.
    if (arrival?.kind === 'held')
      throw new CliError(
        `${name} holds it until an earlier event arrives. Resend or drop that one: see ${inlineCommand('history <Type/id>')}`,
      )
    if (whyInboxIsInconclusive({ event, consumer, record, reopening, now }) !== undefined)
      throw new CliError(`${name} may have handled it, because no inbox would have a record of it`)
    return reopening
  }

  async #isHeld(event: EventFacts & AggregateName): Promise<boolean> {
    const { clients, consumer, clock } = this.#source
    const { name, inbox: table, hasHold } = consumer
    if (table === undefined || hasHold !== true || event.position === undefined) return false
    const key = heldKey({ consumer: name, table }, event, event.position)
    return (await heldIdsAt(clients, table, [key], clock.now())).includes(event.eventId)
  }
}
