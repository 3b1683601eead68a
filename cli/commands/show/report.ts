import { systemClock } from '../../../lib/util/clock.js'
import type { Report } from '../operation.js'
import { letterLines } from '../shared/consumers/letter.js'
import type { NoticePlace } from '../shared/rows/notices.js'
import { ageText, fieldLines, printable } from '../text.js'
import type { EventWithNotice, ShownEvent } from './show.js'
import type { LetterWithBody } from './show-letter.js'

export function eventReport({ event, notice }: EventWithNotice): Report {
  return { json: { ...event, notice: notice ?? null }, lines: showLines(event, notice, systemClock.now()) }
}

export function letterReport({ consumer, letter, body, others, mayHaveOthers }: LetterWithBody): Report {
  return {
    json: { consumer, ...letter.shown, body },
    lines: [...letterLines([letter], systemClock.now()), '', printable(body)],
    hints: mayHaveOthers
      ? [
          'The rest of the queue may have another dead letter of this event. To read more of it, use --max-read.',
        ]
      : [],
    warnings: others.map(
      ({ shown }) => `Another dead letter matches too. To see it, pass its message ID: ${shown.messageId}`,
    ),
  }
}

const NOTICE: Readonly<Record<NoticePlace, string>> = {
  inQueue: 'in the dead-letter queue',
  notInQueue: 'not in the dead-letter queue: it was moved, deleted or expired, or another reader holds it',
  unknown: 'not among the messages that were searched',
}

/** The text output. Fields that the row lacks are left out. */
function showLines(event: ShownEvent, notice: NoticePlace | undefined, now: number): string[] {
  const { next, detail } = event
  const rows: readonly (readonly [string, string | null])[] = [
    ['event', event.eventId],
    ['type', `${event.type ?? '-'} from ${event.source ?? '-'}`],
    ['aggregate', `${event.aggregateType}/${event.aggregateId}`],
    ['sequence', event.sequence],
    ['status', `${event.status}${event.shard === null ? '' : `, in ${event.shard}`}`],
    ['next', next.at === null ? next.who : `${next.who} ${when(next.at, now)}`],
    ['written', event.writtenAt && when(event.writtenAt, now)],
    ['attempts', event.attempts === 0 ? null : String(event.attempts)],
    ['first failed', event.firstFailedAt],
    ['error', event.error],
    ['died', event.diedAt && `${when(event.diedAt, now)}, ${times(event.deaths)}`],
    ['redriven', event.redrivenAt && `${event.redrivenAt} by ${event.redrivenBy ?? '-'}`],
    ['published', event.publishedAt],
    ['expires', event.expiresAt],
    ['notice', notice === undefined ? null : NOTICE[notice]],
    ['row', [event.row.table, event.row.partitionKey, event.row.sortKey ?? []].flat().join(' ')],
  ]
  const fields = rows.flatMap(([name, value]) => (value ? [[name, value] as const] : []))
  return [...fieldLines(fields), '', detail === null ? 'The row has no detail.' : printable(detail)]
}

function when(iso: string, now: number): string {
  const away = Math.round((Date.parse(iso) - now) / 1_000)
  return `${iso} (${away > 0 ? `in ${ageText(away)}` : `${ageText(-away)} ago`})`
}

function times(deaths: number): string {
  return deaths === 1 ? 'once' : `${deaths} times`
}
