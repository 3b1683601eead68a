// Turns what was found about one consumer into its part of the command's answer.

import { aggregateWord, eventIdWords, outboxCommand } from '../printed-command.js'
import type { Span } from '../shared/rows/retention-periods.js'
import { shellWord } from '../text.js'
import type { CheckedConsumer, UncheckedConsumer } from './checked-consumers.js'
import type { CheckedEvent } from './checked-event.js'
import type { ReconciledConsumer } from './reconciler.js'
import type { EventGroup } from './tally.js'
import { chooseWording, describeReason, type UnknownReason } from './unknown-reasons.js'
import { type ConsumerResult, type ListedEvent, NO_EVENTS, type UnknownEvents } from './verification.js'

export function toConsumerResult(reconciled: ReconciledConsumer): ConsumerResult {
  const { consumer, tally, missing, lostAtLeast } = reconciled
  const stranded = [...tally.stranded.values()].flatMap(({ oldest }) => oldest.list())
  return {
    name: consumer.name,
    error: null,
    counts: tally.counts,
    missing: [...missing.map(({ event }) => event), ...stranded].map(toListedEvent),
    lostAtLeast: lostAtLeast + stranded.length,
    ...(stranded.length > 0 && { strandedTypes: [...tally.stranded.keys()].sort() }),
    unknown: [...tally.unknown.values()].map(toUnknownEvents),
    earlier: [...tally.earlier].map(([type, group]) => ({
      type,
      events: group.events,
      first: new Date(group.from).toISOString(),
      last: new Date(group.to).toISOString(),
      examples: group.oldest.list().map(toListedEvent),
      replay: tally.isSafeToReplay(type, group) ? replayCommand(reconciled, group, type) : null,
    })),
    withFormerEffects: tally.withFormerEffects,
  }
}

export function toFailedResult(failure: UncheckedConsumer): ConsumerResult {
  return {
    ...failure,
    counts: NO_EVENTS,
    missing: [],
    lostAtLeast: 0,
    unknown: [],
    earlier: [],
    withFormerEffects: 0,
  }
}

function toUnknownEvents(group: EventGroup & UnknownReason): UnknownEvents {
  const entries = group.oldest.list().map(toListedEvent)
  return {
    code: group.code,
    reason: describeReason(group),
    next: chooseWording(group).next,
    events: group.events,
    entries,
    eventIds: entries.map(({ eventId }) => eventId),
  }
}

function toListedEvent({
  eventId,
  type,
  aggregateType,
  aggregateId,
  position,
  publishedAt,
}: CheckedEvent): ListedEvent {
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
export function describeOtherReader(reconciled: ReconciledConsumer): string[] {
  const taken = reconciled.tally.unknown.get('otherReader')
  if (taken === undefined) return []
  return [
    `Something besides \`createConsumer\` takes the messages of ${reconciled.consumer.name}. Look for code around the handler, a filter on the mapping, or another reader of the queue. Drop the events that it has handled, or has filtered on purpose. If there is no such code, the function has crashed or its log yields no metrics. If the events were lost, this sends all that the inbox lacks from that time, dead letters included: ${replayCommand(reconciled, taken)}`,
  ]
}

/** Covers only this span and type, because a wider replay could repeat what other code handled without a record. */
export function replayCommand(
  checked: CheckedConsumer,
  { from, to }: Span,
  type: string | null = null,
): string {
  const [since, until] = [from, to + 1].map((time) => new Date(time).toISOString())
  const filter = type === null ? '' : ` --type ${shellWord(type)}`
  return outboxCommand(`replay --to ${nameConsumer(checked)}${filter} --since ${since} --until ${until}`)
}

export function dropCommand(checked: CheckedConsumer, event: CheckedEvent): string {
  const aggregate = aggregateWord(event)
  const [id, flags] = [
    eventIdWords(event.eventId),
    `--consumer ${nameConsumer(checked)} --aggregate ${aggregate}`,
  ]
  return outboxCommand(event.eventId.startsWith('-') ? `drop ${flags} ${id}` : `drop ${id} ${flags}`)
}

export function nameConsumer({ consumer, namedStack }: CheckedConsumer): string {
  return `${shellWord(consumer.name)}${namedStack === undefined ? '' : ` --consumer-stack ${shellWord(namedStack)}`}`
}
