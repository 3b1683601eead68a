import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient, GetCommand, TransactWriteCommand } from '@aws-sdk/lib-dynamodb'
import { Outbox, type OutboxEvent, type PutAction } from 'serverless-outbox'
import {
  type BrokenRow,
  booked,
  type PlannedWrite,
  reminder,
  type WriteRequest,
  type WriteResponse,
} from './protocol.js'

// A service that uses the outbox. It is a Lambda function, so that the local cloud can kill it like the others.

const client = DynamoDBDocumentClient.from(new DynamoDBClient({}))
const outbox = Outbox.fromEnvironment({ client })
const TableName = process.env['OUTBOX_TABLE_NAME'] ?? ''

/** Each event has the request's key as its correlation ID, so that the checks can count a request's effects. */
export async function handler({ key, ...write }: WriteRequest): Promise<WriteResponse> {
  if (write.role === 'broken') {
    const { account, events } = await book(write, key)
    return { eventIds: idsOf(events), broken: await writeBroken(account, events) }
  }
  return outbox.transact(
    async (tx) => {
      const { account, events } =
        write.dueInSeconds === undefined ? await book(write, key) : remind(write, key)
      if (account !== undefined) tx.put(account)
      tx.publish(...events)
      return { eventIds: idsOf(events) }
    },
    { idempotency: { key, input: write } },
  )
}

interface Change {
  readonly account?: PutAction
  readonly events: readonly OutboxEvent[]
}

async function book(
  { aggregateId, role, events }: PlannedWrite,
  correlationId: string,
): Promise<Required<Change>> {
  const Key = { pk: `ACCOUNT#${aggregateId}`, sk: 'ACCOUNT' }
  const { Item: before } = await client.send(new GetCommand({ TableName, Key, ConsistentRead: true }))
  const version = Number(before?.['version'] ?? 0) + 1
  return {
    account: {
      Item: { ...Key, version },
      ConditionExpression: 'attribute_not_exists(pk) OR version = :before',
      ExpressionAttributeValues: { ':before': version - 1 },
    },
    events: Array.from({ length: events }, (_, entry) =>
      booked.create({ aggregateId, aggregateVersion: version, correlationId, data: { role, entry } }),
    ),
  }
}

function remind({ aggregateId, role, dueInSeconds = 0 }: PlannedWrite, correlationId: string): Change {
  const availableAt = new Date(Date.now() + dueInSeconds * 1_000)
  return { events: [reminder.create({ aggregateId, availableAt, correlationId, data: { role, entry: 0 } })] }
}

function idsOf(events: readonly OutboxEvent[]): string[] {
  return events.map(({ eventId }) => eventId)
}

/** Writes a row whose detail is invalid JSON. A service that writes rows itself can bypass the library's checks. */
async function writeBroken(account: PutAction, events: readonly OutboxEvent[]): Promise<BrokenRow> {
  const rows = await outbox
    .batch()
    .add(...events)
    .items()
  const row = rows[0]?.Put.Item
  if (row === undefined) throw new Error('There is no row to break')
  const { pk, sk, obDetail } = row
  row['obDetail'] = String(obDetail).slice(0, -1)
  await client.send(
    new TransactWriteCommand({ TransactItems: [{ Put: { TableName, ...account } }, ...rows] }),
  )
  return { key: { pk: String(pk), sk: String(sk) }, detail: String(obDetail) }
}
