import type { DynamoDBRecord } from 'aws-lambda'
import pMap from 'p-map'
import { isOutboxError, type Outbox, type OutboxEvent } from 'serverless-outbox'

interface Publisher {
  readonly outbox: Outbox
  readonly eventsOf: (record: DynamoDBRecord) => OutboxEvent[] | Promise<OutboxEvent[]>
}

export async function publishRecords(
  records: DynamoDBRecord[],
  { outbox, eventsOf }: Publisher,
): Promise<void> {
  // Every reader of a stream gets the same `eventID`, so the key also names the function.
  const publisherId = process.env['PUBLISHER_ID'] ?? ''
  if (!publisherId)
    throw new Error("Expected PUBLISHER_ID. Add fn.addEnvironment('PUBLISHER_ID', fn.node.addr) to the stack")

  async function publishInOrder(changes: DynamoDBRecord[]): Promise<void> {
    for (const record of changes) {
      // The key outlasts the stream, which keeps a record for a day.
      const idempotency = { key: [publisherId, record.eventID ?? ''], input: null, ttlSeconds: 2 * 86_400 }
      try {
        const events = [...(await eventsOf(record))] // throws if it is not a list
        if (events.length > 0) await outbox.transact((tx) => tx.publish(...events), { idempotency })
      } catch (error) {
        throw logFailure(record, error)
      }
    }
  }
  await pMap(groupByItem(records), publishInOrder, { concurrency: 25, stopOnError: false })
}

function groupByItem(records: DynamoDBRecord[]): Iterable<DynamoDBRecord[]> {
  const groups = new Map<string, DynamoDBRecord[]>()
  for (const record of records) {
    if (!record.eventID) throw new Error('Expected stream records, each with its eventID')
    const item = JSON.stringify(Object.entries(record.dynamodb?.Keys ?? {}).sort())
    groups.set(item, [...(groups.get(item) ?? []), record])
  }
  return groups.values()
}

/** An error's message can quote the item, so the log only gets its code, the event's field, and the stack's frames. */
function logFailure({ eventID, dynamodb }: DynamoDBRecord, error: unknown): Error {
  const { name, stack } = Object(error)
  const facts = isOutboxError(error) ? [error.code, error.details.eventType, error.details.path] : [name]
  const reason = facts.filter(Boolean).join(' ')
  const line = {
    message: 'A stream record could not be published', // the runbook searches for this text
    eventID,
    keys: dynamodb?.Keys, // remove this if your keys hold personal data
    reason,
    frames: String(stack).match(/^ {4}at .*/gm),
  }
  console.error(JSON.stringify(line))
  return new Error(`The record ${eventID} has failed: ${reason}`)
}
