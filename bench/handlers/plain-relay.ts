import type { AttributeValue } from '@aws-sdk/client-dynamodb'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { EventBridgeClient, PutEventsCommand } from '@aws-sdk/client-eventbridge'
import { DynamoDBDocumentClient, UpdateCommand } from '@aws-sdk/lib-dynamodb'
import { unmarshall } from '@aws-sdk/util-dynamodb'
import type { DynamoDBStreamEvent } from 'aws-lambda'

const eventBridge = new EventBridgeClient({})
const documents = DynamoDBDocumentClient.from(new DynamoDBClient({}))

/** A naive relay. For each record in turn, it sends one event and then marks its row. */
export const handler = async (event: DynamoDBStreamEvent): Promise<void> => {
  for (const { eventName, dynamodb } of event.Records) {
    if (eventName !== 'INSERT') continue
    // Lambda's type for a stream image and the SDK's type for an item describe the same data, so the cast is safe.
    const row = unmarshall(dynamodb?.NewImage as Record<string, AttributeValue>)
    await eventBridge.send(
      new PutEventsCommand({
        Entries: [
          {
            EventBusName: process.env['OUTBOX_EVENT_BUS_ARN'],
            Source: row['obSource'],
            DetailType: row['obType'],
            Detail: row['obDetail'],
            Time: new Date(row['obTime']),
          },
        ],
      }),
    )
    await documents.send(
      new UpdateCommand({
        TableName: process.env['OUTBOX_TABLE_NAME'],
        Key: { pk: row['pk'], sk: row['sk'] },
        UpdateExpression: 'SET #status = :published, #at = :at REMOVE #shard',
        ConditionExpression: '#status = :pending',
        ExpressionAttributeNames: { '#status': 'obStatus', '#at': 'obPublishedAt', '#shard': 'obShard' },
        ExpressionAttributeValues: {
          ':published': 'PUBLISHED',
          ':pending': 'PENDING',
          ':at': new Date().toISOString(),
        },
      }),
    )
  }
}
