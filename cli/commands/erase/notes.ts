import { metadataIn } from '../../../lib/event/detail.js'
import type { AggregateName } from '../arguments.js'
import { matchPatterns } from '../shared/aws/pattern-match.js'
import type { ShownLetter } from '../shared/consumers/letter.js'
import type { EventFacts } from '../shared/outcomes/outcome.js'
import { SimilarNames } from './similar-names.js'

export interface PublishedEvent extends EventFacts {
  /** Milliseconds since the epoch. */
  readonly publishedAt: number
}

/** Without metadata, a consumer knows neither the event's ID nor its aggregate. */
export function isBare({ detail }: PublishedEvent): boolean {
  return metadataIn(detail)['eventId'] === undefined
}

export interface OtherCopy {
  readonly place: string
  readonly holds: 'events' | 'IDs' | 'results' | 'errors'
  /** For the user, counted from now. */
  readonly expires: string
}

export interface NotChecked {
  readonly place: string
  readonly why: string
}

/** What one place learns during an erasure, for the other places and for the report. */
export class Notes {
  /** The aggregate's published events in the table and the archive, by ID. */
  readonly published: Map<string, PublishedEvent> = new Map()
  /** Each consumer's dead letters, by the URL of its queue. */
  readonly dead: Map<string, readonly ShownLetter[]> = new Map()
  /** When the dead letters were last read. Milliseconds since the epoch. */
  deadReadAt?: number
  /** The IDs of events that a consumer has yet to finish. They are not erased, or the next run would not know of them. */
  readonly awaited: Set<string> = new Set()
  /** The IDs of events that the next run needs to find an unlisted source's consumers. Their dead letters are erased. */
  readonly kept: Set<string> = new Set()
  /** What the command could not check. Unlike a gap, this is no sign that anything is there. */
  readonly notChecked: NotChecked[] = []
  /** The names of the consumers with a dead letter that may or may not be the aggregate's. */
  readonly consumersToCheck: Set<string> = new Set()
  /** Places with copies that the command came across, and does not erase. */
  readonly copies: OtherCopy[] = []
  readonly similar: SimilarNames

  constructor(aggregate: AggregateName) {
    this.similar = new SimilarNames(aggregate)
  }

  /** The published events that a consumer's patterns do not rule out. */
  listMatching(patterns: readonly unknown[]): PublishedEvent[] {
    return [...this.published.values()].filter((event) => matchPatterns(patterns, event) !== 'no')
  }

  /** A place can be searched twice, so this ignores a repeat. */
  addNotChecked(place: string, why: string): void {
    if (!this.notChecked.some((one) => one.place === place && one.why === why))
      this.notChecked.push({ place, why })
  }

  /** Whether an event must stay in the table and the archive. */
  mustStay(eventId: string): boolean {
    return this.awaited.has(eventId) || this.kept.has(eventId)
  }
}
