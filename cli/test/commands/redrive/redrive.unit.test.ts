import { BatchGetItemCommand, DynamoDBClient, UpdateItemCommand } from '@aws-sdk/client-dynamodb'
import { ReceiveMessageCommand } from '@aws-sdk/client-sqs'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { marshall } from '@aws-sdk/util-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { describe, expect, it, onTestFinished } from 'vitest'
import { OutboxStore } from '../../../../lib/store/outbox-store.js'
import { found } from '../../../../test/support/delivery/rows.js'
import { FakeClock } from '../../../../test/support/fake-clock.js'
import { runChange } from '../../../commands/frame.js'
import type { RedriveOptions } from '../../../commands/redrive/options.js'
import {
  type RedriveOutcome,
  redrive as redriveOperation,
  redriveRows,
} from '../../../commands/redrive/redrive.js'
import { oldEventsLine, REDRIVE_PRINTER } from '../../../commands/redrive/report.js'
import { awsClients } from '../../../commands/shared/aws/clients.js'
import type { SelectedRow } from '../../../commands/shared/rows/row-summary.js'

function rows(count: number): SelectedRow[] {
  return Array.from({ length: count }, (_, place) => ({
    key: { partition: 'OUTBOX#Order#1', sort: `event-${place}` },
    identity: { aggregateType: 'Order', aggregateId: '1', eventId: `event-${place}` },
    status: 'DEAD',
    shard: 'D#us-east-1#00',
    diedAt: `2026-03-01T00:00:00.000Z#${place}`,
    attempts: 1,
  }))
}

function setUp(rate: number, interruptAfter = Number.POSITIVE_INFINITY) {
  const client = DynamoDBDocumentClient.from(new DynamoDBClient({ region: 'us-east-1' }))
  const table = mockClient(client)
  table.on(UpdateItemCommand).resolves({})
  const clock = new FakeClock()
  let batches = 0
  return {
    table,
    clock,
    redrive: (dead: readonly SelectedRow[]): Promise<RedriveOutcome[]> =>
      redriveRows(dead, {
        store: new OutboxStore(client, {
          tableName: 'table',
          keys: { partitionKey: 'pk', sortKey: 'sk' },
          ttlAttribute: 'expiresAt',
        }),
        clock,
        random: () => 0.5,
        rate,
        by: 'arn:aws:iam::1:user/me',
        isInterrupted: () => batches >= interruptAfter,
        onBatch: () => {
          batches += 1
        },
      }),
  }
}

describe('redriveRows', () => {
  it('keeps to the rate', async () => {
    const { clock, table, redrive } = setUp(10)
    const outcomes = await redrive(rows(35))
    expect(outcomes.map(({ outcome }) => outcome)).toEqual(Array(35).fill('redriven'))
    expect(table.commandCalls(UpdateItemCommand)).toHaveLength(35)
    // There are four batches, and the first one does not wait.
    expect(clock.sleeps).toEqual([1_000, 1_000, 1_000])
  })

  it('redrives a row only if it has not died again, and records who asked', async () => {
    const { table, redrive } = setUp(50)
    await redrive(rows(1))
    expect(table.commandCalls(UpdateItemCommand)[0]?.args[0].input).toMatchObject({
      Key: marshall({ pk: 'OUTBOX#Order#1', sk: 'event-0' }),
      ConditionExpression: '#status = :v5 AND #diedAt = :v6',
      ExpressionAttributeValues: marshall({
        ':v4': 'arn:aws:iam::1:user/me',
        ':v5': 'DEAD',
        ':v6': '2026-03-01T00:00:00.000Z#0',
      }),
    })
  })

  it('stops after the current batch when interrupted', async () => {
    const { redrive } = setUp(10, 2)
    expect(await redrive(rows(35))).toHaveLength(20)
  })

  it('reports lost races, failed writes and rows without a time of death', async () => {
    const { table, redrive } = setUp(50)
    const refusal = (name: string): Error => Object.assign(new Error(name), { name })
    const [lost, failed, edited, done] = rows(4)
    if (!lost || !failed || !edited || !done) throw new Error('Expected four rows')
    table
      .on(UpdateItemCommand, { Key: marshall({ pk: 'OUTBOX#Order#1', sk: 'event-0' }) })
      .rejects(refusal('ConditionalCheckFailedException'))
      .on(UpdateItemCommand, { Key: marshall({ pk: 'OUTBOX#Order#1', sk: 'event-1' }) })
      .rejects(refusal('ValidationException'))
    const { diedAt: _, ...deathless } = edited
    const outcomes = await redrive([lost, failed, deathless, done])
    expect(outcomes.map(({ outcome, errorCode }) => [outcome, errorCode])).toEqual([
      ['lost', undefined],
      ['failed', 'ValidationException'],
      ['failed', 'EditedRow'],
      ['redriven', undefined],
    ])
  })
})

