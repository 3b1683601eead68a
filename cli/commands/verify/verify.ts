// Reads the published events page by page, and enters each in the account of every consumer that wants it.

import pMap from 'p-map'
import { metadataIn } from '../../../lib/event/detail.js'
import { OwnerIndex } from '../../../lib/store/owner-index.js'
import { CliError } from '../errors.js'
import type { Feedback, Query } from '../operation.js'
import { mayBypassInbox } from '../shared/deployment/consumer.js'
import { deploymentOf, once } from '../shared/deployment/deployment.js'
import { expectedDelivery } from '../shared/deployment/expected-delivery.js'
import { readOrScanRecords } from '../shared/events/drop-records.js'
import { type PublishedEvent, publishedRows } from '../shared/rows/published-rows.js'
import { plural, shellWord } from '../text.js'
import { Account, type Balance, CONCURRENT_BATCHES, SETTLE } from './account.js'
import { readBacklog } from './backlog.js'
import { checkedEvent } from './checked-event.js'
import { readDepartures } from './departures.js'
import { InboxUse } from './inbox-use.js'
import { type Judged, Look, type Wanted } from './look.js'
import type { VerifyContext } from './options.js'
import { findSubjects, type Subject, type Unchecked, whyFailed } from './subjects.js'
import { unpublishedGaps } from './unpublished.js'
import { type ConsumerResult, NO_EVENTS, type UnwantedType, type Verification } from './verification.js'

const DAY = 86_400_000

export interface Findings {
  readonly verification: Verification
  readonly missed: readonly Missed[]
}

/** One consumer's missing events, in the order in which to send them. */
export interface Missed {
  readonly subject: Subject
  readonly events: readonly Judged[]
  /** Whether its inbox has any event of the range. */
  readonly hasRecords: boolean
}

/** Its `select` throws if the outbox's stack or rows cannot be read. A consumer's failure goes into `errors`. */
export function verify(context: VerifyContext): Query<Findings> {
  return { select: (feedback) => check(context, feedback) }
}

async function check(context: VerifyContext, feedback: Feedback): Promise<Findings> {
  const { clients, outbox, options, clock } = context
  const { since, until } = rangeOf(context)
  const deployment = deploymentOf(clients, outbox)
  // This comes first, because an event that is published during the check is past the range.
  const unpublished = await unpublishedGaps(new OwnerIndex(clients.documents, outbox), {
    region: await clients.region(),
    until,
    now: clock.now(),
  })
  const { subjects, unchecked, stacks, gaps: unfound } = await findSubjects(context, deployment, since)
  const books = new Books(context, subjects)

  const rows = await publishedRows(deployment, { since, until: until - 1, clock })
  if (rows.scanNote !== undefined) feedback.note(rows.scanNote)
  const pages = rows.pages((share) =>
    feedback.progress(() => `Checked ${plural(books.events, 'event')}, about ${Math.floor(share * 100)}%`),
  )
  await pMap(pages, (page) => books.enter(page), { concurrency: CONCURRENT_BATCHES })
  const balances = await books.close(feedback)

  const failed = [...unchecked, ...books.failed]
  const consumers = [...balances.map(shownBalance), ...failed.map(shownFailure)]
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
      events: books.events,
      missing: consumers.reduce((sum, { counts }) => sum + counts.missing, 0),
      complete: gaps.length === 0 && consumers.every(isAccounted),
      stacks,
      consumers,
      unwanted: options.consumer === undefined && failed.length === 0 ? [...books.unwanted.values()] : [],
      gaps,
      errors: [
        ...failed.map(({ name, error }) => `${name} was not checked: ${error}`),
        ...balances.flatMap(otherReaderError),
      ],
    },
    missed: balances.flatMap(({ subject, missing, counts }) =>
      missing.length > 0 ? { subject, events: missing, hasRecords: counts.handled > 0 } : [],
    ),
  }
}

