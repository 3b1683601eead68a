// A timer is a scheduled event. It can wait for months, and a release can rename or remove its type meanwhile. The timer is
// then sent to nobody, although its writer counted on a consumer. Such a timer is *stranded*.
//
// A timer is stranded if a consumer that still exists had a handler for it when it was written, and no other target
// took its type when it was sent. Who misses it depends on who takes that type today:
//
// - If nobody does, the former consumers miss it, and a resend would be of no use.
// - If a former consumer does again, that one misses it, like any lost event.
// - Otherwise, the consumers that have taken over the type miss it.
//
// Another consumer's `'*'` handler does not count, because an audit log would hide every renamed type. But a target whose
// handlers are not known counts for all that its pattern matches, because it may have handled the timer. That goes for a plain
// rule or subscriber, for another app's consumer, and for a `'*'` consumer that 0.18.0 or earlier has deployed.

import type { Clock } from '../../../../lib/util/clock.js'
import { ignoreDenials } from '../../denied-reads.js'
import { goOnIfDenied } from '../../errors.js'
import { type MatchedEvent, matchPatterns } from '../aws/pattern-match.js'
import { asRulePattern, isSamePattern } from './deployed-route.js'
import type { Deployment } from './deployment.js'
import {
  type Expectation,
  expectedDelivery,
  hasOwnHandler,
  isLeftToCatchAll,
  mayTakeType,
  type Period,
  periodsSince,
  type Subscription,
} from './expected-delivery.js'
import { findConsumers } from './find-consumers.js'
import { findOtherRules, findOtherSubscribers } from './listeners.js'
import type { ConsumerRoute } from './routes.js'
import type { OtherTarget } from './subscription-periods.js'
import { readSubscriptions } from './subscriptions.js'

const DAY = 86_400_000

/** Times are milliseconds since the epoch. */
interface Timer extends MatchedEvent {
  readonly writtenAt: number
  readonly publishedAt: number
}

/** All consumers that the role can see, also if the command checks only one. */
interface KnownConsumers {
  readonly subscriptions: readonly Subscription[]
  /** The live patterns of the plain rules and subscribers that no stack has, and of the consumers whose deployments could not be read. */
  readonly otherPatterns: readonly unknown[]
  readonly otherTargets: readonly OtherTarget[]
}

/** The consumer took a timer's type when the timer was written, and nobody takes that type today. */
interface Stranded {
  readonly kind: 'stranded'
  /** Whether it still took the type when the timer was sent. */
  readonly mayHaveArrived: boolean
}

/** Why a consumer may be owed an event. */
export type Owed = Exclude<Expectation, { kind: 'unwanted' }> | Stranded

/** Times are milliseconds since the epoch. */
export interface StrandedTimer {
  readonly writtenAt: number
  /** The consumers that must all have dropped it or its type, before it counts as dropped. Each has all its names since. */
  readonly writtenFor: readonly (readonly string[])[]
  /** When the consumer took its type afterwards, if it has. No code of that consumer saw the timer before. */
  readonly takenAt?: number
}

/** What a consumer is owed instead of what its subscription says. */
interface OwedTimer {
  readonly expectation: Owed
  readonly stranded: StrandedTimer
}

/** By queue ARN, the consumers that miss the event because it is a stranded timer. @throws CliError, the SDK's error */
export type FindOwedTimer = (
  event: { readonly occurredAt: string | null; readonly dueAt?: number; readonly publishedAt: number },
  content: MatchedEvent,
) => Promise<ReadonlyMap<string, OwedTimer>>

const NOBODY: ReadonlyMap<string, OwedTimer> = new Map()

/** It reads nothing while each timer has a consumer. */
export function searchForStrandedTimers(
  { options, clock }: { readonly clock: Clock; readonly options: { readonly consumerStack?: string } },
  deployment: Deployment,
  consumers: readonly { readonly subscription: Subscription }[],
): FindOwedTimer {
  const now = clock.now()
  const reads = new Map<number, Promise<KnownConsumers>>()
  /** A timer can be older than the deployments that the range needs. Doubling the depth keeps the reads few. */
  const readBackTo = (writtenAt: number): Promise<KnownConsumers> => {
    const since = now - DAY * 2 ** Math.ceil(Math.log2(Math.max(1, (now - writtenAt) / DAY)))
    // A part that matters to the check has been reported by the first search.
    const read =
      reads.get(since) ??
      ignoreDenials(() =>
        readKnownConsumers(deployment, { now, since, consumerStack: options.consumerStack }),
      )
    reads.set(since, read)
    return read
  }
  return async ({ occurredAt, dueAt = 0, publishedAt }, content) => {
    const timer = { ...content, writtenAt: Date.parse(occurredAt ?? ''), publishedAt }
    const isTimer = dueAt > timer.writtenAt
    if (!isTimer || consumers.some(({ subscription }) => hasKeptHandler(subscription, timer))) return NOBODY
    return judgeTimer(await readBackTo(timer.writtenAt), timer)
  }
}

function hasKeptHandler(subscription: Subscription, timer: Timer): boolean {
  const periods = periodsSince(subscription, timer.publishedAt)
  return (
    periods.some(({ from }) => from <= timer.publishedAt) &&
    periods.every((period) => hasOwnHandler(subscription, period, timer, timer.publishedAt))
  )
}

