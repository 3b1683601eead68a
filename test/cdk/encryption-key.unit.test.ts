import { App, Stack } from 'aws-cdk-lib'
import { Match, Template } from 'aws-cdk-lib/assertions'
import { TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { Alias, type IKey, Key } from 'aws-cdk-lib/aws-kms'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { audit, shipping } from '../support/cdk/defined-consumer.js'
import { messageOf, setUpOutboxStack } from '../support/cdk/outbox-stack.js'
import { consumerErrors, expectOutboxWarning, outboxErrors } from './synth-errors.js'

const KEY = { 'Fn::GetAtt': [Match.stringLikeRegexp('^Key'), 'Arn'] }
const HERE = { account: '111122223333', region: 'eu-west-1' }
const ALL = { newImages: true, ownerIndex: true, timeToLive: true }
const OTHER_REGION = { ...HERE, region: 'us-east-1' }

const stack = new Stack(new App(), 'Shop', { env: HERE })
const encryptionKey = new Key(stack, 'Key')
const outbox = new TransactionalOutbox(stack, 'Outbox', {
  encryptionKey,
  archive: true,
  eventArchive: {},
  monitoring: {},
})
const handler = handlerFunction(stack)
const consumer = outbox.addConsumer(shipping, { handler })
const template = Template.fromStack(stack)

describe('`encryptionKey`', () => {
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
  ])('encrypts every %s, except queues for heartbeats and undeliverable events', (type, properties) => {
    const all = Object.keys(template.findResources(type)).filter(
      (id) => !/EventBusDeadLetterQueue|UndeliveredQueue|HeartbeatQueue/.test(id),
    )
    expect(all.length).toBeGreaterThan(0)
    const encrypted = Object.keys(template.findResources(type, { Properties: Match.objectLike(properties) }))
    expect(encrypted).toEqual(all)
  })
})

it("an encrypted bus has a dead-letter queue that uses SQS's key and allows sends from that bus", () => {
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

it("a consumer uses the outbox's key only in the same stack", () => {
  expect(consumer.queue.encryptionMasterKey).toBe(encryptionKey)
  const app = new App()
  const shop = new Stack(app, 'Shop', { env: { region: 'eu-west-1' } })
  const producer = new TransactionalOutbox(shop, 'Outbox', {
    encryptionKey: new Key(shop, 'Key'),
    monitoring: {},
  })
  const other = new Stack(app, 'Other', { env: { region: 'eu-west-1' } })
  const fn = (id: string) => handlerFunction(other, id)
  const plain = producer.addConsumer(audit, { scope: other, handler: fn('PlainHandler') })
  const own = new Key(other, 'Key')
  const keyed = producer.addConsumer(shipping, {
    scope: other,
    handler: fn('KeyedHandler'),
    encryptionKey: own,
  })
  expect(plain.queue.encryptionMasterKey).toBeUndefined()
  expect(keyed.queue.encryptionMasterKey).toBe(own)
  expect(JSON.stringify(Template.fromStack(other).toJSON())).not.toContain('Fn::ImportValue')
})

it('rejects a key in a stack without a Region, because the CDK cannot create the table there', () => {
  const anywhere = new Stack(new App(), 'Anywhere')
  const key = new Key(anywhere, 'Key')
  expect(() => new TransactionalOutbox(anywhere, 'Outbox', { encryptionKey: key })).toThrow(
    "Set `env: { region: '…' }` on the stack.",
  )
})

it('rejects a key from another Region', () => {
  const here = new Stack(new App(), 'Here', { env: { account: '111122223333', region: 'eu-west-1' } })
  const key = Key.fromKeyArn(here, 'Key', 'arn:aws:kms:us-east-1:111122223333:key/8f0e3a4e-0000')
  expect(() => new TransactionalOutbox(here, 'Outbox', { encryptionKey: key })).toThrow(
    'Expected `encryptionKey` to be in eu-west-1, the Region of its stack, got one in us-east-1.',
  )
})

it('EventBridge may describe the key of the bus without an encryption context', () => {
  const shop = new Stack(new App(), 'Shop', { env: { region: 'eu-west-1' } })
  new TransactionalOutbox(shop, 'Outbox', { encryptionKey: new Key(shop, 'Key'), monitoring: {} })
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

it.each<[string, (stack: Stack) => IKey]>([
  ['an alias', (stack) => Alias.fromAliasName(stack, 'Key', 'alias/orders')],
  [
    'the ARN of an alias',
    (stack) => Key.fromKeyArn(stack, 'Key', 'arn:aws:kms:eu-west-1:111122223333:alias/orders'),
  ],
])('rejects %s, because permissions cannot be granted on it', (_, key) => {
  const run = () =>
    setUpOutboxStack((stack) => ({ encryptionKey: key(stack) }), { env: { region: 'eu-west-1' } })
  expect(messageOf(run)).toContain('- Expected `encryptionKey` to be a key, got an alias')
})

it('warns that an imported key must allow EventBridge and CloudWatch Logs', () => {
  const { stack } = setUpOutboxStack(
    (stack) => ({
      encryptionKey: Key.fromKeyArn(
        stack,
        'Key',
        'arn:aws:kms:eu-west-1:111122223333:key/8f0e3a4e-0000-4000-8000-000000000000',
      ),
    }),
    { env: HERE },
  )
  expectOutboxWarning(stack, 'importedKey', /must let EventBridge and CloudWatch Logs use it/)
})

type Place = typeof HERE

const arn = (service: string, { account, region }: Place, name: string): string =>
  `arn:aws:${service}:${region}:${account}:${name}`

const importedTable = (stack: Stack, place: Place) => {
  const tableArn = arn('dynamodb', place, 'table/orders')
  const tableStreamArn = `${tableArn}/stream/2026-01-01T00:00:00.000`
  return TableV2.fromTableAttributes(stack, 'Orders', { tableArn, tableStreamArn })
}

it('rejects a key from another Region, also with an existing table', () => {
  const [first] = outboxErrors(
    (stack) => ({
      table: importedTable(stack, HERE),
      tableHas: ALL,
      encryptionKey: Key.fromKeyArn(stack, 'Key', arn('kms', OTHER_REGION, 'key/8f0e3a4e-0000')),
    }),
    { env: HERE, crossRegionReferences: true },
  )
  expect(first).toContain(
    'Expected `encryptionKey` to be in eu-west-1, the Region of its stack, got one in us-east-1.',
  )
})

it("rejects a consumer's key from another Region", () => {
  const [first] = consumerErrors(
    (stack) => ({
      encryptionKey: Key.fromKeyArn(stack, 'Key', arn('kms', OTHER_REGION, 'key/8f0e3a4e-0000')),
    }),
    { env: HERE },
  )
  expect(first).toContain(
    'Expected `encryptionKey` to be in eu-west-1, the Region of its stack, got one in us-east-1.',
  )
})
