import { Duration, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import {
  AttributeType,
  type ITable,
  MultiRegionConsistency,
  StreamViewType,
  Table,
  TableV2,
} from 'aws-cdk-lib/aws-dynamodb'
import { OUTBOX_INDEX } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { defineConsumer } from '../../../lib/consumer/setup/define-consumer.js'
import { ENVIRONMENT } from '../../../lib/environment.js'
import {
  type ConsumerStackProps,
  handlerFunction,
  setUpConsumerStack,
  TRANSACTIONAL,
  type UntypedProps,
} from '../../support/cdk/consumer-stack.js'
import { messageOf, resource, setUpOutboxStack, variables } from '../../support/cdk/outbox-stack.js'
import { orderPaid } from '../../support/events.js'
import { consumerErrors } from '../synth-errors.js'

const STRING = AttributeType.STRING
const HERE = { account: '111122223333', region: 'eu-west-1' }
const OTHER_REGION = { ...HERE, region: 'us-east-1' }
const OTHER_ACCOUNT = { ...HERE, account: '444455556666' }

it.each(['transaction', 'outside'] as const)(
  "`effects: '%s'` creates a retained on-demand table with TTL and point-in-time recovery",
  (effects) => {
    const { template, consumer } = setUpConsumerStack({ definition: { effects } })
    const { Properties, ...rest } = resource(template(), 'AWS::DynamoDB::GlobalTable', 'OutboxShippingInbox')
    expect(Properties).toMatchObject({
      KeySchema: [{ AttributeName: 'pk', KeyType: 'HASH' }],
      BillingMode: 'PAY_PER_REQUEST',
      TimeToLiveSpecification: { AttributeName: 'expiresAt', Enabled: true },
      Replicas: [{ PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true } }],
    })
    expect(Properties).not.toHaveProperty('StreamSpecification')
    expect(rest).toMatchObject({ DeletionPolicy: 'Retain', UpdateReplacePolicy: 'Retain' })
    expect(consumer.inboxTable).toBeInstanceOf(TableV2)
  },
)

it("a consumer with `effects: 'repeatable'` creates no table", () => {
  const { template, consumer } = setUpConsumerStack()
  template().resourceCountIs('AWS::DynamoDB::GlobalTable', 1)
  expect(consumer.inboxTable).toBeUndefined()
})

const pk = { name: 'pk', type: STRING }

const sk = { name: 'sk', type: STRING }

const inboxIn =
  (table: (stack: Stack) => Table | TableV2, more: UntypedProps = {}) =>
  (stack: Stack): ConsumerStackProps => ({ ...TRANSACTIONAL, inbox: { table: table(stack), ...more } })

describe('an inbox in a suitable table of this app', () => {
  it.each<[string, (stack: Stack) => Table | TableV2, UntypedProps]>([
    [
      'a TableV2',
      (stack) =>
        new TableV2(stack, 'Orders', { partitionKey: pk, sortKey: sk, timeToLiveAttribute: 'expiresAt' }),
      {},
    ],
    [
      'a Table with custom attribute names',
      (stack) =>
        new Table(stack, 'Orders', {
          partitionKey: { name: 'id', type: STRING },
          timeToLiveAttribute: 'until',
        }),
      { keys: { partitionKey: 'id' }, ttlAttribute: 'until' },
    ],
  ])('accepts %s', (_, table, more) => {
    const { template, consumer } = setUpConsumerStack(inboxIn(table, more))
    expect(template).not.toThrow()
    expect(consumer.inboxTable?.node.id).toBe('Orders')
  })
})

