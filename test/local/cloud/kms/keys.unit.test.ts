import { describe, expect, it } from 'vitest'
import { AwsError } from '../../../../local/cloud/core/errors.js'
import { createEventsService } from '../../../../local/cloud/events/events-service.js'
import type { AuthorisationCheck } from '../../../../local/cloud/iam/authoriser.js'
import { KeyRegistry } from '../../../../local/cloud/kms/key-registry.js'
import { logGroupProvider, withKeyRegistration } from '../../../../local/cloud/kms/providers.js'
import { callAction } from '../events/fixture/call-action.js'
import { recordingEnvironment } from '../events/fixture/recording-environment.js'

const PLACE = { region: 'eu-west-1', accountId: '123456789012' }
const KEY = 'arn:aws:kms:eu-west-1:123456789012:key/k'
const QUEUE = 'arn:aws:sqs:eu-west-1:123456789012:q'
const TABLE = 'arn:aws:dynamodb:eu-west-1:123456789012:table/t'
const OF_TABLE = { 'aws:dynamodb:tableName': 't', 'aws:dynamodb:subscriberId': '123456789012' }

describe('the key of a resource', () => {
  const ofAlias = new KeyRegistry(PLACE)
  ofAlias.addAlias('alias/orders', 'k')

  it.each([
    ['an ARN', KEY, KEY],
    ['an id', 'k', KEY],
    ['an alias', 'alias/orders', KEY],
    ['the ARN of an alias', 'arn:aws:kms:eu-west-1:123456789012:alias/orders', KEY],
    ["AWS's own", 'alias/aws/sqs', undefined],
  ])('is named by %s', (_, named, expected) => {
    expect(ofAlias.arnOf(named)).toBe(expected)
  })

  it.each([
    ['a queue', QUEUE, { 'aws:sqs:arn': QUEUE }],
    ['a table', TABLE, OF_TABLE],
    ['its index', `${TABLE}/index/i`, OF_TABLE],
    ['its stream', `${TABLE}/stream/2026-11-30T00:00:00.000`, OF_TABLE],
    ['the objects of a bucket', 'arn:aws:s3:::b/a/b.gz', { 'aws:s3:arn': 'arn:aws:s3:::b/a/b.gz' }],
    ['those of one with a bucket key', 'arn:aws:s3:::with/a/b.gz', { 'aws:s3:arn': 'arn:aws:s3:::with' }],
  ])('is used with the encryption context of %s', (_, arn, context) => {
    const keys = new KeyRegistry(PLACE)
    for (const owner of [QUEUE, TABLE, 'arn:aws:s3:::b']) keys.encrypt(owner, { key: 'k' })
    keys.encrypt('arn:aws:s3:::with', { key: 'k', bucketKey: true })
    expect(keys.useFor(arn)).toEqual({ keyArn: KEY, context })
    expect(keys.useFor('arn:aws:s3:::bb/a')).toBeUndefined()
  })

  it('can get its alias after what it encrypts', () => {
    const keys = new KeyRegistry(PLACE)
    keys.encrypt(QUEUE, { key: 'alias/late' })
    expect(keys.useFor(QUEUE)).toBeUndefined()
    keys.addAlias('alias/late', 'k')
    expect(keys.useFor(QUEUE)?.keyArn).toBe(KEY)
  })

  it.each([
    ['AWS::SQS::Queue', QUEUE, { KmsMasterKeyId: KEY }],
    ['AWS::DynamoDB::Table', TABLE, { SSESpecification: { KMSMasterKeyId: 'k' } }],
    [
      'AWS::DynamoDB::GlobalTable',
      TABLE,
      {
        Replicas: [
          { Region: 'us-east-1', SSESpecification: { KMSMasterKeyId: 'other' } },
          { Region: 'eu-west-1', SSESpecification: { KMSMasterKeyId: 'k' } },
        ],
      },
    ],
    [
      'AWS::S3::Bucket',
      'arn:aws:s3:::b',
      {
        BucketEncryption: {
          ServerSideEncryptionConfiguration: [
            { BucketKeyEnabled: true, ServerSideEncryptionByDefault: { KMSMasterKeyID: KEY } },
          ],
        },
      },
    ],
  ])('is read from the template: %s', async (type, arn, properties) => {
    const keys = new KeyRegistry(PLACE)
    const provider = { type, provision: async () => ({ ref: 'r', attributes: { Arn: arn } }) }
    const made = { logicalId: 'R', type, properties, generatedName: 'r' }
    await withKeyRegistration(provider, keys, 'eu-west-1').provision(made)
    expect(keys.useFor(arn)?.keyArn).toBe(KEY)
    if (type === 'AWS::S3::Bucket')
      expect(keys.useFor(`${arn}/a`)?.context).toEqual({ 'aws:s3:arn': 'arn:aws:s3:::b' })
  })
})

it.each([
  ['an alias, also one that is made later', 'alias/orders', ['GenerateDataKey', 'Decrypt']],
  ["AWS's own", 'alias/aws/events', []],
])("EventBridge asks for a bus's key by %s", async (_, KmsKeyIdentifier, asked) => {
  const keys = new KeyRegistry(PLACE)
  const checks: AuthorisationCheck[] = []
  const events = createEventsService({
    ...recordingEnvironment(),
    keyArnOf: (key) => keys.arnOf(key),
    authorise: async (check) => void checks.push(check),
  })
  const { EventBusArn: bus } = await callAction(events.service, 'CreateEventBus', {
    Name: 'orders',
    KmsKeyIdentifier,
  })
  keys.addAlias('alias/orders', 'k')
  await callAction(events.service, 'PutEvents', {
    Entries: [{ EventBusName: 'orders', Source: 'shop', DetailType: 'Placed', Detail: '{}' }],
  })
  await events.stop()
  expect(checks.map(({ action, resource, context }) => ({ action, resource, context }))).toEqual(
    asked.map((operation) => ({
      action: `kms:${operation}`,
      resource: KEY,
      context: {
        'kms:EncryptionContext:aws:events:event-bus:arn': bus,
        'kms:EncryptionContextKeys': ['aws:events:event-bus:arn'],
      },
    })),
  )
})

describe('a log group', () => {
  const group = (properties: object, refuse = false) =>
    logGroupProvider(
      {
        ...PLACE,
        authorise: async () => {
          if (refuse) throw new AwsError('AccessDeniedException', 'no')
        },
      },
      new KeyRegistry(PLACE),
    ).provision({
      logicalId: 'Logs',
      type: 'AWS::Logs::LogGroup',
      properties: { LogGroupName: '/shop', ...properties },
      generatedName: 'x',
    })

  it('is its name', async () => {
    expect(await group({}, true)).toEqual({
      ref: '/shop',
      attributes: { Arn: 'arn:aws:logs:eu-west-1:123456789012:log-group:/shop:*' },
    })
    expect(await group({ KmsKeyId: KEY })).toMatchObject({ ref: '/shop' })
  })

  it('whose key CloudWatch Logs may not use is not made', async () => {
    await expect(group({ KmsKeyId: KEY }, true)).rejects.toThrow(
      `The log group Logs cannot be created: the policy of its key ${KEY} does not let CloudWatch Logs use it.`,
    )
  })
})
