// Reads the published events page by page, and enters each in the account of every consumer that wants it.

import pMap from 'p-map'
import { metadataIn } from '../../../lib/event/detail.js'
import { OwnerIndex } from '../../../lib/store/owner-index.js'
import { CliError } from '../errors.js'
import type { Feedback, Query } from '../operation.js'
import { outboxCommand } from '../printed-command.js'
import { mayBypassInbox } from '../shared/deployment/consumer.js'
import { deploymentOf, once } from '../shared/deployment/deployment.js'
import { expectedDelivery } from '../shared/deployment/expected-delivery.js'
import { readOrScanRecords } from '../shared/events/drop-records.js'
import { type PublishedEvent, publishedRows } from '../shared/rows/published-rows.js'
import { plural, shellWord } from '../text.js'
import { readBacklog } from './backlog.js'
import {
  type CheckedConsumer,
  describeFailure,
  findCheckedConsumers,
  type UncheckedConsumer,
} from './checked-consumers.js'
import { toCheckedEvent } from './checked-event.js'
import {
  CONCURRENT_BATCHES,
  ConsumerReconciler,
  MAX_TRANSIT_MS,
  type ReconcileResult,
} from './consumer-reconciler.js'
import { type ClassifiedEvent, ConsumerSnapshot, type SubscribedEvent } from './consumer-snapshot.js'
import { InboxUse } from './inbox-use.js'
import type { VerifyContext } from './options.js'
import { readQueueMetrics } from './queue-metrics.js'
import { findUnpublishedGaps } from './unpublished.js'
import { type ConsumerResult, NO_EVENTS, type UnwantedType, type Verification } from './verification.js'

const DAY = 86_400_000

export interface Findings {
  readonly verification: Verification
  readonly missed: readonly Missed[]
}

/** One consumer's missing events, in the order in which to send them. */
export interface Missed {
  readonly checked: CheckedConsumer
  readonly events: readonly ClassifiedEvent[]
  /** Whether its inbox has any event of the range. */
  readonly hasRecords: boolean
}

/** Its `select` throws if the outbox's stack or rows cannot be read. A consumer's failure goes into `errors`. */
export function verify(context: VerifyContext): Query<Findings> {
  return { select: (feedback) => check(context, feedback) }
}

async function check(context: VerifyContext, feedback: Feedback): Promise<Findings> {
  const { clients, outbox, options, clock } = context
  const { since, until } = resolveRange(context)
  const deployment = deploymentOf(clients, outbox)
  // This comes first, because an event that is published during the check is past the range.
  const unpublished = await findUnpublishedGaps(new OwnerIndex(clients.documents, outbox), {
    region: await clients.region(),
    until,
    now: clock.now(),
  })
  const {
    checkedConsumers,
    unchecked,
    stacks,
    gaps: unfound,
  } = await findCheckedConsumers(context, deployment, since)
  const reconciler = new Reconciler(context, checkedConsumers)

  const rows = await publishedRows(deployment, { since, until: until - 1, clock })
  if (rows.scanNote !== undefined) feedback.note(rows.scanNote)
  const pages = rows.pages((share) =>
    feedback.progress(
      () => `Checked ${plural(reconciler.events, 'event')}, about ${Math.floor(share * 100)}%`,
    ),
  )
  await pMap(pages, (page) => reconciler.addEvents(page), { concurrency: CONCURRENT_BATCHES })
  const results = await reconciler.finish(feedback)

  const failed = [...unchecked, ...reconciler.failed]
  const consumers = [...results.map(shownBalance), ...failed.map(shownFailure)]
  const gaps = [
    ...rows.gaps,
    ...unpublished,
    ...unfound,
    ...(consumers.length === 0 ? ['Found no consumer.'] : []),
  ]
  const isAccounted = ({ error, counts }: ConsumerResult): boolean =>
    error === null && counts.missing + counts.earlier + counts.unknown === 0
  return {
    verification: {
      outbox: outbox.name,
      since: new Date(since).toISOString(),
      until: new Date(until).toISOString(),
      events: reconciler.events,
      missing: consumers.reduce((sum, { counts }) => sum + counts.missing, 0),
      complete: gaps.length === 0 && consumers.every(isAccounted),
      stacks,
      consumers,
      unwanted:
        options.consumer === undefined && failed.length === 0 ? [...reconciler.unwanted.values()] : [],
      gaps,
      errors: [
        ...failed.map(({ name, error }) => `${name} was not checked: ${error}`),
        ...results.flatMap(otherReaderError),
      ],
    },
    missed: results.flatMap(({ checked, missing, counts }) =>
      missing.length > 0 ? { checked, events: missing, hasRecords: counts.handled > 0 } : [],
    ),
  }
}

