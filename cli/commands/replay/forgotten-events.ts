// An inbox forgets an event after its `ttl`, so a replay of an older event can repeat its effect. Such a replay needs
// `--include-old`. For a consumer's range, `left-out.ts` decides for each event instead.

import { DEFAULT_INBOX_TTL_SECONDS } from '../../../lib/environment.js'
import { metadataIn } from '../../../lib/event/detail.js'
import { dueTime } from '../../../lib/event/due-time.js'
import { mapConcurrently } from '../../../lib/util/collections.js'
import { parseJson } from '../../../lib/util/json.js'
import { matchesFilters } from '../../replay/filters.js'
import type { ReplaySource } from '../../replay/source.js'
import { ignoreDenials } from '../denied-reads.js'
import { MAX_BACKLOG_MS } from '../shared/consumers/queue-cutoff.js'
import { type ConsumerQueue, isSameQueue } from '../shared/deployment/consumer-queue.js'
import type { Deployment } from '../shared/deployment/deployment.js'
import {
  CONCURRENT_CONSUMERS,
  type ConsumerRoute,
  findSubscribedRoutes,
} from '../shared/deployment/routes.js'
import { readSubscriptions } from '../shared/deployment/subscriptions.js'
import { ageText } from '../text.js'
import type { PlannedReplay } from './results.js'

export interface Replay extends Pick<PlannedReplay, 'plan' | 'consumer' | 'found' | 'before'> {
  /** The replay's source, which may leave out the events that occurred from this time on. */
  readonly sourceUntil: (time: string) => ReplaySource | undefined
}

/** Undefined if every inbox that gets the events still knows what it has handled. @throws what the source throws */
export async function describeForgottenEvents(
  deployment: Deployment,
  replay: Replay,
  now: number,
): Promise<string | undefined> {
  const { plan, found, before } = replay
  if (plan.subscribed || before?.isStarted) return undefined
  // Synth makes every inbox remember for longer than a queue can keep a message.
  const since = Date.parse(found.oldest ?? '') || 0
  if (now - since < MAX_BACKLOG_MS) return undefined
  const seconds = await ignoreDenials(() => readShortestMemory(deployment, replay, since, now))
  const knownSince = now - seconds * 1_000
  return since < knownSince && (await hasEventBefore(replay, knownSince))
    ? `some events are older than ${ageText(seconds)}. An inbox may have forgotten those, so they could take effect again. A real run needs --include-old`
    : undefined
}

/** It may have later events too. Undefined for EventBridge, which does not say what its archive has. */
export function sourceBefore({ plan, sourceUntil }: Replay, time: number): ReplaySource | undefined {
  const until = Math.min(time, Date.parse(plan.filters.until ?? '') || time)
  return sourceUntil(new Date(until).toISOString())
}

/** A resumed replay looks only at what is left. */
async function hasEventBefore(replay: Replay, time: number): Promise<boolean> {
  const { plan, before } = replay
  const source = sourceBefore(replay, time)
  if (source === undefined) return true
  for await (const item of source.read(before?.progress.position)) {
    if (item.kind !== 'event' || !matchesFilters(item.event, plan.filters)) continue
    const { occurredAt, detail } = item.event
    if ((dueTime(occurredAt, metadataIn(parseJson(detail))) ?? 0) < time) return true
  }
  return false
}

/** In seconds. An inbox that cannot be read counts with the default, and a bus can always lead to such an inbox. */
async function readShortestMemory(
  deployment: Deployment,
  { plan, consumer }: Replay,
  since: number,
  now: number,
): Promise<number> {
  const search = {
    now,
    since,
    consumer: plan.consumer?.name,
    consumerStack: plan.consumer?.stack || undefined,
  }
  // The stacks' events also show a `ttl` that was shorter before, but a role that may replay need not read them.
  const routes: readonly Receiver[] = await readSubscriptions(deployment, search)
    .then(({ subscriptions, unread }) => (unread.length === 0 ? subscriptions : Promise.reject(unread)))
    .catch(async () => (await findSubscribedRoutes(deployment)).routes)
    .catch(() => [])
  const ttls = await mapConcurrently(
    routes.filter((route) => getsReplay(route, consumer)),
    (route) => readMemory(deployment, route).catch(() => DEFAULT_INBOX_TTL_SECONDS),
    { concurrency: CONCURRENT_CONSUMERS },
  )
  return Math.min(
    ...ttls,
    ...(consumer === undefined || ttls.length === 0 ? [DEFAULT_INBOX_TTL_SECONDS] : []),
  )
}

interface Receiver extends ConsumerRoute {
  readonly shortestMemory?: number
}

/** Without `replays: true`, a consumer's rule asks for an event that has no `replay-name`. */
export function getsReplay({ queueArn, patterns }: ConsumerRoute, queue?: ConsumerQueue): boolean {
  if (queue !== undefined) return isSameQueue(queueArn, queue.queueUrl)
  return patterns.some((pattern) => !JSON.stringify(pattern ?? {}).includes('"replay-name"'))
}

/** A consumer without an inbox has nothing to forget: it runs every replayed event, of any age. */
async function readMemory(deployment: Deployment, route: Receiver): Promise<number> {
  const { inbox } = await deployment.consumer(route)
  const forever = Number.POSITIVE_INFINITY
  return inbox === undefined ? forever : Math.min(inbox.ttlSeconds, route.shortestMemory ?? forever)
}
