import { DynamoDBClient, TransactionCanceledException } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'

const db = DynamoDBDocument.from(new DynamoDBClient())
const TableName = process.env['TABLE_NAME']

export async function handler({ Records }: { Records: { body: string }[] }): Promise<void> {
  for (const { body } of Records) {
    const { metadata, data } = JSON.parse(body).detail
    const Put = {
      TableName,
      Item: { pk: `SEEN#${metadata.eventId}` },
      ConditionExpression: 'attribute_not_exists(pk)',
    }
    const Update = {
      TableName,
      Key: { pk: 'REVENUE' },
      UpdateExpression: 'ADD amount :total',
      ExpressionAttributeValues: { ':total': data.total },
    }
    try {
      await db.transactWrite({ TransactItems: [{ Put }, { Update }] })
    } catch (error) {
      const isDuplicate =
        error instanceof TransactionCanceledException &&
        error.CancellationReasons?.[0]?.Code === 'ConditionalCheckFailed'
      if (!isDuplicate) throw error
    }
  }
}
