import { Duration } from 'aws-cdk-lib'
import type { ITable } from 'aws-cdk-lib/aws-dynamodb'
import { Grant, type IGrantable } from 'aws-cdk-lib/aws-iam'
import type { IBucket } from 'aws-cdk-lib/aws-s3'
import type { IQueue } from 'aws-cdk-lib/aws-sqs'
import { DEFAULT_BACKOFF_BASE_SECONDS, DEFAULT_BACKOFF_CAP_SECONDS, ENVIRONMENT } from '../environment.js'
import { type Buses, classicBus, destinationArn, publishesToCustomBus } from './bus.js'
import { grantPublish } from './custom-bus.js'
import type { CommonFunctionOptions } from './function.js'
import { grantSendOnly } from './queue.js'
import { DURATION, HOUR_SECONDS, type PropTypes, seconds, validateDuration } from './synth/validation.js'
import { grantTableKey, ONLY_OUTBOX_KEYS } from './table/access.js'
import { type TableOptions, tableEnvironment } from './table/table.js'

/**
 * How long an event waits for a retry when it fails outside an outage. The wait doubles each time, and half of it is
 * random.
 */
export interface RetryProps {
  /**
   * The first wait, from 1 second to `backoffCap`. Retries happen in sweeps, so going below `sweeper.interval` has no
   * effect.
   * @default Duration.minutes(1)
   */
  readonly backoffBase?: Duration
  /**
   * The longest wait, at most `sweeper.giveUpAfter`.
   * @default Duration.minutes(15)
   */
  readonly backoffCap?: Duration
}

export const RETRY_PROP_TYPES: PropTypes = {
  'retry.backoffBase': DURATION,
  'retry.backoffCap': DURATION,
}

export type RetrySettings = Required<RetryProps>

export function retrySettings(props: RetryProps): RetrySettings {
  return {
    backoffBase: props.backoffBase ?? Duration.seconds(DEFAULT_BACKOFF_BASE_SECONDS),
    backoffCap: props.backoffCap ?? Duration.seconds(DEFAULT_BACKOFF_CAP_SECONDS),
  }
}

export function validateRetry(retry: RetrySettings, giveUpAfter: Duration): string[] {
  return [
    ...validateDuration(
      'retry.backoffCap',
      retry.backoffCap,
      1,
      Math.max(HOUR_SECONDS, seconds(giveUpAfter)),
      'at most `sweeper.giveUpAfter`, or an event would become a dead letter without a retry',
    ),
    ...validateDuration(
      'retry.backoffBase',
      retry.backoffBase,
      1,
      Math.max(1, seconds(retry.backoffCap)),
      'at most `retry.backoffCap`',
    ),
  ]
}

/** The resources that the relay and the sweeper use to deliver events. */
export interface DeliveryResources extends Buses {
  readonly table: ITable
  readonly deadLetterQueue: IQueue
  readonly archiveBucket?: IBucket
}

export interface DeliveryOptions extends TableOptions, CommonFunctionOptions {
  readonly retention: Duration
  readonly strictOrder: boolean
  readonly retry: RetrySettings
  readonly metricsByEventType: readonly string[]
}

/** The environment variables that the relay and the sweeper share. */
export function deliveryEnvironment(
  settings: DeliveryOptions,
  resources: DeliveryResources,
): Record<string, string> {
  const { table, deadLetterQueue, archiveBucket } = resources
  return {
    ...tableEnvironment(settings, table),
    [ENVIRONMENT.eventBusArn]: destinationArn(resources),
    [ENVIRONMENT.deadLetterQueueUrl]: deadLetterQueue.queueUrl,
    [ENVIRONMENT.retentionSeconds]: String(settings.retention.toSeconds()),
    [ENVIRONMENT.strictOrder]: String(settings.strictOrder),
    [ENVIRONMENT.backoffBaseSeconds]: String(settings.retry.backoffBase.toSeconds()),
    [ENVIRONMENT.backoffCapSeconds]: String(settings.retry.backoffCap.toSeconds()),
    ...(settings.metricsByEventType.length === 0
      ? {}
      : { [ENVIRONMENT.metricsByEventType]: JSON.stringify(settings.metricsByEventType) }),
    ...(archiveBucket === undefined ? {} : { [ENVIRONMENT.archiveBucket]: archiveBucket.bucketName }),
    // The SDK would put the account into the host name, which a VPC endpoint's private DNS may not cover.
    ...(settings.network.vpc !== undefined && publishesToCustomBus(resources)
      ? { AWS_ACCOUNT_ID_ENDPOINT_MODE: 'disabled' }
      : {}),
  }
}

/** Grants only what delivery needs. Aggregates cannot be read or changed. */
export function grantDelivery(grantee: IGrantable, resources: DeliveryResources): void {
  const { table, customEventBus, deadLetterQueue } = resources
  const eventBus = classicBus(resources)
  Grant.addToPrincipal({
    grantee,
    // Rows are marked with BatchExecuteStatement. IAM authorises it as the PartiQL action of each statement.
    // https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/ql-iam.html
    actions: ['dynamodb:BatchGetItem', 'dynamodb:PartiQLUpdate'],
    resourceArns: [table.tableArn],
    conditions: ONLY_OUTBOX_KEYS,
  })
  grantTableKey(grantee, table)
  // Both steps of a migration allow both buses, so switching between them never waits for IAM.
  if (customEventBus !== undefined) grantPublish(grantee, customEventBus)
  if (eventBus !== undefined)
    Grant.addToPrincipal({
      grantee,
      // PutEvents reports success even if the bus is gone, so the function checks with DescribeEventBus.
      actions: ['events:DescribeEventBus', 'events:PutEvents'],
      resourceArns: [eventBus.eventBusArn],
    })
  grantSendOnly(grantee, deadLetterQueue)
}
