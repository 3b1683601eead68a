import {
  BatchExecuteStatementCommand,
  type BatchExecuteStatementCommandInput,
  BatchGetItemCommand,
  type BatchGetItemCommandInput,
  DynamoDBClient,
} from '@aws-sdk/client-dynamodb'
import { EventBridgeClient, PutEventsCommand, type PutEventsCommandInput } from '@aws-sdk/client-eventbridge'
import pMap from 'p-map'
import { BUS_CALLS, QUICK_CALLS } from '../../lib/aws/function-clients.js'

/** The requests that the relay sent for one batch. */
export interface RelayRequests {
  readonly lookUps: readonly BatchGetItemCommandInput[]
  readonly puts: readonly PutEventsCommandInput[]
  readonly marks: readonly BatchExecuteStatementCommandInput[]
}

// The relay's own client settings, so that only the work around the calls differs.
const eventBridge = new EventBridgeClient(BUS_CALLS)
const dynamodb = new DynamoDBClient({ ...QUICK_CALLS, cacheMiddleware: true })

/**
 * Sends ready-made requests, one stage after the other and at most five at a time. Its CPU time is the least that these
 * calls can cost. It is as fast as a relay that overlaps nothing and keeps few calls in flight.
 */
export const handler = async ({ lookUps, puts, marks }: RelayRequests): Promise<void> => {
  await pMap(lookUps, (input) => dynamodb.send(new BatchGetItemCommand(input)), { concurrency: 4 })
  await pMap(
    puts,
    (input) => eventBridge.send(new PutEventsCommand(input), { abortSignal: AbortSignal.timeout(5_000) }),
    { concurrency: 5 },
  )
  await pMap(marks, (input) => dynamodb.send(new BatchExecuteStatementCommand(input)), { concurrency: 4 })
}
