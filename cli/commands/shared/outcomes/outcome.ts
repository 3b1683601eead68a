// Says what a consumer did with an event. It reads nothing, so a caller can gather the facts in batches of any shape.

import { missingBefore, type Place } from '../../../../lib/consumer/message/order.js'
import { metadataIn } from '../../../../lib/event/detail.js'
import { ageText, plural } from '../../text.js'
import { matchPatterns } from '../aws/pattern-match.js'
import type { ShownLetter } from '../consumers/letter.js'
import { type DropRecord, type SkipRecord, WHILE_SCHEDULED } from '../events/drop-records.js'
import type { EventStatus, FoundEvent } from '../events/find-events.js'
import { comparePlaces } from '../events/places.js'
import type { ConsumerEvidence, InboxRecord, Progress } from './evidence.js'

export interface EventFacts extends Omit<FoundEvent, 'note'> {
  /** Milliseconds since the epoch. @default - as early as it can be, which is when it occurred */
  readonly publishedAt?: number
}

export interface Facts {
  readonly event: EventFacts
  readonly consumer: ConsumerEvidence
  readonly record: InboxRecord
  readonly progress: Progress
  readonly drops: readonly DropRecord[]
  /** Undefined if a position proves nothing, because it could not be read or the versions started again. */
  readonly trail?: Trail
  /** Milliseconds since the epoch. */
  readonly now: number
}

/** How the consumer's position got to where it is. */
export interface Trail {
  /** Those of this aggregate, by any consumer. Undefined if they could not be read. */
  readonly skips?: readonly SkipRecord[]
  /** The aggregate's events that its inbox has. */
  readonly handled: readonly Place[]
}

/** What was found. A command decides by this. */
export type OutcomeKind =
  | 'handled'
  | 'dead'
  | 'dropped'
  | 'held'
  /** Its handler began an outside effect, and has not finished it. */
  | 'started'
  | 'notMeant'
  | 'unpublished'
  /** An ordered consumer moved past it, because it had no handler for it. */
  | 'ignored'
  /** An operator moved an ordered consumer past it. */
  | 'skipped'
  /** An ordered consumer is past it, but nothing shows why. */
  | 'passed'
  /** An ordered consumer has yet to get to it. */
  | 'ahead'
  /** Nothing mentions it. It may be queued or lost, or the consumer may have ignored it. */
  | 'unrecorded'
  /** The consumer could not be read. */
  | 'unread'

export interface Outcome {
  readonly kind: OutcomeKind
  /** What that proves about the handler's effect. It is `notHandled` only if an inbox would remember the event. */
  readonly state: 'handled' | 'dead' | 'dropped' | 'waiting' | 'notHandled' | 'notMeant' | 'unknown'
  /** The evidence in words, or why there is none. */
  readonly note: string
}

/** The strongest evidence decides, and no state claims more than its evidence. */
export function classifyOutcome(facts: Facts): Outcome {
  return (
    ofConsumer(facts) ??
    ofHold(facts) ??
    ofRoute(facts) ??
    ofPosition(facts) ??
    ofSilence(facts, 'unrecorded')
  )
}

/** Evidence that the event reached the consumer. A replay can bring it there, whatever the pattern says. */
function ofConsumer({ event: { eventId }, consumer, record, drops, now }: Facts): Outcome | undefined {
  const letter = consumer.letters.findLast((one) => one.eventId === eventId)
  if (record.kind === 'handled') {
    const copy = letter === undefined ? '' : '; a copy is a dead letter, which you can drop'
    const again = record.isOfFormerEffects
      ? '; its `effects` have changed since, so a replay runs it again'
      : ''
    return {
      kind: 'handled',
      state: 'handled',
      note: `${record.at === undefined ? 'says its inbox' : `at ${record.at}`}${again}${copy}`,
    }
  }
  if (record.kind === 'started' && record.until > now)
    return { kind: 'started', state: 'waiting', note: 'its handler has started, and has not finished yet' }
  const unfinished = 'its handler started and never finished, so the effect may have happened'
  if (letter !== undefined)
    return {
      kind: 'dead',
      state: 'dead',
      note: `${reasonText(letter)}${record.kind === 'started' ? `; ${unfinished}` : ''}`,
    }
  const drop = drops.find((one) => one.eventId === eventId && one.consumer === consumer.name)
  if (record.kind === 'started')
    return { kind: drop === undefined ? 'started' : 'dropped', state: 'unknown', note: unfinished }
  return drop && { kind: 'dropped', state: 'dropped', note: dropText(drop) }
}

/** A copy proves that the event waits, until the inbox or the position shows that the consumer is done with it. */
function ofHold({ event, record, progress: { position, heldIds }, trail }: Facts): Outcome | undefined {
  if (record.kind !== 'absent' || event.position === undefined || !heldIds.includes(event.eventId))
    return undefined
  if (position === undefined)
    return { kind: 'held', state: 'waiting', note: "it is held, and waits for the aggregate's first event" }
  if (trail !== undefined && comparePlaces(position, event.position) >= 0) return undefined
  const missing = missingBefore(position, event.position, { kind: 'here' })
  const until = missing.length === 0 ? 'runs at its next check' : `waits for ${missing.join(', ')}`
  return { kind: 'held', state: 'waiting', note: `it is held, and ${until}` }
}

function reasonText({ reason, missing, attempts }: ShownLetter): string {
  if (reason === null) return "without a reason: search its handler's log for the event's ID"
  const gap = missing === null ? '' : ` (missing ${missing})`
  return `${reason}${gap}${attempts === null ? '' : `, after ${plural(attempts, 'attempt')}`}`
}

