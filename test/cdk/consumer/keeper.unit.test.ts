import { Duration, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { Vpc } from 'aws-cdk-lib/aws-ec2'
import { Key } from 'aws-cdk-lib/aws-kms'
import { defineConsumer } from 'serverless-outbox'
import { expect, it } from 'vitest'
import { ENVIRONMENT, parseKeeperEnvironment } from '../../../lib/environment.js'
import { handlerFunction, setUpConsumerStack } from '../../support/cdk/consumer-stack.js'
import { resource, setUpOutboxStack, variables, variablesRead } from '../../support/cdk/outbox-stack.js'
import { orderPaid } from '../../support/events.js'

const forever = setUpConsumerStack().template()

const bucketOf = (template: typeof forever) =>
  resource(template, 'AWS::S3::Bucket', 'OutboxShippingDeadLetterBucket')

it('the bucket is retained and private, and nothing in it expires', () => {
  expect(bucketOf(forever)).toMatchObject({
    DeletionPolicy: 'Retain',
    Properties: { PublicAccessBlockConfiguration: { BlockPublicPolicy: true, RestrictPublicBuckets: true } },
  })
  expect(bucketOf(forever).Properties).not.toHaveProperty('LifecycleConfiguration')
})

it("the bucket's logical ID never changes, because a new bucket would hide the old one's dead letters", () => {
  expect(Object.keys(forever.findResources('AWS::S3::Bucket'))).toEqual([
    'OutboxShippingDeadLetterBucketFF43550F',
  ])
})

const limited = setUpConsumerStack((stack) => ({
  retry: { keepDeadLettersFor: Duration.days(5) },
  encryptionKey: new Key(stack, 'Key'),
})).template()

it("the bucket uses the consumer's key", () => {
  expect(JSON.stringify(bucketOf(limited).Properties['BucketEncryption'])).toMatch(/KMSMasterKeyID.*"Key\w+"/)
})

it('the queue and the bucket enforce the limit even without the keeper', () => {
  expect(bucketOf(limited).Properties['LifecycleConfiguration']).toMatchObject({
    Rules: [{ ExpirationInDays: 5, Prefix: 'dead-letters/', Status: 'Enabled' }],
  })
  expect(resource(limited, 'AWS::SQS::Queue', 'OutboxShippingDeadLetterQueue').Properties).toMatchObject({
    MessageRetentionPeriod: 5 * 24 * 60 * 60,
  })
})

const s3Actions = (template: typeof forever) =>
  JSON.stringify(resource(template, 'AWS::IAM::Policy', 'OutboxDeadLetterKeeperKeeperRole'))
    .match(/s3:\w+/g)
    ?.sort()

it('the keeper cannot read objects, and can delete them only with a limit', () => {
  expect(s3Actions(forever)).toEqual(['s3:ListBucket', 's3:PutObject'])
  expect(s3Actions(limited)).toEqual(['s3:DeleteObject', 's3:ListBucket', 's3:PutObject'])
})

it("a consumer's own keeper reads every environment variable that the construct sets for it", () => {
  const own = setUpConsumerStack({
    compact: false,
    retry: { keepDeadLettersFor: Duration.days(5) },
  }).template()
  const { POWERTOOLS_LOG_LEVEL: _, ...given } = variables(own, 'OutboxShippingKeeper')
  expect(variablesRead(parseKeeperEnvironment, given).toSorted()).toEqual(
    [...Object.keys(given), ENVIRONMENT.keeperSubscriberArn].toSorted(),
  )
})

it("the keeper runs in the outbox's VPC, unless it is in another stack", () => {
  const { stack, outbox } = setUpOutboxStack((stack) => ({ vpc: new Vpc(stack, 'Vpc') }))
  const other = new Stack(stack.node.root, 'Other')
  const mail = defineConsumer('Mail', { events: [orderPaid], effects: 'repeatable' })
  for (const scope of [stack, other]) outbox.addConsumer(mail, { scope, handler: handlerFunction(scope) })
  const networkOf = (scope: Stack, id: string) =>
    resource(Template.fromStack(scope), 'AWS::Lambda::Function', id).Properties['VpcConfig']
  const { SubnetIds } = networkOf(stack, 'OutboxSweeper') as { SubnetIds: unknown }
  expect(networkOf(stack, 'DeadLetterKeeper')).toMatchObject({ SubnetIds })
  expect(networkOf(other, 'DeadLetterKeeper')).toBeUndefined()
})
