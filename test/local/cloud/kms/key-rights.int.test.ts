import { DynamoDBClient, GetItemCommand, PutItemCommand, QueryCommand } from '@aws-sdk/client-dynamodb'
import {
  DescribeStreamCommand,
  DynamoDBStreamsClient,
  GetRecordsCommand,
  GetShardIteratorCommand,
} from '@aws-sdk/client-dynamodb-streams'
import { EventBridgeClient, PutEventsCommand } from '@aws-sdk/client-eventbridge'
import { GetObjectCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3'
import {
  ReceiveMessageCommand,
  SendMessageCommand,
  SQSClient,
  StartMessageMoveTaskCommand,
} from '@aws-sdk/client-sqs'
import { afterAll, beforeAll, expect, it } from 'vitest'
import type { ClientConfig } from '../../../../local/cloud/index.js'
import { queues } from '../events/fixture/target-resources.js'
import { functionOf } from '../iam/function-with-role.js'
import { outcome, type RoleCloud, type Statement, startRoleCloud } from '../iam/role-clouds.js'

const ACCOUNT = '000000000000'
const OF_ELSEWHERE = `arn:aws:kms:us-east-1:${ACCOUNT}:key/of-elsewhere`
const PER_KEY = 'kms:EncryptionContext:aws'
const arnOf = (logicalId: string): unknown => ({ 'Fn::GetAtt': [logicalId, 'Arn'] })
const queueArn = (name: string): string => `arn:aws:sqs:us-east-1:${ACCOUNT}:${name}`

/** The account's roles may use the key by their own policies, in one encryption context. */
const within = (Action: string, Condition: unknown): Statement => ({
  Effect: 'Allow',
  Principal: { AWS: `arn:aws:iam::${ACCOUNT}:root` },
  Action,
  Resource: '*',
  Condition,
})

const queue = (QueueName: string, KmsMasterKeyId: unknown, more: object = {}): unknown => ({
  Type: 'AWS::SQS::Queue',
  Properties: { QueueName, KmsMasterKeyId, ...more },
})

const bucket = (BucketName: string, BucketKeyEnabled: boolean): unknown => ({
  Type: 'AWS::S3::Bucket',
  Properties: {
    BucketName,
    BucketEncryption: {
      ServerSideEncryptionConfiguration: [
        {
          BucketKeyEnabled,
          ServerSideEncryptionByDefault: { SSEAlgorithm: 'aws:kms', KMSMasterKeyID: arnOf('Key') },
        },
      ],
    },
  },
})

/** A function that always fails, and tells a queue in its role's name. */
const failing = (role: string, told: string): Readonly<Record<string, unknown>> => ({
  [`${told}Function`]: Object.assign({}, functionOf(arnOf(`${role}Role`)), {
    Properties: { ...Object(functionOf(arnOf(`${role}Role`))).Properties, Handler: 'index.absent' },
  }),
  [`${told}Mapping`]: {
    Type: 'AWS::Lambda::EventSourceMapping',
    Properties: {
      FunctionName: { Ref: `${told}Function` },
      EventSourceArn: { 'Fn::GetAtt': ['Table', 'StreamArn'] },
      StartingPosition: 'TRIM_HORIZON',
      MaximumRetryAttempts: 0,
      DestinationConfig: { OnFailure: { Destination: arnOf(told) } },
    },
  },
})

const may = (...Action: readonly string[]): Statement => ({ Effect: 'Allow', Action, Resource: '*' })
const ALL_SERVICES = may('dynamodb:*', 'events:*', 's3:*', 'sqs:*')

let shop: RoleCloud

beforeAll(async () => {
  shop = await startRoleCloud(
    {
      Key: {
        Type: 'AWS::KMS::Key',
        Properties: {
          KeyPolicy: {
            Statement: [
              within('kms:*', {
                ArnEquals: { [`${PER_KEY}:sqs:arn`]: ['orders', 'dead', 'told', 'untold'].map(queueArn) },
                'ForAllValues:StringEquals': { 'kms:EncryptionContextKeys': 'aws:sqs:arn' },
                StringEquals: {
                  'kms:CallerAccount': ACCOUNT,
                  'kms:ViaService': 'sqs.us-east-1.amazonaws.com',
                },
              }),
              within('kms:*', {
                ArnEquals: { [`${PER_KEY}:sqs:arn`]: queueArn('unserved') },
                StringEquals: { 'kms:ViaService': 's3.us-east-1.amazonaws.com' },
              }),
              within('kms:*', {
                StringEquals: {
                  [`${PER_KEY}:dynamodb:tableName`]: 'orders',
                  [`${PER_KEY}:dynamodb:subscriberId`]: ACCOUNT,
                },
              }),
              within('kms:*', {
                StringLike: { [`${PER_KEY}:s3:arn`]: ['arn:aws:s3:::objects/*', 'arn:aws:s3:::whole'] },
              }),
              within('kms:DescribeKey', {}),
            ],
          },
        },
      },
      Dead: queue('dead', arnOf('Key')),
      Orders: queue('orders', arnOf('Key'), {
        RedrivePolicy: { deadLetterTargetArn: arnOf('Dead'), maxReceiveCount: 9 },
      }),
      Unnamed: queue('unnamed', arnOf('Key')),
      Unserved: queue('unserved', arnOf('Key')),
      Table: {
        Type: 'AWS::DynamoDB::Table',
        Properties: {
          TableName: 'orders',
          AttributeDefinitions: [{ AttributeName: 'pk', AttributeType: 'S' }],
          KeySchema: [{ AttributeName: 'pk', KeyType: 'HASH' }],
          BillingMode: 'PAY_PER_REQUEST',
          StreamSpecification: { StreamViewType: 'NEW_IMAGE' },
          SSESpecification: { SSEEnabled: true, SSEType: 'KMS', KMSMasterKeyId: arnOf('Key') },
        },
      },
      Objects: bucket('objects', false),
      Whole: bucket('whole', true),
      Told: queue('told', arnOf('Key')),
      Untold: queue('untold', arnOf('Key')),
      ...failing('Everything', 'Told'),
      ...failing('NoDataKey', 'Untold'),
      Plain: { Type: 'AWS::KMS::Key', Properties: {} },
      WithoutPolicy: queue('without-policy', arnOf('Plain')),
      Foreign: queue('foreign', OF_ELSEWHERE),
      Late: queue('late', 'alias/late'),
      LateAlias: {
        Type: 'AWS::KMS::Alias',
        Properties: { AliasName: 'alias/late', TargetKeyId: arnOf('Plain') },
        DependsOn: 'Late',
      },
      // CloudWatch Logs and EventBridge may use a key of elsewhere.
      Logs: { Type: 'AWS::Logs::LogGroup', Properties: { KmsKeyId: OF_ELSEWHERE } },
      Bus: { Type: 'AWS::Events::EventBus', Properties: { Name: 'bus', KmsKeyIdentifier: OF_ELSEWHERE } },
      Rule: {
        Type: 'AWS::Events::Rule',
        Properties: {
          EventBusName: { Ref: 'Bus' },
          EventPattern: { source: ['shop'] },
          Targets: [{ Id: 'target', Arn: arnOf('Routed') }],
        },
      },
      ...queues('Routed'),
    },
    {
      Everything: [ALL_SERVICES, may('kms:*')],
      NoDecrypt: [
        ALL_SERVICES,
        may('kms:DescribeKey', 'kms:Encrypt', 'kms:GenerateDataKey*', 'kms:ReEncrypt*'),
      ],
      NoDataKey: [ALL_SERVICES, may('kms:Decrypt', 'kms:DescribeKey', 'kms:Encrypt', 'kms:ReEncrypt*')],
      Reader: [ALL_SERVICES, may('kms:Decrypt')],
    },
  )
})

afterAll(() => shop?.stop())

const url = (logicalId: string): string => shop.cloud.physicalId(logicalId)
const send =
  (logicalId: string) =>
  (config: ClientConfig): Promise<unknown> =>
    new SQSClient(config).send(new SendMessageCommand({ QueueUrl: url(logicalId), MessageBody: 'x' }))
const put =
  (Bucket: string) =>
  (config: ClientConfig): Promise<unknown> =>
    new S3Client(config).send(new PutObjectCommand({ Bucket, Key: 'a/b', Body: 'x' }))

const CALLS: Readonly<Record<string, (config: ClientConfig) => Promise<unknown>>> = {
  SendMessage: send('Orders'),
  ReceiveMessage: (config) =>
    new SQSClient(config).send(new ReceiveMessageCommand({ QueueUrl: url('Orders'), WaitTimeSeconds: 0 })),
  StartMessageMoveTask: (config) =>
    new SQSClient(config).send(
      new StartMessageMoveTaskCommand({ SourceArn: queueArn('dead'), DestinationArn: queueArn('orders') }),
    ),
  PutItem: (config) =>
    new DynamoDBClient(config).send(
      new PutItemCommand({ TableName: 'orders', Item: { pk: { S: 'a' }, by: { S: 'caller' } } }),
    ),
  GetItem: (config) =>
    new DynamoDBClient(config).send(new GetItemCommand({ TableName: 'orders', Key: { pk: { S: 'a' } } })),
  Query: (config) =>
    new DynamoDBClient(config).send(
      new QueryCommand({
        TableName: 'orders',
        KeyConditionExpression: 'pk = :a',
        ExpressionAttributeValues: { ':a': { S: 'a' } },
      }),
    ),
  GetRecords: async (config) => {
    const streams = new DynamoDBStreamsClient(config)
    const StreamArn = shop.cloud.attribute('Table', 'StreamArn')
    const { StreamDescription } = await streams.send(new DescribeStreamCommand({ StreamArn }))
    const ShardId = StreamDescription?.Shards?.[0]?.ShardId
    const { ShardIterator } = await streams.send(
      new GetShardIteratorCommand({ StreamArn, ShardId, ShardIteratorType: 'TRIM_HORIZON' }),
    )
    return streams.send(new GetRecordsCommand({ ShardIterator }))
  },
  PutObject: put('objects'),
  'PutObject with a bucket key': put('whole'),
  GetObject: (config) => new S3Client(config).send(new GetObjectCommand({ Bucket: 'objects', Key: 'a/b' })),
  'SendMessage in an encryption context that the key does not know': send('Unnamed'),
  'SendMessage under a key for another service': send('Unserved'),
  'SendMessage under a key without a policy': send('WithoutPolicy'),
  'SendMessage under a key of elsewhere': send('Foreign'),
  'SendMessage under an alias that is younger than the queue': send('Late'),
}

it.each([
  ['SendMessage', 'Everything', 'allowed'],
  ['SendMessage', 'NoDataKey', 'KmsAccessDenied'],
  ['SendMessage', 'NoDecrypt', 'KmsAccessDenied'],
  ['ReceiveMessage', 'Reader', 'allowed'],
  ['ReceiveMessage', 'NoDecrypt', 'KmsAccessDenied'],
  ['StartMessageMoveTask', 'NoDecrypt', 'KmsAccessDenied'],
  ['StartMessageMoveTask', 'NoDataKey', 'KmsAccessDenied'],
  ['StartMessageMoveTask', 'Everything', 'allowed'],
  ['PutItem', 'Reader', 'AccessDeniedException'],
  ['PutItem', 'NoDataKey', 'AccessDeniedException'],
  ['PutItem', 'Everything', 'allowed'],
  ['GetItem', 'Reader', 'allowed'],
  ['GetItem', 'NoDecrypt', 'AccessDeniedException'],
  ['Query', 'Reader', 'allowed'],
  ['GetRecords', 'Reader', 'allowed'],
  ['GetRecords', 'NoDecrypt', 'AccessDeniedException'],
  ['PutObject', 'NoDataKey', 'AccessDenied'],
  ['PutObject', 'NoDecrypt', 'allowed'],
  ['PutObject with a bucket key', 'NoDecrypt', 'allowed'],
  ['GetObject', 'Reader', 'allowed'],
  ['GetObject', 'NoDecrypt', 'AccessDenied'],
  ['SendMessage in an encryption context that the key does not know', 'Everything', 'KmsAccessDenied'],
  ['SendMessage under a key for another service', 'Everything', 'KmsAccessDenied'],
  ['SendMessage under a key without a policy', 'Everything', 'allowed'],
  ['SendMessage under a key without a policy', 'NoDecrypt', 'KmsAccessDenied'],
  ['SendMessage under a key of elsewhere', 'Everything', 'allowed'],
  ['SendMessage under a key of elsewhere', 'NoDecrypt', 'KmsAccessDenied'],
  ['SendMessage under an alias that is younger than the queue', 'Everything', 'allowed'],
  ['SendMessage under an alias that is younger than the queue', 'NoDecrypt', 'KmsAccessDenied'],
])('%s with the rights of %s: %s', async (call, role, expected) => {
  const config = await shop.cloud.clientConfigAs(role)
  expect(await outcome(async () => CALLS[call]?.(config))).toBe(expected)
})

const bodies = async (logicalId: string): Promise<number> => {
  const { Messages = [] } = await new SQSClient(shop.cloud.clientConfig).send(
    new ReceiveMessageCommand({ QueueUrl: url(logicalId) }),
  )
  return Messages.length
}

it('a mapping tells its on-failure queue with the rights of its role on the key of the queue', async () => {
  await CALLS['PutItem']?.(shop.cloud.clientConfig)
  await shop.cloud.clock.advance('1m')
  expect(await bodies('Told')).toBeGreaterThan(0)
  expect(await bodies('Untold')).toBe(0)
  expect(shop.cloud.warnings().join()).toMatch(
    /sending the failure record to \S+untold failed: KmsAccessDenied/,
  )
})

it('EventBridge may use the key of a bus that was made elsewhere', async () => {
  await new EventBridgeClient(shop.cloud.clientConfig).send(
    new PutEventsCommand({
      Entries: [{ EventBusName: 'bus', Source: 'shop', DetailType: 'Sold', Detail: '{}' }],
    }),
  )
  await shop.cloud.clock.quiet()
  expect(await bodies('Routed')).toBe(1)
})
