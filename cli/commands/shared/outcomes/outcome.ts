import { missingBefore, type Place } from '../../../../lib/consumer/message/order.js'
import { metadataIn } from '../../../../lib/event/detail.js'
import { ageText, plural } from '../../text.js'
import type { ShownLetter } from '../consumers/letter.js'
import { type DropRecord, type SkipRecord, WHILE_SCHEDULED } from '../events/drop-records.js'
import type { EventStatus, FoundEvent } from '../events/find-events.js'
import { matchPatterns } from '../events/pattern-match.js'
import { comparePlaces } from '../events/places.js'
import type { ConsumerEvidence, InboxRecord, Progress } from './evidence.js'

export interface Facts {
  readonly event: FoundEvent
  readonly consumer: ConsumerEvidence
  readonly record: InboxRecord
  readonly progress: Progress
  readonly drops: readonly DropRecord[]
  /** Undefined if a position proves nothing, because the skips could not be read or the versions started again. */
  readonly trail?: Trail
  /** Milliseconds since the epoch. */
  readonly now: number
}

/** How the consumer's position got to where it is. */
interface Trail {
  /** Those of this aggregate, by any consumer. */
  readonly skips: readonly SkipRecord[]
  /** The aggregate's events that its inbox has. */
  readonly handled: readonly Place[]
}

interface Outcome {
  readonly state: 'handled' | 'dead' | 'dropped' | 'waiting' | 'notHandled' | 'notMeant' | 'unknown'
  readonly note: string
  readonly isIgnored?: true
}

/** What a consumer did with an event. The strongest evidence decides, and no state claims more than its evidence. */
export function outcomeOf(facts: Facts): Outcome & { readonly name: string } {
  return {
    name: facts.consumer.name,
    ...(ofConsumer(facts) ?? ofHold(facts) ?? ofRoute(facts) ?? ofPosition(facts) ?? ofSilence(facts)),
  }
}

/** Evidence that the event reached the consumer. A replay can bring it there, whatever the pattern says. */
function ofConsumer({ event: { eventId }, consumer, record, drops, now }: Facts): Outcome | undefined {
  const letter = consumer.letters.findLast((one) => one.eventId === eventId)
  if (record.kind === 'handled') {
    const copy = letter === undefined ? '' : '; a copy is a dead letter, which you can drop'
    return {
      state: 'handled',
      note: `${record.at === undefined ? 'says its inbox' : `at ${record.at}`}${copy}`,
    }
  }
  if (record.kind === 'started' && record.until > now)
    return { state: 'waiting', note: 'its handler has started, and has not finished yet' }
  const unfinished = 'its handler started and never finished, so the effect may have happened'
  if (letter !== undefined)
    return {
      state: 'dead',
      note: `${reasonText(letter)}${record.kind === 'started' ? `; ${unfinished}` : ''}`,
    }
  if (record.kind === 'started') return { state: 'unknown', note: unfinished }
  const drop = drops.find((one) => one.eventId === eventId && one.consumer === consumer.name)
  return drop && { state: 'dropped', note: dropText(drop) }
}

/** A copy counts only while its message is in the queue, so it proves that the event waits. */
function ofHold({ event, record, progress: { position, heldIds } }: Facts): Outcome | undefined {
  if (record.kind !== 'absent' || event.position === undefined || !heldIds.includes(event.eventId))
    return undefined
  if (position === undefined)
    return { state: 'waiting', note: "it is held, and waits for the aggregate's first event" }
  const missing = missingBefore(position, event.position, { kind: 'here' })
  const until = missing.length === 0 ? 'runs at its next check' : `waits for ${missing.join(', ')}`
  return { state: 'waiting', note: `it is held, and ${until}` }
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
  pending: { state: 'waiting', note: 'the event is still pending in the outbox' },
  retrying: { state: 'waiting', note: 'the outbox is still trying to publish the event' },
  scheduled: { state: 'waiting', note: 'the event is scheduled' },
  dead: { state: 'waiting', note: 'the event is dead in the outbox, until you redrive it' },
  dropped: { state: 'dropped', note: 'the event was dropped in the outbox' },
}

/** Evidence that the event does not go to the consumer, or has not left the outbox. */
function ofRoute({ event, consumer }: Facts): Outcome | undefined {
  if (matchPatterns(consumer.patterns, event) === 'no')
    return { state: 'notMeant', note: 'its current pattern does not match' }
  return consumer.error === undefined ? IN_OUTBOX[event.status] : { state: 'unknown', note: consumer.error }
}

/**
 * With `hold`, a position moves one event at a time. If it has passed an event that the inbox would still remember, the
 * event was ignored, unless an operator skipped it or the consumer started after it.
 */
function ofPosition(facts: Facts): Outcome | undefined {
  const {
    event,
    consumer,
    progress: { position },
    trail,
  } = facts
  const place = event.position
  if (consumer.hasHold !== true || trail === undefined || inboxDoubt(facts) !== undefined) return undefined
  if (place === undefined || position === undefined || comparePlaces(position, place) < 0) return undefined
  const isBefore = (other: Place): boolean => comparePlaces(other, place) < 0
  const skip = trail.skips.find(
    ({ consumer: name, from, to }) =>
      name === consumer.name && (from === null || isBefore(from)) && comparePlaces(place, to) < 0,
  )
  if (skip !== undefined) return notHandled(facts, `it was skipped at ${skip.skippedAt} by ${skip.skippedBy}`)
  if (comparePlaces(position, place) > 0 && !trail.handled.some(isBefore))
    return notHandled(facts, 'it was ignored, or the consumer started after it')
  const note = 'its position moved past it without a record, so a replay reaches a handler that you add later'
  return { state: 'notHandled', isIgnored: true, note }
}

function notHandled(facts: Facts, why: string): Outcome {
  return { state: 'notHandled', note: [why, ...whereabouts(facts)].join('; ') }
}

/** Nothing mentions the event. That proves something only if an inbox would still remember it. */
function ofSilence(facts: Facts): Outcome {
  const doubt = inboxDoubt(facts)
  const note = [doubt ?? 'it is not in its inbox', ...whereabouts(facts)].join('; ')
  return { state: doubt === undefined ? 'notHandled' : 'unknown', note }
}

function inboxDoubt({ event, consumer: { inbox }, record, now }: Facts): string | undefined {
  if (inbox === undefined) return 'without an inbox, nothing records what it handled'
  if (event.detail !== undefined && metadataIn(event.detail)['eventId'] === undefined)
    return 'the event has no metadata, so its inbox knows it by another ID'
  if (record.kind === 'unread') return `cannot read its inbox: ${record.error}`
  const isRemembered = now - Date.parse(event.occurredAt ?? '') < inbox.ttlSeconds * 1_000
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