/** Only a person can tell whether another reader of the queue handles events or loses them. So it fails the check. */
function otherReaderError({ subject: { consumer }, taken }: Closed): string[] {
  if (taken === undefined) return []
  // A wider replay could repeat what an earlier version handled without a record.
  const [since, until] = [taken.from, taken.to + 1].map((time) => new Date(time).toISOString())
  const replay = `outbox replay --to ${shellWord(consumer.name)} --subscribed --since ${since} --until ${until}`
  return [
    `Something besides \`createConsumer\` takes the messages of ${consumer.name}. Look for code around its handler, a filter on its mapping, or another reader of its queue. If it lost them, this sends all that the inbox lacks from that time, dead letters included: ${replay}`,
  ]
}

/** The end is fixed at the start, so that new events cannot keep the command waiting. */
function rangeOf({ options, clock }: VerifyContext): { since: number; until: number } {
  const now = clock.now()
  const until = options.until === undefined ? now : Math.min(now, Date.parse(options.until))
  const since = options.since === undefined ? until - DAY : Date.parse(options.since)
  if (since > until) throw new CliError(`Expected --since to be in the past, got ${options.since}`)
  return { since, until }
}

type Closed = Balance & { readonly subject: Subject }

/** The accounts of all consumers. If one of them cannot be read, the others go on. */
class Books {
  events = 0
  readonly unwanted: Map<string, UnwantedType> = new Map()
  readonly failed: Unchecked[] = []
  readonly #context: VerifyContext
  readonly #accounts: Map<Subject, Account> = new Map()

  constructor(context: VerifyContext, subjects: readonly Subject[]) {
    const { clients, outbox } = context
    const read = (): ReturnType<typeof readOrScanRecords> => readOrScanRecords(clients, outbox)
    // A scan costs too much to repeat for each look.
    const records = outbox.keys.sortKey === undefined ? once(read) : read
    this.#context = context
    for (const subject of subjects) {
      const look = (): Look => new Look(context, subject, records)
      const { consumer, subscription } = subject
      const inboxUse = new InboxUse(subscription.functionDeployments, {
        mayBypass: mayBypassInbox(consumer),
        departures: (span) => readDepartures(context, consumer, span),
      })
      this.#accounts.set(
        subject,
        new Account({ look, backlog: () => readBacklog(context, subject), inboxUse }),
      )
    }
  }

  async enter(page: readonly PublishedEvent[]): Promise<void> {
    const wanted = new Map([...this.#accounts.keys()].map((subject) => [subject, [] as Wanted[]]))
    for (const row of page) {
      const content = { source: row.source, type: row.eventType, detail: row.detail }
      const event = checkedEvent(row)
      let hasHandler = false
      for (const [{ subscription }, events] of wanted) {
        const expectation = expectedDelivery(subscription, content, event.publishedAt)
        if (expectation.kind === 'unwanted') continue
        events.push({ event, expectation })
        hasHandler ||= expectation.kind !== 'no-handler'
      }
      if (!hasHandler) this.#countUnwanted(content.type, content.detail)
    }
    await this.#withEach((account, subject) => account.enter(wanted.get(subject) ?? []))
    this.events += page.length
  }

  close({ progress }: Feedback): Promise<Closed[]> {
    return this.#withEach(async (account, subject) => {
      const onWait = (events: number): void =>
        progress(
          () =>
            `Waiting up to ${SETTLE / 1_000} s for ${subject.consumer.name} to handle ${plural(events, 'event')}`,
        )
      return { ...(await account.close(this.#context.clock, onWait)), subject }
    })
  }

  async #withEach<Result>(step: (account: Account, subject: Subject) => Promise<Result>): Promise<Result[]> {
    const results = [...this.#accounts].map(async ([subject, account]): Promise<Result[]> => {
      try {
        return [await step(account, subject)]
      } catch (error) {
        if (this.#accounts.delete(subject))
          this.failed.push({ name: subject.consumer.name, error: whyFailed(error, this.#context.options) })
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

function shownBalance({ subject, missing, taken: _, ...balance }: Closed): ConsumerResult {
  return {
    name: subject.consumer.name,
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

function shownFailure(failure: Unchecked): ConsumerResult {
  return { ...failure, counts: NO_EVENTS, lostAtLeast: 0, unknown: [], withFormerEffects: 0, missing: [] }
}
