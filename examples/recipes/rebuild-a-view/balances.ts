import { createConsumer } from 'serverless-outbox'
import { balances } from './definitions.js'

export const handler = createConsumer(balances, {
  PointsEarned: ({ aggregateId, data, order }, tx) => {
    if (order === 'old') return // already counted, and replayed after the inbox has forgotten it
    tx.update({
      Key: { pk: `CUSTOMER#${aggregateId}`, sk: 'BALANCE' },
      UpdateExpression: 'ADD points :points SET lastEarned = :points',
      ExpressionAttributeValues: { ':points': data.points },
    })
  },
})
