import { inlineCommand } from '../printed-command.js'
import { hasArchive } from '../shared/aws/archive.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import type { Consumer } from '../shared/deployment/consumer.js'
import { parseRetention, type Span } from '../shared/rows/retention-periods.js'
import { ageText, isoTime, shellWord } from '../text.js'

/** An event is published before its message is sent, and messages expire until the consumer has caught up. Milliseconds. */
const MARGIN = 3_600_000
const DAY = 86_400_000

/**
 * Says that a consumer's queue has deleted messages during a pause, and which command sends their events again.
 *
 * @param expired when those messages were sent
 */
export function describeLoss(
  { name, inbox, foreignStack, canPublish }: Pick<Consumer, 'name' | 'inbox' | 'foreignStack' | 'canPublish'>,
  outbox: OutboxResources | undefined,
  expired: Span,
  now: number,
): string {
  const publisher = foreignStack === undefined ? outbox : undefined
  const from = expired.from - MARGIN
  const isArchived =
    publisher !== undefined &&
    hasArchive(publisher) &&
    from < now - (parseRetention(publisher.environment) ?? 0)
  const [consumer, since] = [shellWord(name), `--since ${isoTime(from)}`]
  // `verify` reads only the table, and needs an inbox. Without one, a replay must end where the queue still has the events.
  const until = `--until ${isoTime(expired.to + MARGIN)}`
  const words =
    isArchived || inbox === undefined
      ? `replay --to ${consumer} ${since}${inbox === undefined ? ` ${until}` : ''}`
      : `verify --resend --consumer ${consumer} ${since}`
  const command = (text: string): string =>
    publisher ? inlineCommand(text) : `${inlineCommand(text, {})} with the publisher's stack`
  const loss = `The pause outlasted the queue of ${name}, so SQS has deleted any events from before ${isoTime(expired.to)}. Once the queue is empty, send them with ${command(words)}`
  const republishing = canPublish
    ? `. ${name} can publish, and would publish again for an event that it has handled. If other consumers can bear that, add --may-publish`
    : ''
  if (inbox === undefined) return loss + republishing
  // This allows a day for the queue to empty, during which the events get older.
  if (now + DAY - from < inbox.ttlSeconds * 1_000) return loss
  const source = publisher !== undefined && hasArchive(publisher) ? ' --from both' : ''
  const replayAll = command(`replay --to ${consumer} ${since} ${until}${source} --include-old`)
  return (
    `${loss}. That command cannot judge an event that is older than the inbox's \`ttl\` (${ageText(inbox.ttlSeconds)}), and does not send it. ` +
    `Send those with ${replayAll}. That also sends what the consumer's \`events\` and \`filter\` exclude, and can repeat events from just before the pause, so narrow it with --type and a later --since${republishing}`
  )
}
