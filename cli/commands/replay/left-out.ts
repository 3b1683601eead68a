// Which events `--subscribed` leaves out, and how it tells the user. This file reads nothing.

import type { Aggregate } from '../../../lib/consumer/inbox/inbox-store.js'
import type { Position } from '../../../lib/consumer/message/order.js'
import type { LeftOut, LeftOutReason } from '../../replay/replay-plan.js'
import type { Consumer } from '../shared/deployment/consumer.js'
import {
  expectedDelivery,
  periodsSince,
  type Subscription,
  wantsNow,
} from '../shared/deployment/expected-delivery.js'
import type { SkipRecord } from '../shared/events/drop-records.js'
import { comparePlaces } from '../shared/events/places.js'
import type { InboxRecord } from '../shared/outcomes/evidence.js'
import { checkSkips, type EventFacts, whyInboxIsInconclusive } from '../shared/outcomes/outcome.js'

/** An event that today's subscription does not exclude. */
export interface Candidate extends EventFacts, Aggregate {
  readonly publishedAt: number
}

export interface Case {
  readonly event: Candidate
  readonly subscription: Subscription
  readonly consumer: Pick<Consumer, 'inbox' | 'effects'>
  readonly record: InboxRecord
  /** Where an ordered consumer stands in the event's aggregate. */
  readonly position?: Position
  readonly isDropped: boolean
  /** This consumer's skips of the event's aggregate. */
  readonly skips: readonly SkipRecord[]
  readonly now: number
}

/** Undefined if the event is to be sent. That includes one that is queued, held or dead: the inbox skips a duplicate. */
export function whyLeftOut(facts: Case): LeftOutReason | undefined {
  const { event, subscription, consumer, record, position } = facts
  if (record.kind === 'handled') return 'handled'
  if (facts.isDropped) return 'dropped'
  if (checkSkips(facts).isSkipped) return 'skipped'
  if (record.kind !== 'absent') return 'maybeHandled'
  if (wantsNow(subscription, event) !== 'yes') return 'maybeUnwanted'

  const expectation = expectedDelivery(subscription, event, event.publishedAt)
  const isPassed = position && event.position && comparePlaces(position, event.position) >= 0
  // An ordered consumer needs an event without a handler too. Only its position shows that it got it.
  if (expectation.kind === 'no-handler') return isPassed ? 'handled' : undefined
  // An event that never went to this inbox is new to it, however old it is.
  if (expectation.kind === 'earlier' || consumer.inbox === undefined) return undefined
  return mayRepeat(facts) ? 'maybeHandled' : undefined
}

/** A new name or table is the way to rebuild a view. It never undoes an outside effect. */
function mayRepeat(facts: Case): boolean {
  const { subscription, event, consumer } = facts
  const [today] = subscription.periods
  const wasOtherInbox = periodsSince(subscription, event.publishedAt)
    .filter(({ name }) => name !== undefined)
    .map(({ name, inboxTable }) => name !== today?.name || inboxTable !== today?.inboxTable)
  if (consumer.effects !== 'transaction' && wasOtherInbox.includes(true)) return true
  return !wasOtherInbox.at(-1) && whyInboxIsInconclusive(facts) !== undefined
}

const WORDS: Readonly<Record<LeftOutReason, string>> = {
  unwanted: 'not subscribed to',
  handled: 'handled',
  dropped: 'dropped',
  skipped: 'skipped',
  maybeHandled: 'perhaps handled',
  maybeUnwanted: 'perhaps excluded by its filter',
}

export function leftOutLines(leftOut: LeftOut = {}): string[] {
  const parts = Object.entries(WORDS).flatMap(([reason, words]) => {
    const count = leftOut[reason as LeftOutReason]
    return count === undefined ? [] : `${count} ${words}`
  })
  return parts.length === 0 ? [] : [`Left out: ${parts.join(', ')}`]
}

/** Whether the consumer may still lack an event that it wants. */
export function isInDoubt({ maybeHandled = 0, maybeUnwanted = 0 }: LeftOut = {}): boolean {
  return maybeHandled + maybeUnwanted > 0
}

export const DOUBT_WARNING =
  'Some events were left out without proof, so the consumer may still lack them. See docs/replay.md#fill-a-consumer'
