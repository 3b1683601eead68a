// A writer that passes in the app's own document client.
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { Outbox } from 'serverless-outbox'
import { placeOrder } from './service.js'

const outbox = Outbox.fromEnvironment({ client: DynamoDBDocumentClient.from(new DynamoDBClient({})) })

export const handler = (orderId: string): Promise<void> => placeOrder(outbox, orderId)
