import { Duration, Lazy } from 'aws-cdk-lib'
import { Grant, type IGrantable } from 'aws-cdk-lib/aws-iam'
import type { IKey } from 'aws-cdk-lib/aws-kms'
import { CfnEventSourceMapping, type EventSourceMapping, type IFunction } from 'aws-cdk-lib/aws-lambda'
import { type IQueue, QueueEncryption, type QueueProps, RedrivePermission } from 'aws-cdk-lib/aws-sqs'
import { finalNumber, finalProperty } from './synth/final-values.js'
import { resourceOf } from './synth/resource-type.js'
import { checkAtSynth, type Warning } from './synth/validation.js'

/** The longest that SQS keeps a message. */
export const QUEUE_RETENTION: Duration = Duration.days(14)
/** The largest `maxReceiveCount` that SQS accepts. */
export const MAX_RECEIVE_COUNT = 1000

/** https://docs.aws.amazon.com/lambda/latest/dg/services-sqs-configure.html */
export function minVisibilitySeconds(timeoutSeconds: number, windowSeconds: number): number {
  return 6 * timeoutSeconds + windowSeconds
}

/** Every queue is encrypted in transit and at rest, with the user's key or SQS's own. */
export function encryptedQueue(encryptionKey: IKey | undefined): QueueProps {
  return {
    enforceSSL: true,
    ...(encryptionKey === undefined
      ? { encryption: QueueEncryption.SQS_MANAGED }
      : { encryption: QueueEncryption.KMS, encryptionMasterKey: encryptionKey }),
  }
}

/**
 * No queue may use this one as its dead-letter queue. SQS ignores the queue's policy when it moves dead letters, so
 * anyone with a queue in the account could otherwise put messages here.
 * https://docs.aws.amazon.com/AWSSimpleQueueService/latest/SQSDeveloperGuide/sqs-dead-letter-queues.html
 */
export const NO_DEAD_LETTERS: QueueProps = {
  redriveAllowPolicy: { redrivePermission: RedrivePermission.DENY_ALL },
}

/** The permissions that Lambda needs to poll a queue on a function's behalf. */
export function grantConsume(fn: IGrantable, queue: IQueue): void {
  Grant.addToPrincipal({
    grantee: fn,
    // https://docs.aws.amazon.com/lambda/latest/dg/services-sqs-configure.html
    actions: [
      'sqs:ChangeMessageVisibility',
      'sqs:DeleteMessage',
      'sqs:GetQueueAttributes',
      'sqs:ReceiveMessage',
    ],
    resourceArns: [queue.queueArn],
  })
  queue.encryptionMasterKey?.grantDecrypt(fn)
}

/** `grantSendMessages` would also allow queue lookups. They are not needed, because the URL is in the environment. */
export function grantSendOnly(grantee: IGrantable, queue: IQueue): void {
  Grant.addToPrincipal({ grantee, actions: ['sqs:SendMessage'], resourceArns: [queue.queueArn] })
  queue.encryptionMasterKey?.grant(grantee, 'kms:Decrypt', 'kms:GenerateDataKey')
}

// https://docs.aws.amazon.com/lambda/latest/dg/services-sqs-scaling.html
export const MIN_MAPPING_CONCURRENCY = 2
export const MAX_MAPPING_CONCURRENCY = 1000
/** The highest concurrency that Lambda gives a queue's mapping if no limit is set. */
const UNLIMITED_CONCURRENCY = 1250

const RESERVED = 'reservedConcurrentExecutions'
const LIMIT = 'scalingConfig.maximumConcurrency'

/**
 * Keeps a queue's mapping within its function's reserved concurrency, and warns where that is not possible. Lambda
 * receives messages before it invokes the function, so every throttled invocation uses up one of their tries.
 */
export function fitReservedConcurrency(mapping: EventSourceMapping, fn: IFunction): void {
  const resource = resourceOf(mapping, CfnEventSourceMapping)
  if (resource !== undefined && resource.scalingConfig === undefined)
    resource.scalingConfig = Lazy.uncachedAny({ produce: () => defaultScaling(mapping, fn) })
  checkAtSynth(mapping, () => throttlingWarnings(mapping, fn))
}

function defaultScaling(
  mapping: EventSourceMapping,
  fn: IFunction,
): CfnEventSourceMapping.ScalingConfigProperty | undefined {
  const reserved = finalNumber(fn, RESERVED)
  if (reserved === undefined || reserved >= UNLIMITED_CONCURRENCY || hasProvisionedPollers(mapping))
    return undefined
  return {
    maximumConcurrency: Math.min(MAX_MAPPING_CONCURRENCY, Math.max(MIN_MAPPING_CONCURRENCY, reserved)),
  }
}

/** Provisioned pollers cannot be combined with a maximum concurrency. */
function hasProvisionedPollers(mapping: EventSourceMapping): boolean {
  return finalProperty(mapping, 'provisionedPollerConfig') !== undefined
}

function throttlingWarnings(mapping: EventSourceMapping, fn: IFunction): readonly Warning[] {
  if (finalProperty(fn, RESERVED) === undefined || hasProvisionedPollers(mapping)) return []
  const advice = throttlingAdvice(mapping, finalNumber(fn, RESERVED))
  if (advice === undefined || finalProperty(mapping, 'enabled') === false) return []
  return [
    {
      id: 'reservedConcurrency',
      text: `Lambda may throttle the function at '${fn.node.path}', and throttled messages become dead letters without being handled. ${advice}`,
    },
  ]
}

function throttlingAdvice(mapping: EventSourceMapping, reserved: number | undefined): string | undefined {
  if (reserved === undefined)
    return finalProperty(mapping, LIMIT) === undefined
      ? 'Only the deployment knows its `reservedConcurrentExecutions`. Set `maxConcurrency` to that value or less.'
      : undefined
  if (reserved === 0)
    return 'Its `reservedConcurrentExecutions` is 0. To pause it, disable the event source mapping instead.'
  if (reserved < MIN_MAPPING_CONCURRENCY)
    return `Its \`reservedConcurrentExecutions\` is ${reserved}, but \`maxConcurrency\` cannot be less than ${MIN_MAPPING_CONCURRENCY}. Reserve at least ${MIN_MAPPING_CONCURRENCY}. To handle an aggregate's events one at a time, use \`fifo\` or an \`order\`.`
  const limit = finalNumber(mapping, LIMIT)
  return limit !== undefined && limit > reserved
    ? `Its \`reservedConcurrentExecutions\` is ${reserved}, but \`maxConcurrency\` is ${limit}. Leave \`maxConcurrency\` out, or reserve at least ${limit}.`
    : undefined
}
