import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'

export type Key = { pk: string; sk: string }
export type Issue = { subject: string; text: string; stopped?: boolean }

export const TableName = process.env['ITEMS_TABLE']
if (!TableName) throw new Error('Set ITEMS_TABLE on this function')

const requestHandler = { connectionTimeout: 10_000, socketTimeout: 2_000 }
const db = DynamoDBDocument.from(new DynamoDBClient({ requestHandler }))

export async function readPage(
  pk: string,
  prefix: string,
  after?: Key,
): Promise<{ keys: Key[]; next?: Key }> {
  const { Items = [], LastEvaluatedKey } = await db.query({
    TableName,
    KeyConditionExpression: 'pk = :pk AND begins_with(sk, :prefix)',
    ExpressionAttributeValues: { ':pk': pk, ':prefix': prefix },
    ProjectionExpression: 'pk, sk',
    ExclusiveStartKey: after,
    ConsistentRead: true,
    Limit: 25, // one transaction must hold an event for each
  })
  return { keys: Items as Key[], next: LastEvaluatedKey as Key | undefined }
}

export async function readItem<Item>(key: Key): Promise<Item | undefined> {
  return (await db.get({ TableName, Key: key, ConsistentRead: true })).Item as Item | undefined
}
