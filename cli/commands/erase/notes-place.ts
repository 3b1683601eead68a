// A consumer's notes of its failed tries have an event's IDs and its context. If the event is still queued, the consumer
// notes it again at its next failed try. `queue-place.ts` reports such an event, and `other-copies.ts` names its note.

import { DeleteCommand } from '@aws-sdk/lib-dynamodb'
import { type FailureNote, noteId, noteKey } from '../../../lib/consumer/notes/note.js'
import type { AggregateName } from '../arguments.js'
import { onceEach } from '../denied-reads.js'
import type { Feedback } from '../operation.js'
import { queryNotes } from '../shared/consumers/failure-notes.js'
import type { Consumer } from '../shared/deployment/consumer.js'
import type { ConsumerFindings } from './consumer-places.js'
import { type Context, type Erasure, whyFailed } from './erasure.js'
import { emptyFinding, type Finding, isShown, notReached } from './finding.js'

export interface NotesFinding extends Finding {
  readonly consumer: Consumer
  /** Whether only an unlisted source leads to the consumer. */
  readonly isUnlisted: boolean
  readonly isOurs: (note: FailureNote) => boolean
}

export type ReadNotes = (consumer: Consumer) => Promise<FailureNote[]>

/** The reader goes through each consumer's notes once, and keeps only those that name one of the aggregates. */
export function createNoteReader({ clients }: Context, aggregates: readonly AggregateName[]): ReadNotes {
  return onceEach(async (consumer: Consumer) => {
    const notes: FailureNote[] = []
    // At the time 0, no note has expired. DynamoDB can keep an expired one for days.
    for await (const note of queryNotes(clients, consumer, { now: 0 }))
      if (aggregates.some((aggregate) => isAbout(note, aggregate))) notes.push(note)
    return notes
  })
}

function isAbout(note: FailureNote, { aggregateType, aggregateId }: AggregateName): boolean {
  return note.aggregateType === aggregateType && note.aggregateId === aggregateId
}

/**
 * Never throws. A note has no source, and a consumer of only unlisted sources may be another service's. So there, a note
 * counts only if the table or the archive has its event.
 */
export async function searchNotes(
  erasure: Erasure,
  { listed, unlisted }: Pick<ConsumerFindings, 'listed' | 'unlisted'>,
  read: ReadNotes,
): Promise<NotesFinding[]> {
  const { aggregate, published } = erasure
  const findings: NotesFinding[] = []
  for (const letters of [...listed, ...unlisted.filter(isShown)]) {
    const consumer = letters.look?.target.consumer
    if (consumer?.noteTableName === undefined) continue
    const isUnlisted = unlisted.includes(letters)
    const isOurs = (note: FailureNote): boolean =>
      isAbout(note, aggregate) && (!isUnlisted || published.has(noteId(note)))
    const place = { ...emptyFinding(aggregate, `notes of ${consumer.name}`), consumer, isUnlisted, isOurs }
    try {
      findings.push(withCount(place, (await read(consumer)).filter(isOurs).length))
    } catch (error) {
      findings.push(withError(erasure, withCount(place, 0), error))
    }
  }
  return findings
}

/** Never throws. @param read a new reader, because the consumer may have noted more while the user read the plan */
export async function eraseNotes(
  context: Context,
  found: NotesFinding,
  read: ReadNotes,
  { isInterrupted }: Feedback,
): Promise<Finding> {
  const { queueUrl, noteTableName: TableName } = found.consumer
  let erased = 0
  try {
    for (const note of (await read(found.consumer)).filter(found.isOurs)) {
      if (isInterrupted()) break
      await context.clients.documents.send(
        new DeleteCommand({ TableName, Key: noteKey(queueUrl, noteId(note)) }),
      )
      erased += 1
    }
    return withCount(found, erased)
  } catch (error) {
    return withError(context, withCount(found, erased), error)
  }
}

/** Most consumers have no note of the aggregate, so the report lists only those that have. */
function withCount(finding: NotesFinding, events: number): NotesFinding {
  return { ...finding, events, gaps: [], isOnlyChecked: events === 0 }
}

function withError(context: Context, finding: NotesFinding, error: unknown): NotesFinding {
  return { ...finding, gaps: [notReached(whyFailed(error, context, 'consumer'))] }
}
