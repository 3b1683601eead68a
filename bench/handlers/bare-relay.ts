import { EventBridgeClient, PutEventsCommand } from '@aws-sdk/client-eventbridge'
import type { DynamoDBStreamEvent } from 'aws-lambda'

const eventBridge = new EventBridgeClient({})
/** The most entries that one PutEvents call accepts. */
const MAX_ENTRIES = 10

/** The minimal path from the stream to the bus. It makes as few PutEvents calls as possible, and does nothing else. */
export const handler = async (event: DynamoDBStreamEvent): Promise<void> => {
  const entries = event.Records.map(({ dynamodb }) => ({
    EventBusName: process.env['OUTBOX_EVENT_BUS_ARN'],
    Source: dynamodb?.NewImage?.['obSource']?.S,
    DetailType: dynamodb?.NewImage?.['obType']?.S,
    Detail: dynamodb?.NewImage?.['obDetail']?.S,
  }))
  for (let start = 0; start < entries.length; start += MAX_ENTRIES)
    await eventBridge.send(new PutEventsCommand({ Entries: entries.slice(start, start + MAX_ENTRIES) }))
}
