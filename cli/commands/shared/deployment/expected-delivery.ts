// Decides whether a consumer should have an event. That takes proof that its deployed subscription wanted the event,
// and that today's inbox would have recorded it. All times are milliseconds since the epoch.

import { type Match, type MatchedEvent, matchPatterns } from '../aws/pattern-match.js'
import { some } from '../aws/pattern-operators.js'
import type { ConsumerRoute } from './routes.js'
import type { StackDeployment } from './stack-history.js'

/** What a consumer was subscribed to, from one deployment to the next. */
export interface Period {
  readonly from: number
  /** Of the enabled rules and subscribers that a stack has deployed on the outbox's bus. */
  readonly patterns: readonly unknown[]
  /** Of those that may fill its queue too: they are disabled, on another bus, or in no stack that could be read. */
  readonly unprovenPatterns: readonly unknown[]
  /** Absent if the deployment does not say which types have a handler. */
  readonly handles?: (type: string) => boolean
  /** Its deployment has not ended, and may still be rolled back. */
  readonly isDeploying?: boolean
  /** The end of its deployment. Until then, the period before it may still have applied. @default - `from` */
  readonly settledAt?: number
  /** What its inbox's records belonged to. */
  readonly name?: string
  readonly inboxTable?: string
  /** Whether another target took this event before its deployment, and does not today. */
  readonly isHandedOver?: (event: MatchedEvent) => boolean
}

/** A consumer as it was deployed. Its `patterns` are today's, proven or not. */
export interface Subscription extends ConsumerRoute {
  readonly stack: string
  /** Newest first. They go on through a rename or a move. */
  readonly periods: readonly Period[]
  /** The outbox's sources, newest first. */
  readonly sources: readonly { readonly from: number; readonly source: string }[]
  /** Since when it has had today's name, queue and inbox table. */
  readonly sameInboxSince: number
  /** Those that changed its function, newest first. They include the ones that were rolled back. */
  readonly functionDeployments: readonly StackDeployment[]
  /** The shortest time for which its inbox has kept a record since the start of the range, in seconds. */
  readonly shortestMemory?: number
}

export const DOUBTS = {
  filter: 'its filter may exclude them',
  rule: "the stacks that were read have no enabled rule for them on the outbox's bus",
  handlers: 'its deployment did not say which types have a handler, which takes a definition and release 0.5',
  inbox: 'it had another name, queue or inbox then',
  source: "it listens to another of the outbox's sources, so deploy its stack",
  deploying: 'its stack is still being deployed',
} as const

export type Doubt = keyof typeof DOUBTS

export type Expectation =
  | { readonly kind: 'expected' }
  /** It wants the event today, but had no subscription or no handler for it then. */
  | { readonly kind: 'earlier' }
  | { readonly kind: 'maybe'; readonly reason: Doubt }
  /** With `wasDue`, the event should still have arrived, and an ordered consumer waits for it. */
  | { readonly kind: 'no-handler'; readonly wasDue: boolean }
  | { readonly kind: 'unwanted' }

export function expectedDelivery(
  subscription: Subscription,
  event: MatchedEvent,
  publishedAt: number,
): Expectation {
  const { periods, sources, sameInboxSince } = subscription
  const { type = '' } = event
  const [today] = periods
  const then = periods.find(({ from }) => from <= publishedAt)
  const forms = formsOf(event, sources)
  const now = wantedIn(today, forms)
  if (now === 'no') return ofUnmatched(subscription, event)
  const before =
    then === today && forms.length === 1 ? now : wantedIn(then, formsOf(event, sources, publishedAt))
  const doubt =
    (publishedAt < sameInboxSince ? 'inbox' : undefined) ??
    (then?.isDeploying ? 'deploying' : undefined) ??
    [now, before].find((wanted) => wanted === 'filter' || wanted === 'rule')
  const [has, had] = [today?.handles?.(type), then?.handles?.(type)]
  if (has === false) return { kind: 'no-handler', wasDue: before === 'yes' && doubt === undefined }
  if (before === 'no' || had === false || wasAnothers(subscription, forms, publishedAt))
    return { kind: 'earlier' }
  if (doubt !== undefined) return { kind: 'maybe', reason: doubt }
  return has && had ? { kind: 'expected' } : { kind: 'maybe', reason: 'handlers' }
}

/** A consumer that was left on a former source gets nothing. But another outbox may have that source now. */
function ofUnmatched({ periods: [today], sources }: Subscription, event: MatchedEvent): Expectation {
  const isLeftBehind =
    sources.length > 1 &&
    sources.some(({ source }) => source === event.source) &&
    sources.some(({ source }) => wantedIn(today, [{ ...event, source }]) !== 'no')
  return isLeftBehind ? { kind: 'maybe', reason: 'source' } : { kind: 'unwanted' }
}

/** While a deployment moves events to this consumer, their former target may still handle them. */
function wasAnothers(subscription: Subscription, forms: readonly MatchedEvent[], at: number): boolean {
  const [before, during] = periodsSince(subscription, at).reverse()
  if (during?.isHandedOver === undefined || during.from > at) return false
  const isNew = wantedIn(before, forms) === 'no' || before?.handles?.(forms[0]?.type ?? '') === false
  return isNew && forms.some(during.isHandedOver)
}

/** The periods that may have applied at this time or later, newest first. */
export function periodsSince({ periods }: Subscription, at: number): Period[] {
  const last = periods.findIndex(({ from, settledAt = from }) => settledAt <= at)
  return periods.slice(0, last < 0 ? undefined : last + 1)
}

/** Whether today's patterns take the event. An ordered consumer also wants the types that have no handler. */
export function wantsNow({ patterns, sources }: Subscription, event: MatchedEvent): Match {
  return matchAny(patterns, formsOf(event, sources))
}

function wantedIn(
  period: Period | undefined,
  forms: readonly MatchedEvent[],
): 'yes' | 'no' | 'filter' | 'rule' {
  if (period === undefined) return 'no'
  const match = matchAny(period.patterns, forms)
  if (match !== 'no') return match === 'yes' ? match : 'filter'
  return matchAny(period.unprovenPatterns, forms) === 'no' ? 'no' : 'rule'
}

/** A row keeps the source that it was written under. A consumer that followed the outbox to a new one still wants it. */
function formsOf(
  event: MatchedEvent,
  sources: Subscription['sources'],
  at: number = Number.POSITIVE_INFINITY,
): MatchedEvent[] {
  const source = sources.find(({ from }) => from <= at)?.source ?? event.source
  const isFormer = source !== event.source && sources.some((one) => one.source === event.source)
  return isFormer ? [event, { ...event, source }] : [event]
}

function matchAny(patterns: readonly unknown[], forms: readonly MatchedEvent[]): Match {
  return some(forms, (form) => matchPatterns(patterns, form))
}
