import { Duration, Stack } from 'aws-cdk-lib'
import { Grant, type IGrantable } from 'aws-cdk-lib/aws-iam'
import type { IKey } from 'aws-cdk-lib/aws-kms'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import { Bucket, type IBucket } from 'aws-cdk-lib/aws-s3'
import type { IQueue } from 'aws-cdk-lib/aws-sqs'
import { Construct } from 'constructs'
import { PART } from '../../deployed-names.js'
import { ENVIRONMENT } from '../../environment.js'
import { KEPT_PREFIX } from '../../store/layout.js'
import { privateBucket } from '../bucket.js'
import { grantLogsKey } from '../encryption-key.js'
import { functionSettings, type NetworkProps, outboxFunction } from '../function.js'
import { functionSchedule, KEEPER_INTERVAL } from '../schedule.js'
import { acknowledgeInterfaces, acknowledgeObjects } from '../synth/cdk-nag.js'
import type { EventOrigin } from './consumer-props.js'

const KEEPER_TIMEOUT: Duration = Duration.minutes(5)

interface KeeperOptions {
  readonly consumerName: string
  readonly queue: IQueue
  readonly deadLetterQueue: IQueue
  readonly keepDeadLettersFor?: Duration
  readonly encryptionKey?: IKey
  readonly outbox?: EventOrigin & { readonly network?: NetworkProps }
}

interface Keeper {
  readonly bucket: IBucket
  readonly keeperFunction: LambdaFunction
}

/** Creates the bucket for a consumer's old dead letters, and the scheduled function that moves them there. */
export function createKeeper(scope: Construct, options: KeeperOptions): Keeper {
  const { consumerName, queue, deadLetterQueue, keepDeadLettersFor: expiration, encryptionKey } = options
  const bucket = new Bucket(scope, PART.deadLetterBucket, {
    ...privateBucket(encryptionKey),
    // S3 counts from the move, so the keeper deletes a letter sooner. This rule holds even if the keeper is gone.
    lifecycleRules: expiration && [{ id: 'keep-dead-letters-for', prefix: KEPT_PREFIX, expiration }],
  })
  const network = keeperNetwork(scope, options)
  const keeperFunction = outboxFunction(scope, 'Keeper', {
    description: `Moves the old dead letters of consumer ${consumerName} to S3`,
    handler: 'keeper',
    timeout: KEEPER_TIMEOUT,
    settings: functionSettings({}),
    common: { encryptionKey, network },
    environment: {
      [ENVIRONMENT.keeperQueueName]: queue.queueName,
      [ENVIRONMENT.consumerDeadLetterQueueUrl]: deadLetterQueue.queueUrl,
      [ENVIRONMENT.consumerDeadLetterBucket]: bucket.bucketName,
      [ENVIRONMENT.keeperBucketOwner]: bucket.env.account,
      ...(expiration && { [ENVIRONMENT.keeperKeepSeconds]: String(expiration.toSeconds()) }),
    },
  })
  if (encryptionKey !== undefined) grantLogsKey(scope, encryptionKey)
  grantKeeper(keeperFunction, bucket, options)
  acknowledgeObjects(scope, 'KeeperRole', bucket.arnForObjects(`${KEPT_PREFIX}*`))
  if (network.vpc !== undefined) acknowledgeInterfaces(scope, 'KeeperRole')
  functionSchedule(scope, 'KeeperSchedule', {
    description: 'Moves old dead letters to S3',
    interval: KEEPER_INTERVAL,
    target: keeperFunction,
  })
  return { bucket, keeperFunction }
}

/** The outbox's VPC, if they are in the same stack. From another stack it could need exports, which would lock that stack. */
function keeperNetwork(scope: Construct, { outbox }: KeeperOptions): NetworkProps {
  const isBeside = Construct.isConstruct(outbox) && Stack.of(outbox) === Stack.of(scope)
  return (isBeside && outbox.network) || {}
}

/** The keeper cannot read an object. It can delete one only if the user has set a limit. */
function grantKeeper(
  grantee: IGrantable,
  bucket: IBucket,
  { deadLetterQueue, keepDeadLettersFor, encryptionKey }: KeeperOptions,
): void {
  Grant.addToPrincipal({
    grantee,
    actions: [
      'sqs:ChangeMessageVisibility',
      'sqs:DeleteMessage',
      'sqs:GetQueueAttributes',
      'sqs:ReceiveMessage',
    ],
    resourceArns: [deadLetterQueue.queueArn],
  })
  Grant.addToPrincipal({ grantee, actions: ['s3:ListBucket'], resourceArns: [bucket.bucketArn] })
  Grant.addToPrincipal({
    grantee,
    actions: ['s3:PutObject', ...(keepDeadLettersFor === undefined ? [] : ['s3:DeleteObject'])],
    resourceArns: [bucket.arnForObjects(`${KEPT_PREFIX}*`)],
  })
  encryptionKey?.grant(grantee, 'kms:Decrypt', 'kms:GenerateDataKey')
}
