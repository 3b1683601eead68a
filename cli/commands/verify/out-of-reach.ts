// `verify` fails if a part of its range is too old to check, because events may have been lost in that part.
// That is so if its events may have left the table, or if a lost event would look like any of these: one whose inbox
// record has expired, an expired dead letter, or one that other code has handled. The last can happen after 14 days,
// for a consumer with the user's own queue or in another language.

import { inlineCommand } from '../printed-command.js'
import { hasArchive } from '../shared/aws/archive.js'
import { readBacklog } from '../shared/consumers/queue-backlog.js'
import { MAX_BACKLOG_MS } from '../shared/consumers/queue-cutoff.js'
import { isoTime, plural } from '../text.js'
import type { CheckedRows } from './continuation.js'
import type { VerifyContext } from './options.js'
import type { ReconciledConsumer } from './reconciler.js'

/** The errors for the rows that are not in the table, and for each consumer whose records do not go back far enough. */
export async function describeOutOfReach(
  context: VerifyContext,
  { keptSince, formerTableUntil }: CheckedRows,
  reconciled: readonly ReconciledConsumer[],
): Promise<string[]> {
  const errors = keptSince === undefined ? [] : [describeGoneRows(context, keptSince)]
  if (formerTableUntil !== undefined)
    errors.push(
      `Events from up to ${isoTime(formerTableUntil)} may be in the outbox's former table, which was not checked. Use a later --since`,
    )
  for (const one of reconciled) {
    const { tooOld } = one.tally
    if (tooOld === undefined || (await mayBeWaiting(context, one, tooOld.from))) continue
    errors.push(
      `${one.consumer.name} has no record of ${plural(tooOld.events, 'event')} from up to ${isoTime(tooOld.to)}, and that is too long ago to prove a loss. Use a later --since`,
    )
  }
  return errors
}

function describeGoneRows({ outbox }: VerifyContext, keptSince: number): string {
  const replay = inlineCommand('replay --to <consumer> --since <time>')
  const archive = hasArchive(outbox)
    ? `, or send the archived events that a consumer lacks with ${replay}`
    : ''
  return `Events from before ${isoTime(keptSince)} may have left the table, so they were not checked. Use a later --since${archive}`
}

/** With a short `keepDeadLettersFor`, an event can still be queued when it is already too old to check. */
async function mayBeWaiting(
  context: VerifyContext,
  consumer: ReconciledConsumer,
  publishedAt: number,
): Promise<boolean> {
  if (context.clock.now() - publishedAt > MAX_BACKLOG_MS) return false
  const backlog = await readBacklog(context, consumer).catch(() => undefined)
  return backlog !== undefined && backlog.queued > 0
}
