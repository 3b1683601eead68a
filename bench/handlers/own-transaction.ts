import { randomUUID } from 'node:crypto'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient, TransactWriteCommand } from '@aws-sdk/lib-dynamodb'
import { defineEvent, Outbox } from 'serverless-outbox'
import * as z from 'zod'
import type { NewOrder } from './transact.js'

const EVENTS = 10

const TableName = process.env['OUTBOX_TABLE_NAME']
const documents = DynamoDBDocumentClient.from(new DynamoDBClient({}))
const outbox = Outbox.fromEnvironment({ client: documents })

const orderChanged = defineEvent('OrderChanged', {
  version: 1,
  aggregateType: 'Order',
  schema: z.object({ customerId: z.string(), totalCents: z.int(), note: z.string() }),
})

/** Sends an order and ten events in a transaction of its own, with `outbox.batch()`. */
export const handler = async ({ orderId, ...data }: NewOrder): Promise<void> => {
  const batch = outbox.batch()
  for (let aggregateVersion = 1; aggregateVersion <= EVENTS; aggregateVersion += 1)
    batch.add(orderChanged.create({ aggregateId: orderId, aggregateVersion, data }))
  const order = { Put: { TableName, Item: { pk: `ORDER#${orderId}`, sk: 'ORDER', ...data } } }
  const TransactItems = [order, ...(await batch.items())]
  await documents.send(new TransactWriteCommand({ TransactItems, ClientRequestToken: randomUUID() }))
}
