// The sentences that an hourly run logs after the command's report.

import { aggregateWord, outboxCommand } from '../commands/printed-command.js'
import type { Span } from '../commands/shared/rows/retention-periods.js'
import { isoTime, plural, shellWord } from '../commands/text.js'
import type { Checkpoint, FirstRow, OpenEvent } from './checkpoint.js'
import type { EarlierLoss, OpenEvents } from './open-events.js'

const MAX_LISTED = 50

export const INDEX_IS_OFF =
  "The relay or the sweeper keeps published rows out of the index. Unless a deployment is running, undo the change to that function's variables."

export function describeOverflow({ until }: Checkpoint, { counts }: OpenEvents): string {
  const consumers = [...counts].sort(([, a], [, b]) => b - a).map(([name, count]) => `${name} has ${count}`)
  return `Too many events are open, so the next run reads those since ${isoTime(until)} again: ${consumers.join(', ')}. Let the waiting events be handled, redrive or drop the dead ones, and resend the missing ones.`
}

export function describeWaiting(stack: string): string {
  return `Stack ${stack} has not given the check its rights yet, so its consumers were passed over. Deploy it, and the next run goes back to their events.`
}

export function describeOverdue(stack: string): string {
  return `Stack ${stack} was passed over for half of the outbox's \`retention\`, so the runs fail until it is deployed. Run \`npx cdk deploy --all\` before its consumers' events leave the table unchecked.`
}

export function describeUndeployedTypes(firstRows: readonly FirstRow[]): string {
  const types = firstRows.slice(0, MAX_LISTED).map(([, type, at]) => `${type} since ${isoTime(at)}`)
  return `The outbox's stack was deployed with a subscription that the consumer's stack still lacks, so that consumer may be losing the events of a new type: ${types.join(', ')}. Run \`npx cdk deploy --all\` before their rows leave the table, and then resend what the next run finds missing.`
}

export function describeUnscanned({ from, to }: Span): string {
  const command = outboxCommand(`verify --since ${isoTime(from)} --until ${isoTime(to + 1)}`)
  return `Some events were published while the check was off, and the table is too large to scan here. Check them with \`${command}\`.`
}

/** `verify --resend` may not send these, because it cannot prove their loss any more. */
export function describeEarlierLosses(losses: readonly EarlierLoss[]): string[] {
  return [...Map.groupBy(losses, ({ consumer }) => consumer)].flatMap(([consumer, own]) => [
    `${consumer} still has no trace of ${plural(own.length, 'event')} that an earlier run found missing. One that is still being retried needs nothing. Otherwise try --resend once the queue is quiet. If that does not list an event, drop it if its effect exists, or else send it:`,
    ...own
      .slice(0, MAX_LISTED)
      .map(
        ({ event }) =>
          `  ${outboxCommand(`replay --to ${shellWord(consumer)} --aggregate ${aggregateWord(event)} --event ${shellWord(event.eventId)}`)}`,
      ),
  ])
}

/** Names no aggregate, because it may have been erased. */
export function describeGone(events: readonly OpenEvent[]): string[] {
  if (events.length === 0) return []
  const lost = events.filter(({ missedBy }) => missedBy.length > 0).slice(0, MAX_LISTED)
  return [
    `The check gives up ${plural(events.length, 'open event')} whose row was archived or erased.`,
    ...lost.map(({ eventId, missedBy }) => `  ${missedBy.join(', ')} missed ${eventId}`),
  ]
}
