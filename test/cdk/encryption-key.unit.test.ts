import { App, Stack } from 'aws-cdk-lib'
import { Match, Template } from 'aws-cdk-lib/assertions'
import { Key } from 'aws-cdk-lib/aws-kms'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'

const stack = new Stack(new App(), 'Shop', { env: { account: '111122223333', region: 'eu-west-1' } })
const encryptionKey = new Key(stack, 'Key')
const outbox = new TransactionalOutbox(stack, 'Outbox', {
  encryptionKey,
  archive: true,
  eventArchive: {},
})
const handler = new LambdaFunction(stack, 'Handler', {
  runtime: Runtime.NODEJS_24_X,
  handler: 'index.handler',
  code: Code.fromInline('exports.handler = () => undefined'),
})
const consumer = outbox.addConsumer('Shipping', { events: ['OrderPaid'], handler, inbox: true })
const template = Template.fromStack(stack)
const KEY = { 'Fn::GetAtt': [Match.stringLikeRegexp('^Key'), 'Arn'] }

describe('a key of yours encrypts', () => {
  it.each<[string, object]>([
    ['AWS::DynamoDB::GlobalTable', { SSESpecification: { SSEEnabled: true, SSEType: 'KMS' } }],
    ['AWS::SQS::Queue', { KmsMasterKeyId: KEY }],
    ['AWS::Logs::LogGroup', { KmsKeyId: KEY }],
    ['AWS::Events::EventBus', { KmsKeyIdentifier: KEY }],
    ['AWS::Events::Archive', { KmsKeyIdentifier: KEY }],
    [
      'AWS::S3::Bucket',
      {
        BucketEncryption: {
          ServerSideEncryptionConfiguration: [
            {
              BucketKeyEnabled: true,
              ServerSideEncryptionByDefault: { KMSMasterKeyID: KEY, SSEAlgorithm: 'aws:kms' },
            },
          ],
        },
      },
    ],
  ])('every %s, but for queues of heartbeats and of what could not be encrypted', (type, properties) => {
    const all = Object.keys(template.findResources(type)).filter(
      (id) => !/EventBusDeadLetterQueue|UndeliveredQueue|HeartbeatQueue|PlaceholderQueue/.test(id),
    )
    expect(all.length).toBeGreaterThan(0)
    const encrypted = Object.keys(template.findResources(type, { Properties: Match.objectLike(properties) }))
    expect(encrypted).toEqual(all)
  })
})

it('the bus has a dead-letter queue, with a key of SQS, that the bus alone may send to', () => {
  template.hasResourceProperties('AWS::Events::EventBus', {
    DeadLetterConfig: {
      Arn: { 'Fn::GetAtt': [Match.stringLikeRegexp('^OutboxEventBusDeadLetterQueue'), 'Arn'] },
    },
  })
  template.hasResourceProperties('AWS::SQS::QueuePolicy', {
    Queues: [{ Ref: Match.stringLikeRegexp('^OutboxEventBusDeadLetterQueue') }],
    PolicyDocument: {
      Statement: Match.arrayWith([
        Match.objectLike({
          Effect: 'Allow',
          Action: 'sqs:SendMessage',
          Principal: { Service: 'events.amazonaws.com' },
          Condition: {
            ArnEquals: {
              'aws:SourceArn': { 'Fn::GetAtt': [Match.stringLikeRegexp('^OutboxEventBus'), 'Arn'] },
            },
          },
        }),
      ]),
    },
  })
  expect(outbox.eventBusDeadLetterQueue?.encryptionMasterKey).toBeUndefined()
})

it('a consumer in the same stack has the key, one elsewhere only what it is given', () => {
  expect(consumer.queue.encryptionMasterKey).toBe(encryptionKey)
  const app = new App()
  const shop = new Stack(app, 'Shop', { env: { region: 'eu-west-1' } })
  const producer = new TransactionalOutbox(shop, 'Outbox', { encryptionKey: new Key(shop, 'Key') })
  const other = new Stack(app, 'Other', { env: { region: 'eu-west-1' } })
  const fn = (id: string) =>
    new LambdaFunction(other, id, {
      runtime: Runtime.NODEJS_24_X,
      handler: 'index.handler',
      code: Code.fromInline('exports.handler = () => undefined'),
    })
  const common = { scope: other, events: ['OrderPaid'] }
  const plain = producer.addConsumer('Plain', { ...common, handler: fn('PlainHandler') })
  const own = new Key(other, 'Key')
  const keyed = producer.addConsumer('Keyed', { ...common, handler: fn('KeyedHandler'), encryptionKey: own })
  expect(plain.queue.encryptionMasterKey).toBeUndefined()
  expect(keyed.queue.encryptionMasterKey).toBe(own)
  expect(JSON.stringify(Template.fromStack(other).toJSON())).not.toContain('Fn::ImportValue')
})

it('a stack without a Region is refused where a table is to be made: the CDK could not render it', () => {
  const anywhere = new Stack(new App(), 'Anywhere')
  const key = new Key(anywhere, 'Key')
  expect(() => new TransactionalOutbox(anywhere, 'Outbox', { encryptionKey: key })).toThrow(
    "Set `env: { region: '…' }` on the stack.",
  )
})

it('a key of another Region is refused', () => {
  const here = new Stack(new App(), 'Here', { env: { account: '111122223333', region: 'eu-west-1' } })
  const key = Key.fromKeyArn(here, 'Key', 'arn:aws:kms:us-east-1:111122223333:key/8f0e3a4e-0000')
  expect(() => new TransactionalOutbox(here, 'Outbox', { encryptionKey: key })).toThrow(
    'Expected `encryptionKey` to be in eu-west-1, the Region of its stack, got one in us-east-1.',
  )
})

it('EventBridge may describe the key of the bus without an encryption context', () => {
  const shop = new Stack(new App(), 'Shop', { env: { region: 'eu-west-1' } })
  new TransactionalOutbox(shop, 'Outbox', { encryptionKey: new Key(shop, 'Key') })
  const statement = Match.objectEquals({
    Effect: 'Allow',
    Principal: { Service: 'events.amazonaws.com' },
    Action: 'kms:DescribeKey',
    Resource: '*',
  })
  Template.fromStack(shop).hasResourceProperties('AWS::KMS::Key', {
    KeyPolicy: { Statement: Match.arrayWith([statement]) },
  })
})
