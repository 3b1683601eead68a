import { createConsumer } from 'serverless-outbox'
import { balances } from './definitions.js'

export const handler = createConsumer(balances, {
  PointsEarned: ({ aggregateId, data }, tx) =>
    tx.update({
      Key: { pk: `CUSTOMER#${aggregateId}`, sk: 'BALANCE' },
      UpdateExpression: 'ADD points :points SET lastEarned = :points',
      ExpressionAttributeValues: { ':points': data.points },
    }),
})
