import { type DynamoDBDocument, paginateScan } from '@aws-sdk/lib-dynamodb'
import { type Outbox, withoutOutboxItems } from 'serverless-outbox'
import { orderBackfilled } from './definitions.js'

interface Backfill {
  readonly outbox: Outbox
  readonly db: DynamoDBDocument
  /** The table with the orders. */
  readonly TableName: string
  /** A second run with the same ID skips the orders that are done. */
  readonly backfillId: string
}

export async function backfillOrders(backfill: Backfill): Promise<void> {
  const scan = withoutOutboxItems({
    TableName: backfill.TableName,
    ConsistentRead: true,
    FilterExpression: 'sk = :sk AND (attribute_not_exists(backfillId) OR backfillId <> :id)',
    ExpressionAttributeValues: { ':sk': 'ORDER', ':id': backfill.backfillId },
  })
  for await (const { Items = [] } of paginateScan({ client: backfill.db }, scan))
    for (const { pk, sk } of Items)
      await backfillOrder(backfill, pk.slice('ORDER#'.length)).catch((cause) => {
        throw new Error(`The backfill stopped at ${JSON.stringify({ pk, sk })}: ${cause}`, { cause })
      })
}

async function backfillOrder({ outbox, db, TableName, backfillId }: Backfill, id: string): Promise<void> {
  const Key = { pk: `ORDER#${id}`, sk: 'ORDER' }
  await outbox.transact(
    async (tx) => {
      // Read again, because the order may have changed since the scan.
      const { Item } = await db.get({ TableName, Key, ConsistentRead: true })
      if (Item === undefined || Item['backfillId'] === backfillId) return
      const { version = 0, total, paid = false } = Item
      const next = version + 1
      tx.update({
        TableName,
        Key,
        UpdateExpression: 'SET version = :next, backfillId = :id',
        ConditionExpression: 'attribute_exists(pk) AND (attribute_not_exists(version) OR version = :seen)',
        ExpressionAttributeValues: { ':seen': version, ':next': next, ':id': backfillId },
      })
      tx.publish(orderBackfilled.create({ aggregateId: id, aggregateVersion: next, data: { total, paid } }))
    },
    { attempts: 5 },
  )
}
