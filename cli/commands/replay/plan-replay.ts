// Prepares a replay without changing anything: finds its consumer, opens its events, and checks what the operator must know.

import type { S3Client } from '@aws-sdk/client-s3'
import type { Clock } from '../../../lib/util/clock.js'
import type { SourceFilters } from '../../replay/filters.js'
import type { ReplayPlan, ReplayRecord } from '../../replay/replay-plan.js'
import type { ReplaySource } from '../../replay/source.js'
import { ignoreDenials } from '../denied-reads.js'
import { filtersOf } from '../filter-options.js'
import type { Feedback } from '../operation.js'
import { warnOfUnread } from '../shared/aws/archive.js'
import { requireResource } from '../shared/aws/find-outbox.js'
import type { Deployment } from '../shared/deployment/deployment.js'
import { checkSecondRuns } from './again/checks.js'
import { chooseRuns } from './again/choose-runs.js'
import { secondRunSource } from './again/source.js'
import { checkReplay, isAccepted } from './checks.js'
import { readIndexReach } from './index-reach.js'
import { findNamedConsumer, type NamedConsumer, readSubscription } from './named-consumer.js'
import { withoutHandled } from './named-events.js'
import type { ReplayOptions } from './options.js'
import { checkPublisher } from './other-service.js'
import { onCurrentBus, planOf, resumedPlan, sourceOf } from './plan.js'
import { previewSource } from './preview.js'
import type { Finding, PlannedReplay } from './results.js'
import { readRecipient, SubscribedSource } from './subscribed.js'

interface Planning {
  readonly deployment: Deployment
  readonly s3: S3Client
  /** Already checked by `usageError`. */
  readonly options: ReplayOptions
  /** The record of the run being resumed. */
  readonly before?: ReplayRecord
  readonly clock: Clock
  readonly feedback: Feedback
}

const UNINDEXED_WARNING =
  'events that were published while the archive was off are left out. Send them with --from rows --to <consumer>'

const OLD_WARNING =
  'with --include-old, an event that an inbox or a provider has forgotten takes effect again'

/** @throws CliError, ReplayError, the SDK's error */
export async function planReplay(planning: Planning): Promise<PlannedReplay> {
  const { deployment, options, before, clock } = planning
  const named = await findNamedConsumer(deployment, options, before?.plan)
  const planned = await (named && (before?.plan.again ?? options.again)
    ? planSecondRuns(planning, named)
    : planFirstRuns(planning, named))
  const publisherWarning =
    named &&
    (await ignoreDenials(() =>
      checkPublisher(deployment, { ...named.to, ...named.queue }, clock.now()),
    ).catch(() => undefined))
  return { ...planned, publisherWarning }
}

async function planFirstRuns(planning: Planning, named?: NamedConsumer): Promise<PlannedReplay> {
  const { deployment, options, before, clock } = planning
  const opened = await openEvents(planning, options)
  const all = opened.sourceWith({})
  const { source, warnings } =
    all && named ? await narrowToConsumer(planning, named, opened.plan, all) : { source: all, warnings: [] }
  const previewed = await preview(planning, named, opened.plan, source)
  // A stored position belongs to the whole range, so only a new replay can read just the old part.
  const sourceUntil = (until: string): ReplaySource | undefined =>
    before === undefined ? opened.sourceWith({ until }) : source
  const checked = {
    ...previewed,
    sourceUntil,
    deployment,
    options,
    address: named?.address,
    now: clock.now(),
  }
  const findings = [...asWarnings([...opened.warnings, ...warnings]), ...(await checkReplay(checked))]
  return { ...previewed, findings }
}

