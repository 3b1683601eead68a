import type { Span } from '../shared/rows/retention-periods.js'
import type { CheckedEvent } from './checked-event.js'
import type { UnknownCode, UnknownReason } from './unknown-reasons.js'
import { type Counts, NO_EVENTS } from './verification.js'

const MAX_EXAMPLES = 20

/** Events that have the same result. The span goes from the first publication to the last. */
export interface EventGroup extends Span {
  readonly events: number
  readonly examples: readonly CheckedEvent[]
}

/** Counts one consumer's final verdicts. It keeps only a few examples, because a run can have millions of events. */
export class Tally {
  readonly counts: Counts = { ...NO_EVENTS }
  readonly unknown: Map<UnknownCode, EventGroup & UnknownReason> = new Map()
  withFormerEffects = 0

  markUnknown(event: CheckedEvent, reason: UnknownReason): void {
    this.counts.unknown += 1
    this.unknown.set(reason.code, { ...reason, ...addToGroup(this.unknown.get(reason.code), event) })
  }
}

function addToGroup(group: EventGroup | undefined, event: CheckedEvent): EventGroup {
  const { publishedAt } = event
  const { events = 0, examples = [], from = publishedAt, to = publishedAt } = group ?? {}
  return {
    events: events + 1,
    examples: examples.length < MAX_EXAMPLES ? [...examples, event] : examples,
    from: Math.min(from, publishedAt),
    to: Math.max(to, publishedAt),
  }
}
