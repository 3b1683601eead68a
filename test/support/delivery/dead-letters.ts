import type { SQSEvent, SQSRecord } from 'aws-lambda'
import type { Death } from '../../../lib/dead-letter/notice.js'
import { notice } from '../../../lib/dead-letter/notice.js'
import type { PendingRow } from '../../../lib/delivery/pending-row.js'
import { OWNER } from '../../../lib/store/layout.js'
import { makeRow } from './rows.js'

export const DIED_AT = '2026-03-01T12:00:00.000Z#0badcafe'

/** A message as Lambda receives it from the redrive queue. */
export function sqsRecord(body: string, more: Partial<SQSRecord> = {}): SQSRecord {
  return {
    messageId: 'message-1',
    receiptHandle: 'receipt',
    body,
    attributes: {
      ApproximateReceiveCount: '1',
      SentTimestamp: '1772366400000',
      SenderId: 'AROAEXAMPLE:alice',
      ApproximateFirstReceiveTimestamp: '1772366400000',
    },
    messageAttributes: {},
    md5OfBody: '',
    eventSource: 'aws:sqs',
    eventSourceARN: 'arn:aws:sqs:eu-west-1:111122223333:redrive-queue',
    awsRegion: 'eu-west-1',
    ...more,
  }
}

/** One message per body, named `message-1`, … */
export function sqsEvent(bodies: readonly string[]): SQSEvent {
  return { Records: bodies.map((body, index) => sqsRecord(body, { messageId: `message-${index + 1}` })) }
}

/** The body of a row's dead-letter notice. The SQS console moves it to the redrive queue unchanged. */
export function noticeOf(row: PendingRow, diedAt: string = DIED_AT, tableName = 'shop-table'): string {
  return notice(makeDeath({}, { row, diedAt }), { tableName }).body
}

/** Turns a pending item into a dead one. */
export function deadItem(
  item: Readonly<Record<string, string>>,
  owner: typeof OWNER.notice | typeof OWNER.operator = OWNER.operator,
): Record<string, unknown> {
  return {
    ...item,
    obStatus: 'DEAD',
    obShard: `${owner}${item['obShard']?.slice(1)}`,
    obDue: DIED_AT,
    obDiedAt: DIED_AT,
    obDeaths: 1,
    obAttempts: 3,
    obFailedAt: '2026-03-01T11:00:00.000Z',
    obError: 'MalformedDetail: Detail is malformed.',
  }
}

/** The details of a dead letter. `item` overrides attributes of its row. */
export function makeDeath(item: Readonly<Record<string, unknown>> = {}, death: Partial<Death> = {}): Death {
  return {
    row: makeRow({ aggregateId: 'a', id: 'e1', item }),
    diedAt: DIED_AT,
    deaths: 1,
    attempts: 3,
    failedAt: '2026-03-01T11:00:00.000Z',
    errorCode: 'MalformedDetail',
    reason: 'MalformedDetail: Detail is malformed.',
    ...death,
  }
}
