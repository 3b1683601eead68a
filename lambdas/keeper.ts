import { Logger } from '@aws-lambda-powertools/logger'
import { injectLambdaContext } from '@aws-lambda-powertools/logger/middleware'
import { EventBridgeClient } from '@aws-sdk/client-eventbridge'
import { EventBridgeV2Client } from '@aws-sdk/client-eventbridgev2'
import { SQSClient } from '@aws-sdk/client-sqs'
import middy from '@middy/core'
import type { Context } from 'aws-lambda'
import { s3Client } from '../lib/archive/s3-archive.js'
import { timeLimits } from '../lib/aws/function-clients.js'
import { DeadLetterBucket } from '../lib/dead-letter/dead-letter-bucket.js'
import { type Allowance, Keeper } from '../lib/dead-letter/keeper.js'
import { keepAll } from '../lib/dead-letter/shared-keeper.js'
import { checkConnection } from '../lib/destination/connection-check.js'
import {
  ENVIRONMENT,
  EVERY_QUEUE,
  type KeeperEnvironment,
  parseKeeperEnvironment,
  type SharedKeeperInput,
} from '../lib/environment.js'
import { PowertoolsSink } from '../lib/telemetry/powertools-sink.js'
import { systemClock } from '../lib/util/clock.js'

// Wiring only; what a run does is in lib/dead-letter and lib/destination/connection-check.ts.
const isShared = process.env[ENVIRONMENT.keeperQueueName] === EVERY_QUEUE
const onlyConsumer = isShared ? undefined : parseKeeperEnvironment(process.env)
const logger = new Logger({ serviceName: 'keeper' })
const calls = { maxAttempts: 3, requestHandler: timeLimits(5_000) }

/** Each consumer gets its own clients, so that it cannot use up another's sockets or retries. */
async function keep(consumer: KeeperEnvironment, context: Context, allowance?: Allowance): Promise<void> {
  const { queueName: serviceName, deadLetterQueueUrl, bucketName, bucketOwner, keepSeconds } = consumer
  const telemetry = new PowertoolsSink({ logger: logger.createChild({ serviceName }), serviceName })
  const [sqs, s3] = [new SQSClient(calls), s3Client(calls)]
  const buses = { classicBus: new EventBridgeClient(calls), customBus: new EventBridgeV2Client(calls) }
  const keeper = new Keeper({
    client: sqs,
    queueUrl: deadLetterQueueUrl,
    bucket: new DeadLetterBucket({ client: s3, bucketName, bucketOwner }),
    keepFor: keepSeconds && keepSeconds * 1_000,
    clock: systemClock,
    telemetry,
  })
  try {
    await checkConnection({ ...buses, ...consumer, telemetry })
    await keeper.run(context, allowance)
  } finally {
    telemetry.flush()
    for (const client of [sqs, s3, ...Object.values(buses)]) client.destroy()
  }
}

type Handler = (event: Partial<SharedKeeperInput>, context: Context) => Promise<void>

export const handler: Handler = middy((event: Partial<SharedKeeperInput>, context: Context) =>
  onlyConsumer === undefined
    ? keepAll(event, (consumer, allowance) => keep(consumer, context, allowance))
    : keep(onlyConsumer, context),
).use(injectLambdaContext(logger, { logEvent: false }))
