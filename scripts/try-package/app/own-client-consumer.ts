// A consumer that passes in the app's own plain client.
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { createConsumer, on } from 'serverless-outbox'
import { orderPlaced } from './service.js'

let tries = 0

export const handler = createConsumer({
  inbox: { effects: 'transaction', client: new DynamoDBClient({}) },
  events: [
    on(orderPlaced, ({ aggregateId, data }, tx) => {
      // The consumer needs its SQS client only to postpone a message that failed.
      if (++tries === 1) throw new Error('The first try fails')
      tx.put({ Item: { pk: `SHIPMENT#${aggregateId}`, total: data.total } })
    }),
  ],
})
