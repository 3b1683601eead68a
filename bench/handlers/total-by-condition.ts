import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient, GetCommand } from '@aws-sdk/lib-dynamodb'
import { type ConsumerHandler, createConsumer, defineConsumer } from 'serverless-outbox'
import { orderPlaced } from './order-placed.js'
import { TOTAL_KEY } from './total.js'

const TableName = process.env['OUTBOX_INBOX_TABLE_NAME']
const client = DynamoDBDocumentClient.from(new DynamoDBClient({}))
const totals = defineConsumer('Totals', { events: [orderPlaced], effects: 'transaction' })

/** Reads with its own client, and writes on its own condition. */
export const handler: ConsumerHandler = createConsumer(
  totals,
  {
    OrderPlaced: async (_, tx) => {
      const { Item } = await client.send(new GetCommand({ TableName, Key: TOTAL_KEY, ConsistentRead: true }))
      const { n = 0 } = Item ?? {}
      tx.update({
        Key: TOTAL_KEY,
        UpdateExpression: 'SET n = :next',
        ConditionExpression: 'attribute_not_exists(n) OR n = :seen',
        ExpressionAttributeValues: { ':seen': n, ':next': n + 1 },
      })
    },
  },
  { client, attempts: 10 },
)
