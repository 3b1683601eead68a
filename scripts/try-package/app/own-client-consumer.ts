// A consumer that passes in the app's own plain client.
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { createConsumer, defineConsumer } from 'serverless-outbox'
import { orderPlaced } from './service.js'

const shipping = defineConsumer('Shipping', { events: [orderPlaced], effects: 'transaction' })

const TableName = process.env['OUTBOX_INBOX_TABLE_NAME']
let tries = 0

export const handler = createConsumer(
  shipping,
  {
    OrderPlaced: async ({ aggregateId, data }, tx) => {
      // The consumer needs its SQS client only to postpone a message that failed.
      if (++tries === 1) throw new Error('The first try fails')
      const Key = { pk: `SHIPMENT#${aggregateId}` }
      const shipment = await tx.get<{ total: number }>({ TableName, Key })
      tx.put({ TableName, Item: { ...Key, total: (shipment?.total ?? 0) + data.total } })
    },
  },
  { client: new DynamoDBClient({}) },
)