/** Only a person can tell whether another reader of the queue handles events or loses them. So it fails the check. */
function otherReaderError({ checked: { consumer }, taken }: FinishedConsumer): string[] {
  if (taken === undefined) return []
  // A wider replay could repeat what an earlier version handled without a record.
  const [since, until] = [taken.from, taken.to + 1].map((time) => new Date(time).toISOString())
  const replay = outboxCommand(
    `replay --to ${shellWord(consumer.name)} --subscribed --since ${since} --until ${until}`,
  )
  return [
    `Something besides \`createConsumer\` takes the messages of ${consumer.name}. Look for code around its handler, a filter on its mapping, or another reader of its queue. If it lost them, this sends all that the inbox lacks from that time, dead letters included: ${replay}`,
  ]
}

/** The end is fixed at the start, so that new events cannot keep the command waiting. */
function resolveRange({ options, clock }: VerifyContext): { since: number; until: number } {
  const now = clock.now()
  const until = options.until === undefined ? now : Math.min(now, Date.parse(options.until))
  const since = options.since === undefined ? until - DAY : Date.parse(options.since)
  if (since > until) throw new CliError(`Expected --since to be in the past, got ${options.since}`)
  return { since, until }
}

type FinishedConsumer = ReconcileResult & { readonly checked: CheckedConsumer }

/** The accounts of all consumers. If one of them cannot be read, the others go on. */
class Reconciler {
  events = 0
  readonly unwanted: Map<string, UnwantedType> = new Map()
  readonly failed: UncheckedConsumer[] = []
  readonly #context: VerifyContext
  readonly #accounts: Map<CheckedConsumer, ConsumerReconciler> = new Map()

  constructor(context: VerifyContext, checkedConsumers: readonly CheckedConsumer[]) {
    const { clients, outbox } = context
    const read = (): ReturnType<typeof readOrScanRecords> => readOrScanRecords(clients, outbox)
    // A scan costs too much to repeat for each look.
    const records = outbox.keys.sortKey === undefined ? once(read) : read
    this.#context = context
    for (const checked of checkedConsumers) {
      const look = (): ConsumerSnapshot => new ConsumerSnapshot(context, checked, records)
      const { consumer, subscription } = checked
      const inboxUse = new InboxUse(subscription.functionDeployments, {
        mayBypass: mayBypassInbox(consumer),
        readQueueMetrics: (span) => readQueueMetrics(context, consumer, span),
      })
      this.#accounts.set(
        checked,
        new ConsumerReconciler({ snapshot: look, backlog: () => readBacklog(context, checked), inboxUse }),
      )
    }
  }

  async addEvents(page: readonly PublishedEvent[]): Promise<void> {
    const wanted = new Map([...this.#accounts.keys()].map((checked) => [checked, [] as SubscribedEvent[]]))
    for (const row of page) {
      const content = { source: row.source, type: row.eventType, detail: row.detail }
      const event = toCheckedEvent(row)
      let hasHandler = false
      for (const [{ subscription }, events] of wanted) {
        const expectation = expectedDelivery(subscription, content, event.publishedAt)
        if (expectation.kind === 'unwanted') continue
        events.push({ event, expectation })
        hasHandler ||= expectation.kind !== 'no-handler'
      }
      if (!hasHandler) this.#countUnwanted(content.type, content.detail)
    }
    await this.#withEach((account, checked) => account.addEvents(wanted.get(checked) ?? []))
    this.events += page.length
  }

  finish({ progress }: Feedback): Promise<FinishedConsumer[]> {
    return this.#withEach(async (account, checked) => {
      const onWait = (events: number): void =>
        progress(
          () =>
            `Waiting up to ${MAX_TRANSIT_MS / 1_000} s for ${checked.consumer.name} to handle ${plural(events, 'event')}`,
        )
      return { ...(await account.finish(this.#context.clock, onWait)), checked }
    })
  }

  async #withEach<Result>(
    step: (account: ConsumerReconciler, checked: CheckedConsumer) => Promise<Result>,
  ): Promise<Result[]> {
    const results = [...this.#accounts].map(async ([checked, account]): Promise<Result[]> => {
      try {
        return [await step(account, checked)]
      } catch (error) {
        if (this.#accounts.delete(checked))
          this.failed.push({
            name: checked.consumer.name,
            error: describeFailure(error, this.#context.options),
          })
        return []
      }
    })
    return (await Promise.all(results)).flat()
  }

  #countUnwanted(type: string, detail: unknown): void {
    const schemaVersion = Number(metadataIn(detail)['schemaVersion']) || null
    const key = `${schemaVersion} ${type}`
    this.unwanted.set(key, { type, schemaVersion, events: (this.unwanted.get(key)?.events ?? 0) + 1 })
  }
}

function shownBalance({ checked, missing, taken: _, ...balance }: FinishedConsumer): ConsumerResult {
  return {
    name: checked.consumer.name,
    error: null,
    ...balance,
    missing: missing.map(
      ({ event: { eventId, type, aggregateType, aggregateId, position, publishedAt } }) => ({
        eventId,
        type,
        aggregateType,
        aggregateId,
        aggregateVersion: position?.version ?? null,
        publishedAt: new Date(publishedAt).toISOString(),
      }),
    ),
  }
}

function shownFailure(failure: UncheckedConsumer): ConsumerResult {
  return { ...failure, counts: NO_EVENTS, lostAtLeast: 0, unknown: [], withFormerEffects: 0, missing: [] }
}