const OUTBOX = {
  name: 'shop',
  tableName: 'table',
  keys: { partitionKey: 'pk', sortKey: 'sk' },
  ttlAttribute: 'expiresAt',
  deadLetterQueueUrl: 'https://sqs/dead',
  environment: {},
}
const AGGREGATE = { aggregateType: 'Order', aggregateId: '1' }

function failure(name: string, message: string): Error {
  return Object.assign(new Error(message), { name })
}

/** Redrives one dead row. `sqs` and `write` are the errors that the queue and the table respond with. */
async function redriveOne(
  { sqs, write }: { readonly sqs?: Error; readonly write?: Error },
  options: Partial<RedriveOptions> = {},
) {
  const clients = { ...awsClients({ region: 'us-east-1' }), caller: async () => 'arn:aws:iam::1:user/me' }
  onTestFinished(clients.close)
  const table = mockClient(clients.documents)
  table.on(BatchGetItemCommand).resolves(
    found('table', [
      {
        pk: 'OUTBOX#Order#1',
        sk: 'e1',
        obStatus: 'DEAD',
        obShard: 'D#us-east-1#00',
        obDiedAt: '2026-03-01T00:00:00.000Z#0',
      },
    ]),
  )
  if (write === undefined) table.on(UpdateItemCommand).resolves({})
  else table.on(UpdateItemCommand).rejects(write)
  const queue = mockClient(clients.sqs)
  if (sqs === undefined) queue.resolves({})
  else queue.on(ReceiveMessageCommand).rejects(sqs)
  const out: string[] = []
  const error: string[] = []
  const flags: RedriveOptions = { aggregate: AGGREGATE, rate: 50, yes: true, ...options }
  const code = await runChange(redriveOperation(clients, OUTBOX, ['e1'], flags), REDRIVE_PRINTER, flags, {
    out: (line) => out.push(line),
    error: (line) => error.push(line),
  })
  return { code, out, lastError: error.at(-1), writes: table.commandCalls(UpdateItemCommand).length }
}

describe('redrive, when the notices cannot be deleted', () => {
  it.each([
    ['denies access', failure('AccessDenied', 'You are not authorized to perform: sqs:ReceiveMessage.')],
    ['is gone', failure('QueueDoesNotExist', 'The specified queue does not exist.')],
    ['fails', failure('InternalFailure', 'try again')],
  ])('still reports the redriven events if the queue %s', async (_, sqs) => {
    const { code, out, lastError, writes } = await redriveOne({ sqs })
    expect({ code, out, writes }).toEqual({
      code: 1,
      out: ['1 redriven, 0 skipped, 0 failed, 0 missing'],
      writes: 1,
    })
    expect(lastError).toMatch(
      /^The events above were redriven\. Their notices could not be deleted from the dead-letter queue, which is harmless: /,
    )
  })

  it('includes the reason in its JSON', async () => {
    const { code, out } = await redriveOne({ sqs: failure('InternalFailure', 'try again') }, { json: true })
    expect(code).toBe(1)
    expect(out.map((line) => JSON.parse(line))).toEqual([
      {
        outbox: 'shop',
        redriven: 1,
        lost: 0,
        failed: 0,
        missing: [],
        left: 0,
        noticesDeleted: null,
        noticesError: 'InternalFailure: try again',
        events: [{ ...AGGREGATE, eventId: 'e1', outcome: 'redriven' }],
      },
    ])
  })
})

it('redrive fails if a named event is no longer dead', async () => {
  const { code, out, lastError } = await redriveOne({
    write: failure('ConditionalCheckFailedException', 'no'),
  })
  expect(lastError).toContain('outbox orphans list')
  expect({ code, out }).toEqual({
    code: 1,
    out: [
      'skipped  e1  Order/1',
      '0 redriven, 1 skipped, 0 failed, 0 missing',
      '0 notices deleted from the dead-letter queue',
    ],
  })
})

it("oldEventsLine warns about events that are older than an inbox's default TTL", () => {
  const DAY = 24 * 60 * 60_000
  const row = (age: number) => ({
    key: { partition: 'OUTBOX#Order#1', sort: 'e' },
    identity: { aggregateType: 'Order', aggregateId: '1', eventId: 'e' },
    status: 'DEAD',
    attempts: 1,
    writtenAt: 100 * DAY - age,
  })
  expect(oldEventsLine([row(35 * DAY)], 100 * DAY)).toBeUndefined()
  expect(oldEventsLine([row(36 * DAY), row(DAY)], 100 * DAY)).toBe(
    "Warning: 1 of them is older than 35 days, an inbox's default TTL. A consumer that has already handled one may apply it again.",
  )
})
