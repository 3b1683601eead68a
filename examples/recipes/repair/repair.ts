import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import { createConsumer, Outbox } from 'serverless-outbox'
import { invoiceCorrected, repair } from './definitions.js'

const db = DynamoDBDocument.from(new DynamoDBClient())
const TableName = process.env['INVOICES_TABLE'] // the table that the faulty handler wrote to

export const handler = createConsumer(
  repair,
  {
    ParcelSent: async ({ aggregateId, data }, tx) => {
      const wrong = data.price // what the bug wrote
      const right = data.price + data.postage
      const Key = { pk: `INVOICE#${aggregateId}`, sk: 'INVOICE' }
      const { Item } = await db.get({ TableName, Key, ConsistentRead: true })
      // Returning would hide a wrong table or key, and the inbox would skip this event in a second replay.
      if (!Item) throw new Error('The invoice is not in INVOICES_TABLE')
      if (Item['amount'] !== wrong || wrong === right) return
      tx.update({
        TableName,
        Key,
        UpdateExpression: 'SET amount = :right',
        ConditionExpression: 'amount = :wrong',
        ExpressionAttributeValues: { ':wrong': wrong, ':right': right },
      })
      tx.publish(invoiceCorrected.create({ aggregateId, data: { amount: right } }))
    },
  },
  { outbox: Outbox.fromEnvironment() },
)
