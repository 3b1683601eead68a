import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient, GetCommand } from '@aws-sdk/lib-dynamodb'
import { createConsumer } from 'serverless-outbox'
import { shipping } from './consumers.js'

// The shipping service belongs to another team and has its own table. It learns about orders only from EventBridge,
// through a queue. Its writes commit together with the inbox record, so each event takes effect once.

// Without time-outs, a call that gets no response hangs until the function's time is up.
const requestHandler = { connectionTimeout: 10_000, socketTimeout: 2_000 }
const client = DynamoDBDocumentClient.from(new DynamoDBClient({ requestHandler }))
const TableName = process.env['OUTBOX_INBOX_TABLE_NAME'] ?? ''

const shipmentKey = (orderId: string) => ({ pk: `SHIPMENT#${orderId}` })
const cancellationKey = (orderId: string) => ({ pk: `CANCELLATION#${orderId}` })
const counterKey = (station: string) => ({ pk: `STATION#${station}` })
const isNew = 'attribute_not_exists(pk)'

export const handler = createConsumer(
  shipping,
  {
    OrderPaid: async ({ aggregateId: orderId, eventId, data }, tx) => {
      // The ID's last digit picks one of 16 packing stations. Each numbers its parcels, so its orders share a counter.
      const station = orderId.slice(-1)
      const keys = [shipmentKey(orderId), cancellationKey(orderId), counterKey(station)]
      const [shipment, cancellation, counter] = await Promise.all(keys.map(read))
      // The inbox deduplicates events, not orders. A second payment is a new event, and must not ship the order again.
      if (shipment || cancellation) return
      const seen = Number(counter?.['issued'] ?? 0)
      const parcel = seen + 1
      // If any of the three items has changed since, nothing commits. The handler then runs again, and decides anew.
      tx.put({
        Item: { ...shipmentKey(orderId), station, parcel, becauseOf: eventId, paymentId: data.paymentId },
        ConditionExpression: isNew,
      })
      tx.check({ Key: cancellationKey(orderId), ConditionExpression: isNew })
      tx.put({
        Item: { ...counterKey(station), issued: parcel },
        ConditionExpression: `${isNew} OR issued = :seen`,
        ExpressionAttributeValues: { ':seen': seen },
      })
    },
    // A cancellation can arrive before the payment.
    OrderCancelled: ({ aggregateId: orderId, eventId }, tx) => {
      tx.put({ Item: { ...cancellationKey(orderId), becauseOf: eventId } })
    },
  },
  { client, attempts: 10 },
)

async function read(Key: Readonly<Record<string, string>>): Promise<Record<string, unknown> | undefined> {
  const { Item } = await client.send(new GetCommand({ TableName, Key, ConsistentRead: true }))
  return Item
}
