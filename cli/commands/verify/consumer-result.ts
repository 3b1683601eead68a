// Turns what was found about one consumer into its part of the command's answer.

import { outboxCommand } from '../printed-command.js'
import type { Span } from '../shared/rows/retention-periods.js'
import { shellWord } from '../text.js'
import type { UncheckedConsumer } from './checked-consumers.js'
import type { CheckedEvent } from './checked-event.js'
import type { ReconciledConsumer } from './reconciler.js'
import { describeReason } from './unknown-reasons.js'
import { type ConsumerResult, type MissingEvent, NO_EVENTS } from './verification.js'

export function toConsumerResult({
  consumer,
  tally,
  missing,
  lostAtLeast,
}: ReconciledConsumer): ConsumerResult {
  return {
    name: consumer.name,
    error: null,
    counts: tally.counts,
    missing: missing.map(({ event }) => toMissingEvent(event)),
    lostAtLeast,
    unknown: [...tally.unknown.values()].map((group) => ({
      code: group.code,
      reason: describeReason(group),
      events: group.events,
      eventIds: group.examples.map(({ eventId }) => eventId),
    })),
    withFormerEffects: tally.withFormerEffects,
  }
}

export function toFailedResult(failure: UncheckedConsumer): ConsumerResult {
  return { ...failure, counts: NO_EVENTS, missing: [], lostAtLeast: 0, unknown: [], withFormerEffects: 0 }
}

function toMissingEvent({
  eventId,
  type,
  aggregateType,
  aggregateId,
  position,
  publishedAt,
}: CheckedEvent): MissingEvent {
  return {
    eventId,
    type,
    aggregateType,
    aggregateId,
    aggregateVersion: position?.version ?? null,
    publishedAt: new Date(publishedAt).toISOString(),
  }
}

/** Only a person can tell whether another reader of the queue handles events or loses them. So the check fails. */
export function describeOtherReader({ consumer: { name }, tally }: ReconciledConsumer): string[] {
  const taken = tally.unknown.get('otherReader')
  if (taken === undefined) return []
  return [
    `Something besides \`createConsumer\` takes the messages of ${name}. Look for code around the handler, a filter on the mapping, or another reader of the queue. If the events were lost, this sends all that the inbox lacks from that time, dead letters included: ${replayCommand(name, taken)}`,
  ]
}

/** Covers only this span, because a wider replay could repeat what other code handled without a record. */
export function replayCommand(consumer: string, { from, to }: Span): string {
  const [since, until] = [from, to + 1].map((time) => new Date(time).toISOString())
  return outboxCommand(`replay --to ${shellWord(consumer)} --subscribed --since ${since} --until ${until}`)
}