export function dropText({ droppedAt, droppedBy, consumer, reason }: DropRecord): string {
  const wasScheduled = consumer === null && reason === WHILE_SCHEDULED
  return `at ${droppedAt} by ${droppedBy}${wasScheduled ? ', while it was scheduled' : ''}`
}

const IN_OUTBOX: Readonly<Partial<Record<EventStatus, Outcome>>> = {
  pending: { kind: 'unpublished', state: 'waiting', note: 'the event is still pending in the outbox' },
  retrying: {
    kind: 'unpublished',
    state: 'waiting',
    note: 'the outbox is still trying to publish the event',
  },
  scheduled: { kind: 'unpublished', state: 'waiting', note: 'the event is scheduled' },
  dead: {
    kind: 'unpublished',
    state: 'waiting',
    note: 'the event is dead in the outbox, until you redrive it',
  },
  dropped: { kind: 'dropped', state: 'dropped', note: 'the event was dropped in the outbox' },
}

/** Evidence that the event does not go to the consumer, or has not left the outbox. */
function ofRoute({ event, consumer }: Facts): Outcome | undefined {
  if (matchPatterns(consumer.patterns, event) === 'no')
    return { kind: 'notMeant', state: 'notMeant', note: 'its current pattern does not match' }
  return consumer.error === undefined
    ? IN_OUTBOX[event.status]
    : { kind: 'unread', state: 'unknown', note: consumer.error }
}

/**
 * An ordered consumer's position moves one event at a time. If it has passed an event that the inbox would still
 * remember, the event was ignored, unless an operator skipped it or the consumer started after it.
 */
function ofPosition(facts: Facts): Outcome | undefined {
  const { event, consumer, progress, trail } = facts
  const [place, position] = [event.position, progress.position]
  if (consumer.hasHold !== true || trail === undefined || place === undefined) return undefined
  if (position === undefined || comparePlaces(position, place) < 0)
    return matchPatterns(consumer.patterns, event) === 'yes' ? ofSilence(facts, 'ahead') : undefined
  if (trail.skips === undefined || whyInboxIsInconclusive(facts) !== undefined)
    return ofSilence(facts, 'passed')
  const isBefore = (other: Place): boolean => comparePlaces(other, place) < 0
  const skip = trail.skips.find((one) => one.consumer === consumer.name && passesOver(one, place))
  if (skip !== undefined)
    return ofSilence(facts, 'skipped', `it was skipped at ${skip.skippedAt} by ${skip.skippedBy}`)
  if (comparePlaces(position, place) > 0 && !trail.handled.some(isBefore))
    return ofSilence(facts, 'passed', 'it was ignored, or the consumer started after it')
  const note = 'its position moved past it without a record, so a replay reaches a handler that you add later'
  return { kind: 'ignored', state: 'notHandled', note }
}

interface Moves {
  readonly event: Pick<EventFacts, 'position' | 'occurredAt'>
  /** One consumer's skips of the event's aggregate. */
  readonly skips: readonly SkipRecord[]
}

/** After `skip --back`, an aggregate uses its versions again. So a skip counts only for the events on its side of that. */
export function checkSkips({ event, skips }: Moves): { isSkipped: boolean; isBeforeRestart: boolean } {
  const { position, occurredAt } = event
  if (position === undefined) return { isSkipped: false, isBeforeRestart: false }
  const restartsAfter = (time: string): number =>
    skips.filter(({ isBack, skippedAt }) => isBack && skippedAt > time).length
  const restarts = restartsAfter(occurredAt ?? '')
  return {
    isSkipped: skips.some((skip) => passesOver(skip, position) && restartsAfter(skip.skippedAt) === restarts),
    isBeforeRestart: restarts > 0,
  }
}

function passesOver({ from, to }: SkipRecord, place: Place): boolean {
  return (from === null || comparePlaces(from, place) < 0) && comparePlaces(place, to) < 0
}

/** The inbox has no record of the event. That proves something only if it would still remember it. */
function ofSilence(facts: Facts, kind: OutcomeKind, why: string = 'it is not in its inbox'): Outcome {
  const doubt = whyInboxIsInconclusive(facts)
  const note = [doubt ?? why, ...whereabouts(facts)].join('; ')
  return { kind, state: doubt === undefined ? 'notHandled' : 'unknown', note }
}

interface InboxFacts extends Pick<Facts, 'event' | 'record' | 'now'> {
  readonly consumer: Pick<ConsumerEvidence, 'inbox'>
}

/** Why it proves nothing that the inbox lacks the event. */
export function whyInboxIsInconclusive({
  event,
  consumer: { inbox },
  record,
  now,
}: InboxFacts): string | undefined {
  if (inbox === undefined) return 'without an inbox, nothing records what it handled'
  if (event.detail !== undefined && metadataIn(event.detail)['eventId'] === undefined)
    return 'the event has no metadata, so its inbox knows it by another ID'
  if (record.kind === 'unread') return `cannot read its inbox: ${record.error}`
  const isRemembered =
    now - (event.publishedAt ?? Date.parse(event.occurredAt ?? '')) < inbox.ttlSeconds * 1_000
  return isRemembered ? undefined : `its inbox forgets an event after ${ageText(inbox.ttlSeconds)}`
}

function whereabouts({ event, consumer }: Facts): string[] {
  const { letterGaps, queued, undelivered, patterns } = consumer
  return [
    letterGaps.length === 0 ? 'it is not a dead letter' : 'it may be a dead letter that was not seen',
    queued === 0 ? 'its queue is empty' : `it may be waiting: its queue has ${plural(queued, 'message')}`,
    ...(undelivered === 0 ? [] : [`its undelivered queue has ${plural(undelivered, 'message')}`]),
    ...(matchPatterns(patterns, event) === 'maybe' ? ['its pattern may exclude it'] : []),
  ]
}