async function planSecondRuns(planning: Planning, named: NamedConsumer): Promise<PlannedReplay> {
  const { deployment, options, before, clock, feedback } = planning
  const { since, until = new Date(clock.now()).toISOString() } = before?.plan.again ?? options
  const again = { ...(since && { since }), until }
  const filters = before?.plan.filters ?? filtersOf(options)
  const chosen = await chooseRuns(deployment, named.address, { range: again, filters }, feedback)
  // Every chosen event is looked for, whatever its aggregate. Otherwise one that is gone would go unnoticed.
  const opened = await openEvents(planning, { ...options, aggregate: undefined, ...chosen.written })
  const { aggregate } = filters
  const plan = { ...opened.plan, filters: { ...opened.plan.filters, ...(aggregate && { aggregate }) }, again }
  const subscription = await readSubscription(deployment, named, since, clock.now())
  const request = {
    ...chosen,
    deployment,
    subscription,
    filters: plan.filters,
    includeOld: options.includeOld,
    clock,
  }
  // `--to` rules out EventBridge's archive, the only origin without a source.
  const all = opened.sourceWith({ aggregate: undefined, among: chosen.eventIds }) as ReplaySource
  const source = secondRunSource(all, request)
  const previewed = await preview(planning, named, plan, source)
  const findings = (await checkSecondRuns(source, request)).filter(({ kind }) => !isAccepted(kind, options))
  return { ...previewed, runs: chosen.runs, findings: [...asWarnings(opened.warnings), ...findings] }
}

interface OpenedEvents {
  readonly plan: ReplayPlan
  readonly warnings: readonly string[]
  /** The plan's events, with these changes to its filters. Undefined if EventBridge replays its own archive. */
  readonly sourceWith: (changes: SourceFilters) => ReplaySource | undefined
}

/** Decides where the events are read. */
async function openEvents(
  { deployment, s3, before, clock }: Planning,
  options: ReplayOptions,
): Promise<OpenedEvents> {
  const { clients, outbox } = deployment
  const now = clock.now()
  const reach = await readIndexReach(deployment, before?.plan.filters ?? filtersOf(options), now)
  const eventBusArn = before?.plan.eventBusArn ?? requireResource(outbox, 'eventBusArn')
  const plan =
    before === undefined
      ? await planOf({ clients, s3, outbox, options, eventBusArn, now, hasUnindexed: reach.hasUnindexed })
      : resumedPlan(onCurrentBus(before.plan, outbox), options)
  return {
    plan,
    warnings: [
      ...(plan.waiting !== undefined && reach.hasUnindexed ? [UNINDEXED_WARNING] : []),
      ...(options.includeOld ? [OLD_WARNING] : []),
    ],
    sourceWith: (changes) =>
      sourceOf({
        clients,
        s3,
        outbox,
        plan: { ...plan, filters: { ...plan.filters, ...changes } },
        clock,
        reach,
      }),
  }
}

/** Marks the events that the consumer must not get. A replay that an earlier release began with a bare `--to` marks none. */
async function narrowToConsumer(
  { deployment, options: { includeOld }, before, clock, feedback }: Planning,
  named: NamedConsumer,
  { filters, subscribed }: ReplayPlan,
  source: ReplaySource,
): Promise<{ readonly source: ReplaySource; readonly warnings: readonly string[] }> {
  if (subscribed) {
    const subscription = await readSubscription(deployment, named, filters.since, clock.now())
    const replay = { filters, resumedId: before?.id }
    const recipient = await readRecipient(deployment, subscription, replay, clock.now(), feedback)
    const narrowed = new SubscribedSource({ source, deployment, filters, clock, includeOld, ...recipient })
    return { source: narrowed, warnings: recipient.warnings }
  }
  if (filters.eventId === undefined) return { source, warnings: [] }
  const consumer = await deployment.consumer(named.address)
  return { source: withoutHandled(source, { clients: deployment.clients, consumer, filters }), warnings: [] }
}

/** Sums up the events, and completes the plan. */
async function preview(
  { deployment: { clients, outbox }, s3, before, clock, feedback }: Planning,
  named: NamedConsumer | undefined,
  planned: ReplayPlan,
  source: ReplaySource | undefined,
): Promise<Omit<PlannedReplay, 'findings'>> {
  const warn = warnOfUnread(feedback)
  let unreadObjects = 0
  const onUnread = (key: string): void => {
    unreadObjects += 1
    warn(key)
  }
  const place = { clients, s3, outboxName: outbox.name }
  const found = await previewSource({ ...place, plan: planned, source, now: clock.now(), onUnread })
  const { counted = before === undefined ? found.counted : undefined } = planned
  const plan = { ...planned, ...(named && { consumer: named.to }), ...(counted !== undefined && { counted }) }
  return { plan, source, consumer: named?.queue, found, before, unreadObjects }
}

function asWarnings(texts: readonly string[]): Finding[] {
  return texts.map((text) => ({ kind: 'warning', text }))
}
