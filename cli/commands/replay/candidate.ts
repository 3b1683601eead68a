import type { Aggregate } from '../../../lib/consumer/inbox/inbox-store.js'
import { metadataIn } from '../../../lib/event/detail.js'
import { parseJson } from '../../../lib/util/json.js'
import type { ReplayedEvent } from '../../replay/replayed-event.js'
import { positionIn } from '../shared/events/places.js'
import type { EventFacts } from '../shared/outcomes/outcome.js'

/** An event of a replay, in the form that can be compared with a consumer's subscription and inbox. */
export interface Candidate extends EventFacts, Aggregate {
  readonly publishedAt: number
  readonly replayed: ReplayedEvent
}

export function toCandidate(event: ReplayedEvent): Candidate {
  const detail = parseJson(event.detail)
  return {
    ...event,
    type: event.eventType,
    detail,
    status: 'published',
    position: positionIn(metadataIn(detail)),
    publishedAt: Date.parse(event.publishedAt ?? '') || Date.parse(event.occurredAt),
    replayed: event,
  }
}
