import type { Clock } from '../../../lib/util/clock.js'
import type { AggregateName } from '../arguments.js'
import type { Feedback } from '../operation.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { explainReadError } from '../shared/deployment/consumer.js'
import type { Notes } from './notes.js'
import type { EraseOptions } from './options.js'

/** What every part of an erasure works with. */
export interface Erasure {
  readonly clients: AwsClients
  readonly outbox: OutboxResources
  readonly aggregate: AggregateName
  readonly options: EraseOptions
  readonly clock: Clock
  readonly notes: Notes
}

export interface Outcome {
  /** How many of the aggregate's events were found, or erased. */
  readonly events: number
  /** Why more of them may be there. */
  readonly gaps: readonly string[]
}

export interface Finding extends Outcome {
  /** What has not been delivered, such as `2 dead letters`. Erasing needs `--undelivered` if there is any. */
  readonly undelivered: readonly string[]
}

export const NOTHING: Finding = { events: 0, undelivered: [], gaps: [] }

/** A place from which events can be erased. */
export interface Place {
  readonly name: string
  /** Nothing is erased there, so the report lists it only if it has a gap. */
  readonly isOnlyChecked?: boolean
  /** Changes nothing. */
  readonly find: () => Promise<Finding>
  /** Follows `find`. Without `--undelivered`, it leaves what is not delivered, and reports that as a gap. */
  readonly erase: (feedback: Feedback) => Promise<Outcome>
  readonly close?: () => void
}

/** Says why a call failed. For a denial, it names the grant. */
export function whyFailed(
  error: unknown,
  { options }: Erasure,
  owner: 'outbox' | 'consumer' = 'outbox',
): string {
  return explainReadError(error, options, `${owner}.grantErase`)
}

/** A place that fails must not keep the others from being erased. */
export function orGap(erasure: Erasure, work: Promise<Outcome>): Promise<Outcome> {
  return work.catch((error: unknown) => ({ events: 0, gaps: [whyFailed(error, erasure)] }))
}
