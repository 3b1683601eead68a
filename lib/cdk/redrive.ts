import { Duration, RemovalPolicy } from 'aws-cdk-lib'
import type { ITable } from 'aws-cdk-lib/aws-dynamodb'
import { Grant, type IGrantable } from 'aws-cdk-lib/aws-iam'
import type { IKey } from 'aws-cdk-lib/aws-kms'
import { EventSourceMapping, type IFunction, type Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import { type IQueue, Queue } from 'aws-cdk-lib/aws-sqs'
import type { Construct } from 'constructs'
import { PART } from '../deployed-names.js'
import { type CommonFunctionOptions, type FunctionSettings, outboxFunction } from './function.js'
import {
  encryptedQueue,
  fitReservedConcurrency,
  grantConsume,
  minVisibilitySeconds,
  NO_DEAD_LETTERS,
  QUEUE_RETENTION,
} from './queue.js'
import { finalNumber, lazyNumber } from './synth/final-values.js'
import { grantTableKey, ONLY_OUTBOX_KEYS } from './table/access.js'
import { type TableOptions, tableEnvironment } from './table/table.js'

/** How often a redrive is tried before its message goes back to the dead-letter queue. */
const REDRIVE_MAX_RECEIVE_COUNT = 5
const REDRIVE_BATCH_SIZE = 10
const REDRIVE_TIMEOUT: Duration = Duration.minutes(1)

interface RedriveOptions extends TableOptions, CommonFunctionOptions {
  readonly redrive: FunctionSettings
}

interface RedriveResources {
  readonly table: ITable
  readonly redriveQueue: IQueue
}

/** Creates the function that redrives dead letters, its permissions and its queue mapping. */
export function createRedrive(
  scope: Construct,
  settings: RedriveOptions,
  { table, redriveQueue }: RedriveResources,
): LambdaFunction {
  const fn = outboxFunction(scope, PART.redrive, {
    description: `Redrives the dead letters of outbox ${settings.name}`,
    handler: 'redrive',
    timeout: REDRIVE_TIMEOUT,
    settings: settings.redrive,
    common: settings,
    environment: tableEnvironment(settings, table),
  })
  grantRedrive(fn, { table, redriveQueue })
  redriveMapping(scope, fn, redriveQueue)
  return fn
}

/** Only failed messages are retried, not their whole batch. */
function redriveMapping(scope: Construct, target: IFunction, redriveQueue: IQueue): EventSourceMapping {
  const mapping = new EventSourceMapping(scope, 'RedriveMapping', {
    target,
    eventSourceArn: redriveQueue.queueArn,
    enabled: true,
    batchSize: REDRIVE_BATCH_SIZE,
    reportBatchItemFailures: true,
  })
  fitReservedConcurrency(mapping, target)
  return mapping
}

/** Grants what the redrive function needs, and what Lambda needs to poll the queue on its behalf. */
function grantRedrive(redrive: IGrantable, { table, redriveQueue }: RedriveResources): void {
  Grant.addToPrincipal({
    grantee: redrive,
    actions: ['dynamodb:BatchGetItem', 'dynamodb:UpdateItem'],
    resourceArns: [table.tableArn],
    conditions: ONLY_OUTBOX_KEYS,
  })
  grantTableKey(redrive, table)
  grantConsume(redrive, redriveQueue)
}

interface RedriveQueues {
  readonly deadLetterQueue: Queue
  readonly redriveQueue: Queue
}

/** Creates the dead-letter queue and the redrive queue. Operators move notices from the first to the second. */
export function redriveQueues(
  scope: Construct,
  encryptionKey: IKey | undefined,
  redriveFunction: () => IFunction,
): RedriveQueues {
  const common = { ...encryptedQueue(encryptionKey), retentionPeriod: QUEUE_RETENTION }
  const deadLetterQueue = new Queue(scope, PART.deadLetterQueue, {
    ...common,
    removalPolicy: RemovalPolicy.RETAIN,
  })
  return {
    deadLetterQueue,
    // SQS only redrives from a queue that another queue names as its dead-letter queue. Without this redrive policy,
    // the SQS console would refuse to move notices.
    // https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_StartMessageMoveTask.html
    redriveQueue: new Queue(scope, PART.redriveQueue, {
      ...common,
      ...NO_DEAD_LETTERS,
      // The queue is kept, because its messages are for events that have not been delivered yet.
      removalPolicy: RemovalPolicy.RETAIN,
      visibilityTimeout: redriveVisibility(redriveFunction),
      deadLetterQueue: { queue: deadLetterQueue, maxReceiveCount: REDRIVE_MAX_RECEIVE_COUNT },
    }),
  }
}

/**
 * Derives the visibility timeout from the function's timeout. It is lazy, because the function is created after its
 * queue.
 */
function redriveVisibility(fn: () => IFunction): Duration {
  return Duration.seconds(
    lazyNumber(() => minVisibilitySeconds(finalNumber(fn(), 'timeout') ?? REDRIVE_TIMEOUT.toSeconds(), 0)),
  )
}
