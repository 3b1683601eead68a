import { Logger } from '@aws-lambda-powertools/logger'
import { injectLambdaContext } from '@aws-lambda-powertools/logger/middleware'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import middy from '@middy/core'
import type { Context, SQSBatchResponse, SQSEvent } from 'aws-lambda'
import { closeConnections } from '../lib/aws/close-connections.js'
import { QUICK_CALLS } from '../lib/aws/function-clients.js'
import { Redrive } from '../lib/dead-letter/redrive.js'
import { parseRedriveEnvironment } from '../lib/environment.js'
import { OutboxStore } from '../lib/store/outbox-store.js'
import { flushTelemetry } from '../lib/telemetry/flush.js'
import { PowertoolsSink } from '../lib/telemetry/powertools-sink.js'
import { systemClock } from '../lib/util/clock.js'

// Wiring only; what happens to a message is in lib/dead-letter/redrive.ts.
const { name, tableName, keys, ttlAttribute } = parseRedriveEnvironment(process.env)
const logger = new Logger({ serviceName: name })
const telemetry = new PowertoolsSink({ logger, serviceName: name })

// Calls can give up early, because SQS retries the message.
const dynamodb = new DynamoDBClient(QUICK_CALLS)

const redrive = new Redrive({
  store: new OutboxStore(dynamodb, { tableName, keys, ttlAttribute }),
  telemetry,
  clock: systemClock,
  random: Math.random,
  tableName,
  keys,
})

type Handler = (event: SQSEvent, context: Context) => Promise<SQSBatchResponse>

export const handler: Handler = middy((event: SQSEvent, context: Context) => redrive.handle(event, context))
  // Never log the Lambda event, even if an environment variable turns that on, because notices contain event data.
  .use(injectLambdaContext(logger, { logEvent: false }))
  .use(flushTelemetry(telemetry))
  .use(closeConnections([dynamodb]))
