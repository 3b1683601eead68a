import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { powertoolsOnce } from './powertools-once.js'
import { callCarrier } from './shipment.js'

export const handler: ReturnType<typeof powertoolsOnce> = powertoolsOnce(new DynamoDBClient({}), callCarrier)
