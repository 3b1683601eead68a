import { App, RemovalPolicies, Stack } from 'aws-cdk-lib'
import { AttributeType, StreamViewType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { OUTBOX_INDEX, TransactionalOutbox, type TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { messageOf, resource, setUpOutboxStack } from '../../support/cdk/outbox-stack.js'
import { outboxErrors } from '../synth-errors.js'

const defaultTemplate = setUpOutboxStack().template()
const HERE = { account: '111122223333', region: 'eu-west-1' }
const OTHER_ACCOUNT = { ...HERE, account: '444455556666' }
const ALL = { newImages: true, ownerIndex: true, timeToLive: true }
const OTHER_REGION = { ...HERE, region: 'us-east-1' }
const ORDERS = 'arn:aws:dynamodb:us-east-1:111122223333:table/orders'

describe('the table that the outbox creates', () => {
  it.each([
    ['is billed on demand', { BillingMode: 'PAY_PER_REQUEST' }],
    ['streams new images', { StreamSpecification: { StreamViewType: 'NEW_IMAGE' } }],
    ['expires rows', { TimeToLiveSpecification: { AttributeName: 'obExpiresAt', Enabled: true } }],
    [
      'has the keys `pk` and `sk`',
      {
        KeySchema: [
          { AttributeName: 'pk', KeyType: 'HASH' },
          { AttributeName: 'sk', KeyType: 'RANGE' },
        ],
      },
    ],
    [
      'has the keys-only index `outbox-by-owner`',
      {
        GlobalSecondaryIndexes: [
          {
            IndexName: 'outbox-by-owner',
            KeySchema: [
              { AttributeName: 'obShard', KeyType: 'HASH' },
              { AttributeName: 'obDue', KeyType: 'RANGE' },
            ],
            Projection: { ProjectionType: 'KEYS_ONLY' },
          },
        ],
      },
    ],
  ])('%s', (_, properties) => {
    defaultTemplate.hasResourceProperties('AWS::DynamoDB::GlobalTable', properties)
  })

  it('can be restored to any point in time', () => {
    const { Replicas } = resource(defaultTemplate, 'AWS::DynamoDB::GlobalTable', 'OutboxTable').Properties
    expect(Replicas).toMatchObject([
      { PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true } },
    ])
  })

  it('uses custom key and TTL names, and can have no sort key', () => {
    const template = setUpOutboxStack({ keys: { partitionKey: 'id' }, ttlAttribute: 'ttl' }).template()
    template.hasResourceProperties('AWS::DynamoDB::GlobalTable', {
      KeySchema: [{ AttributeName: 'id', KeyType: 'HASH' }],
      TimeToLiveSpecification: { AttributeName: 'ttl', Enabled: true },
    })
  })
})

describe('a resource that stores data', () => {
  it.each([
    ['AWS::DynamoDB::GlobalTable', 'OutboxTable'],
    ['AWS::SQS::Queue', 'OutboxDeadLetterQueue'],
  ])('%s %s is kept when the stack is deleted or the resource replaced', (type, id) => {
    expect(resource(defaultTemplate, type, id)).toMatchObject({
      DeletionPolicy: 'Retain',
      UpdateReplacePolicy: 'Retain',
    })
  })

  it('is deleted with the stack if the app sets a removal policy', () => {
    const { outbox, template } = setUpOutboxStack()
    RemovalPolicies.of(outbox).destroy()
    expect(resource(template(), 'AWS::DynamoDB::GlobalTable', 'OutboxTable')).toMatchObject({
      DeletionPolicy: 'Delete',
    })
  })
})

type Place = typeof HERE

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

describe('validating the table', () => {
  it.each<[string, TransactionalOutboxProps, string]>([
    [
      'an empty key name',
      { keys: { partitionKey: '' } },
      'Expected `keys.partitionKey` to have 1 to 255 characters, got `` (string)',
    ],
    [
      'two keys with the same name',
      { keys: { partitionKey: 'id', sortKey: 'id' } },
      'Expected `keys.sortKey` to differ from `keys.partitionKey`, got `id` (string)',
    ],
    [
      "a key that is one of the outbox's attributes",
      { keys: { partitionKey: 'obShard' } },
      "Expected `keys.partitionKey` to differ from the outbox's own attributes, got `obShard` (string)",
    ],
    [
      'a key as the TTL attribute',
      { ttlAttribute: 'pk' },
      'Expected `ttlAttribute` to differ from `keys.partitionKey`, got `pk` (string)',
    ],
  ])('rejects %s', (_, props, error) => {
    expect(outboxErrors(props)).toEqual([error])
  })

  it.each<[string, (stack: Stack) => TransactionalOutboxProps, string]>([
    [
      'an imported table in another account',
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
  ])('rejects %s', (_, props, error) => {
    const [first] = outboxErrors(props, { env: HERE, crossRegionReferences: true })
    expect(first).toContain(`Expected ${error}`)
  })

  it.each([
    [
      'an imported table in another Region',
      `${ORDERS}/stream/2026-01-01T00:00:00.000`,
      'Expected `table` to be in eu-west-1, the Region of the outbox, got one in us-east-1.',
    ],
    [
      'the stream of another table',
      'arn:aws:dynamodb:us-east-1:111122223333:table/carts/stream/2026-01-01T00:00:00.000',
      'Expected `tableStreamArn` to belong to the table `orders`, got `carts`',
    ],
  ])('rejects %s', (_, tableStreamArn, error) => {
    const run = () =>
      setUpOutboxStack(
        (stack) => ({
          table: TableV2.fromTableAttributes(stack, 'Orders', { tableArn: ORDERS, tableStreamArn }),
          tableHas: { newImages: true, ownerIndex: true, timeToLive: true },
        }),
        { env: { region: 'eu-west-1' } },
      )
    expect(messageOf(run)).toContain(error)
  })

  it('rejects two outboxes on one table, because both would publish every event', () => {
    const { stack, outbox, template } = setUpOutboxStack()
    const { table } = outbox
    new TransactionalOutbox(stack, 'Second', { table })
    expect(messageOf(template)).toContain(
      "[Shop/Second] The outbox at 'Shop/Outbox' uses the same table, so every event would be published twice. Keep one, and call its grantWrite for all writers.",
    )
  })

  it('rejects outboxes in two stacks that import the same table', () => {
    const app = new App()
    const outboxes = ['One', 'Other'].map((name) => {
      const stack = new Stack(app, name)
      const table = TableV2.fromTableAttributes(stack, 'Table', {
        tableArn: 'arn:aws:dynamodb:eu-west-1:111122223333:table/orders',
        tableStreamArn: 'arn:aws:dynamodb:eu-west-1:111122223333:table/orders/stream/2026-01-01T00:00:00.000',
      })
      return new TransactionalOutbox(stack, 'Outbox', {
        table,
        tableHas: { newImages: true, ownerIndex: true, timeToLive: true },
      })
    })
    expect(messageOf(() => app.synth())).toContain(`'${outboxes[0]?.node.path}' uses the same table`)
  })
})
