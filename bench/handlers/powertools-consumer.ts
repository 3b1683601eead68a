import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient, PutCommand } from '@aws-sdk/lib-dynamodb'
import { powertoolsOnce } from './powertools-once.js'
import { shipmentOf } from './shipment.js'

const TableName = process.env['OUTBOX_INBOX_TABLE_NAME']

const client = new DynamoDBClient({})
const documents = DynamoDBDocumentClient.from(client)

export const handler: ReturnType<typeof powertoolsOnce> = powertoolsOnce(client, async (orderId, order) => {
  await documents.send(new PutCommand({ TableName, Item: shipmentOf(orderId, order) }))
})
