import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient, UpdateCommand } from '@aws-sdk/lib-dynamodb'
import { createConsumer, deliveryOf, type EventWithoutOrder } from 'serverless-outbox'
import { audit } from './consumers.js'

// Permanently stores every order event as it was published, including types that are added later.

// Without time-outs, a call that gets no response hangs until the function's time is up.
const requestHandler = { connectionTimeout: 10_000, socketTimeout: 2_000 }
const client = DynamoDBDocumentClient.from(new DynamoDBClient({ requestHandler }))
const TableName = process.env['AUDIT_TABLE_NAME'] ?? ''

export const handler = createConsumer(audit, { '*': record })

/** A duplicate changes only `arrivals`, which counts the deliveries. */
async function record(event: EventWithoutOrder): Promise<void> {
  const { eventId, eventType, aggregateId, occurredAt, data } = event
  await client.send(
    new UpdateCommand({
      TableName,
      Key: { pk: `EVENT#${eventId}` },
      UpdateExpression:
        'ADD arrivals :one SET eventType = :type, orderId = :order, occurredAt = :occurred, #data = :data, firstArrivedAt = if_not_exists(firstArrivedAt, :now)',
      ExpressionAttributeNames: { '#data': 'data' },
      ExpressionAttributeValues: {
        ':one': 1,
        ':type': eventType,
        ':order': aggregateId,
        ':occurred': occurredAt,
        ':data': data,
        ':now': new Date().toISOString(),
      },
    }),
    { abortSignal: deliveryOf(event).signal },
  )
}
