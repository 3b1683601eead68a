import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { EventBridgeClient, PutEventsCommand } from '@aws-sdk/client-eventbridge'
import { DynamoDBDocumentClient, PutCommand } from '@aws-sdk/lib-dynamodb'
import * as z from 'zod'
import type { NewOrder } from './transact.js'

const documents = DynamoDBDocumentClient.from(new DynamoDBClient({}))
const bus = new EventBridgeClient({})
const schema = z.object({ customerId: z.string(), totalCents: z.int(), note: z.string() })

/** A hand-written writer without an outbox. It saves the order, and then sends its event. */
export const handler = async ({ orderId, ...rest }: NewOrder): Promise<void> => {
  const data = schema.parse(rest)
  const Item = { pk: `ORDER#${orderId}`, sk: 'ORDER', ...data }
  await documents.send(new PutCommand({ TableName: 'orders', Item }))
  const entry = { Source: 'shop', DetailType: 'OrderPlaced', Detail: JSON.stringify(data) }
  await bus.send(new PutEventsCommand({ Entries: [entry] }))
}
