import { App, Stack } from 'aws-cdk-lib'
import { AttributeType, StreamViewType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { Key } from 'aws-cdk-lib/aws-kms'
import { Bucket } from 'aws-cdk-lib/aws-s3'
import { OUTBOX_INDEX, TransactionalOutbox, type TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { type FewProps, handlerFunction, setUpConsumerStack } from '../support/cdk/consumer-stack.js'
import { messageOf, setUpOutboxStack } from '../support/cdk/outbox-stack.js'

const HERE = { account: '111122223333', region: 'eu-west-1' }
const OTHER_ACCOUNT = { ...HERE, account: '444455556666' }
const OTHER_REGION = { ...HERE, region: 'us-east-1' }
type Place = typeof HERE

const ALL = { newImages: true, ownerIndex: true, timeToLive: true }
const arn = (service: string, { account, region }: Place, name: string): string =>
  `arn:aws:${service}:${region}:${account}:${name}`

const importedTable = (stack: Stack, place: Place) => {
  const tableArn = arn('dynamodb', place, 'table/orders')
  const tableStreamArn = `${tableArn}/stream/2026-01-01T00:00:00.000`
  return TableV2.fromTableAttributes(stack, 'Orders', { tableArn, tableStreamArn })
}

const tableOfTheApp = (stack: Stack, env: Place): TableV2 =>
  new TableV2(new Stack(stack.node.root, 'There', { env, crossRegionReferences: true }), 'Orders', {
    tableName: 'orders',
    partitionKey: { name: 'pk', type: AttributeType.STRING },
    sortKey: { name: 'sk', type: AttributeType.STRING },
    timeToLiveAttribute: 'expiresAt',
    dynamoStream: StreamViewType.NEW_IMAGE,
    globalSecondaryIndexes: [OUTBOX_INDEX],
  })

/** What synth would take, and what would deliver nothing, or fail while it is deployed. */
const OF_THE_OUTBOX: readonly (readonly [
  string,
  (stack: Stack) => TransactionalOutboxProps,
  fault: string,
])[] = [
  [
    'an imported table of another account',
    (stack) => ({ table: importedTable(stack, OTHER_ACCOUNT), tableHas: ALL }),
    '`table` to be in 111122223333, the account of the outbox, got one in 444455556666. Create the outbox',
  ],
  [
    'a table of a stack in another account',
    (stack) => ({ table: tableOfTheApp(stack, OTHER_ACCOUNT) }),
    '`table` to be in 111122223333, the account of the outbox, got one in 444455556666.',
  ],
  [
    'a table of a stack in another Region',
    (stack) => ({ table: tableOfTheApp(stack, OTHER_REGION) }),
    '`table` to be in eu-west-1, the Region of the outbox, got one in us-east-1.',
  ],
  [
    'a key of another Region, with a table of yours',
    (stack) => ({
      table: importedTable(stack, HERE),
      tableHas: ALL,
      encryptionKey: Key.fromKeyArn(stack, 'Key', arn('kms', OTHER_REGION, 'key/8f0e3a4e-0000')),
    }),
    '`encryptionKey` to be in eu-west-1, the Region of its stack, got one in us-east-1.',
  ],
  [
    'a bucket of another Region as the archive',
    (stack) => ({
      archive: Bucket.fromBucketAttributes(stack, 'Archive', { bucketName: 'archive', region: 'us-east-1' }),
    }),
    '`archive` to be in eu-west-1, the Region of the outbox, got one in us-east-1. ',
  ],
  [
    'an archive of EventBridge for a bus of another account',
    (stack) => ({
      eventArchive: {},
      eventBus: EventBus.fromEventBusArn(stack, 'Bus', arn('events', OTHER_ACCOUNT, 'event-bus/company')),
    }),
    '`eventBus` to be in 111122223333, the account of the outbox, got one in 444455556666. An archive must be in the same account as its bus',
  ],
]

it.each(OF_THE_OUTBOX)('%s is refused', (_, props, fault) => {
  const run = () => setUpOutboxStack(props, { env: HERE, crossRegionReferences: true })
  expect(messageOf(run)).toContain(
    `TransactionalOutbox at 'Shop/Outbox' cannot be built:\n- Expected ${fault}`,
  )
})

it('a bucket of another account takes the archive: only its Region must be that of the outbox', () => {
  const archive = (stack: Stack) =>
    Bucket.fromBucketAttributes(stack, 'Archive', { bucketName: 'archive', ...OTHER_ACCOUNT })
  expect(setUpOutboxStack((stack) => ({ archive: archive(stack) }), { env: HERE }).template).not.toThrow()
})

describe('of a consumer', () => {
  it.each<[string, (stack: Stack) => FewProps, string]>([
    [
      'an inbox in an imported table of another Region',
      (stack) => ({ inbox: { table: importedTable(stack, OTHER_REGION), tableHas: { timeToLive: true } } }),
      '`inbox.table` to be in eu-west-1, the Region of the consumer, got one in us-east-1.',
    ],
    [
      'an inbox in a table of a stack in another account',
      (stack) => ({ inbox: { table: tableOfTheApp(stack, OTHER_ACCOUNT) } }),
      '`inbox.table` to be in 111122223333, the account of the consumer, got one in 444455556666.',
    ],
    [
      'a key of another Region',
      (stack) => ({
        encryptionKey: Key.fromKeyArn(stack, 'Key', arn('kms', OTHER_REGION, 'key/8f0e3a4e-0000')),
      }),
      '`encryptionKey` to be in eu-west-1, the Region of its stack, got one in us-east-1.',
    ],
  ])('%s is refused', (_, props, fault) => {
    expect(messageOf(() => setUpConsumerStack(props, { env: HERE }))).toContain(
      `OutboxConsumer at 'Shop/Outbox/Shipping' cannot be built:\n- Expected ${fault}`,
    )
  })
})

it.each<[string, Place]>([
  ['account', OTHER_ACCOUNT],
  ['Region', OTHER_REGION],
])('a writer of another %s is refused: it would look for the table in its own', (place, env) => {
  const app = new App()
  const outbox = new TransactionalOutbox(new Stack(app, 'Shop', { env: HERE }), 'Outbox')
  const writer = handlerFunction(new Stack(app, 'There', { env }), 'Writer')
  const message = messageOf(() => outbox.grantWrite(writer))
  expect(message).toContain("the function at 'There/Writer'")
  expect(message).toContain(`the ${place} of the outbox at 'Shop/Outbox'`)
})