async function readKnownConsumers(
  deployment: Deployment,
  search: { readonly now: number; readonly since: number; readonly consumerStack?: string },
): Promise<KnownConsumers> {
  const { subscriptions, listOtherTargets } = await readSubscriptions(deployment, {
    ...search,
    pageLimit: { stateAt: search.since },
  })
  const { routes } = await findConsumers(deployment, { consumerStack: search.consumerStack })
  const others = routes.filter(({ queueArn }) => !subscriptions.some((one) => one.queueArn === queueArn))
  const otherTargets = listOtherTargets()
  // A stack's history says since when its rule has existed. Any other rule may always have been there.
  const deployed = otherTargets.filter(({ until }) => until === Number.POSITIVE_INFINITY)
  const plain = (await readPlainPatterns(deployment, routes)).filter(
    (live) => !deployed.some(({ pattern }) => isSamePattern(pattern, live)),
  )
  return {
    subscriptions,
    otherPatterns: [...others.flatMap(({ allPatterns }) => allPatterns), ...plain],
    otherTargets,
  }
}

/** A subscriber that the role may not read is left out. If one of the stacks has it, it is among the other targets. */
async function readPlainPatterns(
  deployment: Deployment,
  routes: readonly ConsumerRoute[],
): Promise<unknown[]> {
  const rules = await findOtherRules(deployment, routes)
  const patterns = rules.filter(({ isEnabled }) => isEnabled).map(({ pattern }) => pattern)
  for (const subscriber of await findOtherSubscribers(deployment, routes)) {
    const details = await deployment.subscriberDetails(subscriber).catch(goOnIfDenied)
    if (details !== undefined) patterns.push(asRulePattern(details.systemFilter))
  }
  return patterns
}

function hasOtherTaker({ otherPatterns, otherTargets }: KnownConsumers, timer: Timer): boolean {
  const { source, type = '', publishedAt } = timer
  const patterns = otherTargets
    .filter(({ from, until }) => from <= publishedAt && publishedAt <= until)
    .filter(({ handles, namesBesideAll }) => (namesBesideAll ?? handles)?.(type) !== false)
    .map(({ pattern }) => pattern)
  return matchPatterns([...otherPatterns, ...patterns], { source, type }) !== 'no'
}

/** Applies the rules at the top of this file. */
export function judgeTimer(known: KnownConsumers, timer: Timer): ReadonlyMap<string, OwedTimer> {
  const { subscriptions } = known
  const { type = '', writtenAt, publishedAt } = timer
  const former = subscriptions.filter((one) =>
    listPeriodsAt(one, writtenAt).some((period) => hasOwnHandler(one, period, timer, writtenAt)),
  )
  if (former.length === 0 || hasOtherTaker(known, timer)) return NOBODY

  const takes = (one: Subscription, period: Period | undefined): boolean =>
    mayTakeType(one, period, timer) && (former.includes(one) || period?.namesBesideAll?.(type) !== false)
  const whenSent = subscriptions.filter((one) =>
    listPeriodsAt(one, publishedAt).some((period) => takes(one, period)),
  )
  const today = subscriptions.filter((one) => takes(one, one.periods[0]))
  const returned = today.filter((one) => former.includes(one))
  const candidates = [returned, today].find(({ length }) => length > 0) ?? former

  const owed = new Map<string, OwedTimer>()
  for (const one of candidates) {
    const mayHaveArrived = whenSent.includes(one)
    if (whenSent.length > 0 && !mayHaveArrived) continue
    // A consumer that may be a mere audit log is owed nothing.
    if (!former.includes(one) && isLeftToCatchAll(one.periods[0], type)) continue
    const writtenFor = (former.includes(one) ? [one] : former).map((owner) =>
      listNamesSince(owner, writtenAt),
    )
    const found =
      today.length === 0 ? expectWithoutHandler(one, timer, mayHaveArrived) : expectWithHandler(one, timer)
    if (found)
      owed.set(one.queueArn, {
        expectation: found.expectation,
        stranded: { writtenAt, writtenFor, takenAt: found.takenAt },
      })
  }
  return owed
}

function listNamesSince(subscription: Subscription, at: number): string[] {
  return [subscription, ...periodsSince(subscription, at)].flatMap(({ name }) => name ?? [])
}

/** During a deployment, both the old and the new period may apply. */
function listPeriodsAt(subscription: Subscription, at: number): Period[] {
  return periodsSince(subscription, at).filter(({ from }) => from <= at)
}

interface Judged {
  readonly expectation: Owed
  readonly takenAt?: number
}

/** Undefined if the consumer has kept its handler, and has only left the timer's source. */
function expectWithoutHandler(
  { periods, sameInboxSince }: Subscription,
  { type = '', publishedAt }: Timer,
  mayHaveArrived: boolean,
): Judged | undefined {
  if (periods[0]?.handles?.(type) !== false) return undefined
  if (periods[0]?.isDeploying) return { expectation: { kind: 'maybe', reason: 'deploying' } }
  if (mayHaveArrived && publishedAt < sameInboxSince)
    return { expectation: { kind: 'maybe', reason: 'inboxChanged' } }
  return { expectation: { kind: 'stranded', mayHaveArrived } }
}

/** Judges the timer as if it had been sent when the consumer took its type. Undefined if the usual rules apply. */
function expectWithHandler(subscription: Subscription, timer: Timer): Judged | undefined {
  const { periods } = subscription
  const takes = (period: Period | undefined): boolean => mayTakeType(subscription, period, timer)
  if (takes(periods.find(({ from }) => from <= timer.publishedAt))) return undefined
  const first = periods.findLast((period) => period.from > timer.publishedAt && takes(period))
  // A target that is gone by now, such as a plain rule's, may have handled the timer.
  if (first === undefined || first.isHandedOver?.(timer)) return undefined
  const takenAt = first.settledAt ?? first.from
  const expectation = expectedDelivery(subscription, timer, takenAt)
  return expectation.kind === 'unwanted' ? undefined : { expectation, takenAt }
}