describe('an inbox in an unsuitable table of this app', () => {
  it.each<[string, (stack: Stack) => Table | TableV2, UntypedProps, string]>([
    [
      'no TTL',
      (stack) => new TableV2(stack, 'Orders', { partitionKey: pk, sortKey: sk }),
      {},
      "The table needs time to live. Set `timeToLiveAttribute: 'obExpiresAt'` on it. DynamoDB then deletes every item whose `obExpiresAt` has passed, including your own.",
    ],
    [
      'another TTL attribute',
      (stack) => new Table(stack, 'Orders', { partitionKey: pk, sortKey: sk, timeToLiveAttribute: 'until' }),
      { ttlAttribute: 'expiresAt' },
      "The table's time-to-live attribute is `until`, but the inbox expects `expiresAt`. Set `ttlAttribute: 'until'` on the inbox.",
    ],
    [
      'no sort key',
      (stack) => new TableV2(stack, 'Orders', { partitionKey: pk, timeToLiveAttribute: 'expiresAt' }),
      {},
      "The table's keys are `pk` alone, but the inbox expects `pk` and `sk`. Set `keys: { partitionKey: 'pk' }`.",
    ],
    [
      'a key that is not a string',
      (stack) =>
        new TableV2(stack, 'Orders', {
          partitionKey: { name: 'pk', type: AttributeType.NUMBER },
          sortKey: sk,
          timeToLiveAttribute: 'expiresAt',
        }),
      {},
      "The table's key attribute `pk` must be a string (`S`), but it is `N`. The inbox needs another table.",
    ],
  ])('fails synth and names the fix, if the table has %s', (_, table, more, error) => {
    expect(messageOf(setUpConsumerStack(inboxIn(table, more)).template)).toContain(
      `[Shop/Outbox/Shipping] ${error}`,
    )
  })

  it.each([
    ['transaction', true],
    ['outside', false],
  ] as const)(
    'with strong multi-Region consistency and `effects: %s`, synth fails: %s',
    (effects, isRejected) => {
      const table = (stack: Stack) =>
        new TableV2(stack, 'Orders', {
          partitionKey: pk,
          sortKey: sk,
          timeToLiveAttribute: 'expiresAt',
          multiRegionConsistency: MultiRegionConsistency.STRONG,
          replicas: [{ region: 'us-east-2' }, { region: 'us-west-2' }],
        })
      const run = setUpConsumerStack(
        (stack) => ({ definition: { effects }, inbox: { table: table(stack) } }),
        {
          env: { region: 'us-east-1' },
        },
      ).template
      const attempt = expect(run)
      if (isRejected)
        attempt.toThrow('strong multi-Region consistency, which does not support TransactWriteItems')
      else attempt.not.toThrow()
    },
  )
})

