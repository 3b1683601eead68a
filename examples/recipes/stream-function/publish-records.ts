import type { DynamoDBRecord } from 'aws-lambda'
import pMap from 'p-map'
import type { Outbox, OutboxEvent } from 'serverless-outbox'

export async function publishRecords(
  outbox: Outbox,
  records: DynamoDBRecord[],
  eventsOf: (record: DynamoDBRecord) => OutboxEvent[] | Promise<OutboxEvent[]>,
): Promise<void> {
  async function publishInOrder(changes: DynamoDBRecord[]): Promise<void> {
    for (const record of changes) {
      // The key outlasts the stream, which keeps a record for a day.
      const idempotency = { key: `stream:${record.eventID}`, input: null, ttlSeconds: 2 * 86_400 }
      try {
        const events = await eventsOf(record)
        if (events.length > 0) await outbox.transact((tx) => tx.publish(...events), { idempotency })
      } catch (error) {
        console.error(`Could not publish the record ${record.eventID}`, error)
        throw error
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
