// What the places take. `finding.ts` has what they return.

import { metadataIn } from '../../../lib/event/detail.js'
import type { Clock } from '../../../lib/util/clock.js'
import type { AggregateName } from '../arguments.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { matchPatterns } from '../shared/aws/pattern-match.js'
import { explainReadError } from '../shared/deployment/consumer.js'
import type { EventFacts } from '../shared/outcomes/outcome.js'
import type { EraseOptions } from './options.js'

export interface Context {
  readonly clients: AwsClients
  readonly outbox: OutboxResources
  readonly options: EraseOptions
  readonly clock: Clock
}

/** One aggregate's erasure, once the table and the archive have been searched. */
export interface Erasure extends Context {
  readonly aggregate: AggregateName
  /** The aggregate's published events, by ID. */
  readonly published: ReadonlyMap<string, PublishedEvent>
}

export interface PublishedEvent extends EventFacts {
  /** Milliseconds since the epoch. */
  readonly publishedAt: number
}

/** Without metadata, a consumer knows neither the event's ID nor the aggregate. */
export function isBare({ detail }: PublishedEvent): boolean {
  return metadataIn(detail)['eventId'] === undefined
}

/** The published events that a consumer's patterns do not rule out. */
export function listMatching({ published }: Erasure, patterns: readonly unknown[]): PublishedEvent[] {
  return [...published.values()].filter((event) => matchPatterns(patterns, event) !== 'no')
}

/** Says why a call failed, and names the grant after a denial. */
export function whyFailed(
  error: unknown,
  { options }: Context,
  owner: 'outbox' | 'consumer' = 'outbox',
): string {
  return explainReadError(error, options, `${owner}.grantErase`)
}