describe('an inbox in an imported table', () => {
  it('trusts `tableHas`', () => {
    const props = (stack: Stack) => ({
      ...TRANSACTIONAL,
      inbox: { table: Table.fromTableName(stack, 'Orders', 'orders'), tableHas: { timeToLive: true } },
    })
    expect(setUpConsumerStack(props).template).not.toThrow()
  })

  it('rejects a table without TTL, and shows the command that enables it', () => {
    const props = (stack: Stack) => ({
      ...TRANSACTIONAL,
      inbox: { table: Table.fromTableName(stack, 'Orders', 'orders') },
    })
    expect(messageOf(() => setUpConsumerStack(props))).toBe(
      `OutboxConsumer at 'Shop/Outbox/Shipping' cannot be built:
- The table needs time to live, and can have only one attribute for it. If yours has one, set \`inbox.ttlAttribute\` to its name. If not, run this command and set \`inbox.ttlAttribute: 'obExpiresAt'\`. DynamoDB then deletes every item whose \`obExpiresAt\` has passed, including your own.
    aws dynamodb update-time-to-live --table-name orders --time-to-live-specification Enabled=true,AttributeName=obExpiresAt
  Then set \`inbox.tableHas.timeToLive: true\`.`,
    )
  })

  it.each<[string, UntypedProps, string]>([
    [
      'an empty key name',
      { keys: { partitionKey: '' } },
      'Expected `inbox.keys.partitionKey` to have 1 to 255 characters, got `` (string)',
    ],
    [
      'two keys with the same name',
      { keys: { partitionKey: 'id', sortKey: 'id' } },
      'Expected `inbox.keys.sortKey` to differ from `inbox.keys.partitionKey`, got `id` (string)',
    ],
    [
      'a key as the TTL attribute',
      { ttlAttribute: 'pk' },
      'Expected `inbox.ttlAttribute` to differ from `inbox.keys.partitionKey`, got `pk` (string)',
    ],
  ])('rejects %s', (_, more, error) => {
    const props = (stack: Stack) => ({
      ...TRANSACTIONAL,
      inbox: {
        table: Table.fromTableName(stack, 'Orders', 'orders'),
        tableHas: { timeToLive: true },
        ...more,
      },
    })
    expect(messageOf(() => setUpConsumerStack(props))).toContain(`- ${error}`)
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

describe('validating `inbox`', () => {
  it.each<[string, UntypedProps, string]>([
    [
      'a `ttl` that can end before an event is redriven',
      { inbox: { ttl: Duration.days(27) } },
      'Expected `inbox.ttl` to be at least 2419200 seconds (`retention` plus 14 days in the dead-letter queue, so that the inbox still knows a redriven event), got `2332800` seconds',
    ],
    [
      '`keys` without `table`',
      { inbox: { keys: { partitionKey: 'id' } } },
      "Expected no `inbox.keys` without `inbox.table`: the inbox's own table has fixed settings. Leave it out, or pass your table.",
    ],
  ])('rejects %s', (_, props, error) => {
    expect(consumerErrors({ ...TRANSACTIONAL, ...props })).toEqual([error])
  })

  it.each<[string, UntypedProps]>([
    ['the shortest `ttl`', { inbox: { ttl: Duration.days(28) } }],
    [
      'a shorter `ttl` with a shorter `retention`',
      { inbox: { ttl: Duration.days(15) }, retention: Duration.days(1) },
    ],
  ])('accepts %s', (_, props) => {
    expect(setUpConsumerStack({ ...TRANSACTIONAL, ...props }).template).not.toThrow()
  })

  it.each<[string, (stack: Stack) => UntypedProps, string]>([
    [
      'an imported table in another Region',
      (stack) => ({
        ...TRANSACTIONAL,
        inbox: { table: importedTable(stack, OTHER_REGION), tableHas: { timeToLive: true } },
      }),
      '`inbox.table` to be in eu-west-1, the Region of the consumer, got one in us-east-1.',
    ],
    [
      'a table of a stack in another account',
      (stack) => ({ ...TRANSACTIONAL, inbox: { table: tableOfTheApp(stack, OTHER_ACCOUNT) } }),
      '`inbox.table` to be in 111122223333, the account of the consumer, got one in 444455556666.',
    ],
  ])('rejects %s', (_, props, error) => {
    const [first] = consumerErrors(props, { env: HERE })
    expect(first).toContain(`Expected ${error}`)
  })
})

describe('two consumers with the same name', () => {
  const billing = defineConsumer('Billing', { events: [orderPaid], effects: 'transaction' })

  it('cannot share an inbox table', () => {
    const { stack, outbox, template } = setUpConsumerStack((scope) => ({
      ...TRANSACTIONAL,
      inbox: {
        table: Table.fromTableName(scope, 'Imported', 'orders'),
        tableHas: { timeToLive: true },
      },
    }))
    outbox.addConsumer(billing, {
      consumerName: 'Shipping',
      handler: handlerFunction(stack, 'Other'),
      inbox: { table: Table.fromTableName(stack, 'Again', 'orders'), tableHas: { timeToLive: true } },
    })
    expect(messageOf(template)).toContain(
      "[Shop/Outbox/Billing] The consumer at 'Shop/Outbox/Shipping' has the name `Shipping` and the same inbox table, so each would skip the events that the other has handled. Set `consumerName` on one of them.",
    )
  })

  it('are allowed if each has a separate inbox table', () => {
    const { stack, outbox, template } = setUpConsumerStack(TRANSACTIONAL)
    const handler = handlerFunction(stack, 'Other')
    outbox.addConsumer(billing, { consumerName: 'Shipping', handler })
    expect(template).not.toThrow()
  })
})

describe("an inbox in the outbox's table", () => {
  const keys = { partitionKey: 'PK', sortKey: 'SK' }
  const tableArn = 'arn:aws:dynamodb:eu-west-1:111122223333:table/orders'
  const imported = (stack: Stack) => ({
    table: TableV2.fromTableAttributes(stack, 'Orders', {
      tableArn,
      tableStreamArn: `${tableArn}/stream/2026`,
    }),
    tableHas: { ownerIndex: true, timeToLive: true, newImages: true },
    verify: true,
  })

  it.each<[string, (stack: Stack) => object, (other: Stack, table: ITable) => ITable]>([
    ['the outbox has created it', () => ({}), (_, table) => table],
    ['the outbox has imported it', imported, (_, table) => table],
    [
      'the app imports it by its ARN',
      () => ({}),
      (other, table) => TableV2.fromTableArn(other, 'T', table.tableArn),
    ],
    [
      'the app imports it by its name',
      () => ({}),
      (other, table) => Table.fromTableName(other, 'T', table.tableName),
    ],
  ])('has its keys and TTL attribute, if %s', (_, props, tableOf) => {
    const { stack, outbox } = setUpOutboxStack((stack) => ({ keys, ttlAttribute: 'until', ...props(stack) }))
    const other = new Stack(stack.node.root, 'Team')
    outbox.addConsumer(defineConsumer('Mail', { events: [orderPaid], effects: 'outside' }), {
      handler: handlerFunction(other, 'Handler'),
      inbox: { table: tableOf(other, outbox.table) },
    })
    expect(variables(Template.fromStack(other), 'Handler')).toMatchObject({
      [ENVIRONMENT.inboxPartitionKey]: 'PK',
      [ENVIRONMENT.inboxSortKey]: 'SK',
      [ENVIRONMENT.inboxTtlAttribute]: 'until',
    })
  })
})
