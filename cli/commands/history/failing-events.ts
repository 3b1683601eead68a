// Adds what a consumer's notes say about its failing events. A note can outlast its failure, as after a replay or a purge.
// So it counts only while the queue has messages, and never against the inbox, a dead letter or a drop.

import type { FailureNote } from '../../../lib/consumer/notes/note.js'
import { ignoreDenials } from '../denied-reads.js'
import type { AwsClients } from '../shared/aws/clients.js'
import { getNotes } from '../shared/consumers/failure-notes.js'
import type { ConsumerEvidence } from '../shared/outcomes/evidence.js'
import {
  addSentence,
  describeReopening,
  type Facts,
  type Outcome,
  type OutcomeKind,
} from '../shared/outcomes/outcome.js'
import type { ConsumerOutcome } from './history.js'

const SETTLED: readonly OutcomeKind[] = ['handled', 'dead', 'dropped']

/**
 * Returns the notes of the events that may still be queued, by their IDs. A denial does not fail the command, because the
 * role's grants may be older than the consumer.
 *
 * @throws the SDK's error
 */
export async function readFailures(
  clients: AwsClients,
  { notes: source, queued }: Pick<ConsumerEvidence, 'notes' | 'queued'>,
  events: readonly { readonly eventId: string }[],
  outcomes: readonly Outcome[],
  now: number,
): Promise<Map<string, FailureNote | undefined>> {
  if (source === undefined || queued === 0) return new Map()
  const ids = outcomes.flatMap(({ kind }, at) => (SETTLED.includes(kind) ? [] : (events[at]?.eventId ?? [])))
  const notes = await ignoreDenials(() => getNotes(clients, source, ids, { now }))
  return new Map(ids.map((id, at) => [id, notes[at]]))
}

export function withFailure(
  outcome: ConsumerOutcome,
  { reason, tries, ...times }: FailureNote,
  { record, reopening, now }: Pick<Facts, 'record' | 'reopening' | 'now'>,
): ConsumerOutcome {
  const failingSince = new Date(times.failingSince).toISOString()
  const nextTryAt = new Date(times.nextTryAt).toISOString()
  // A later try has started, or the inbox could not say whether one has succeeded.
  if (record.kind !== 'absent')
    return { ...outcome, note: addSentence(outcome.note, `Try ${tries} failed with ${reason}.`) }
  const sentences = [`The event has been failing since ${failingSince}. Try ${tries} failed with ${reason}.`]
  if (times.nextTryAt > now) sentences.push(`The next try is at ${nextTryAt}.`)
  else sentences.push(`The next try was due at ${nextTryAt}, unless the message has left the queue.`)
  if (record.endedTries !== undefined) sentences.push('The effect may have happened.')
  if (reopening !== undefined) sentences.push(describeReopening(reopening))
  return {
    name: outcome.name,
    state: 'retrying',
    note: sentences.join(' '),
    failure: { reason, tries, failingSince, nextTryAt },
  }
}
