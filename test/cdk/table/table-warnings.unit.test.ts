import { CfnParameter, Stack } from 'aws-cdk-lib'
import { AttributeType, Billing, BillingMode, Capacity, type ITable, StreamViewType, Table, type TableProps, type TablePropsV2, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { CfnPipe } from 'aws-cdk-lib/aws-pipes'
import { OUTBOX_INDEX } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { setUpConsumerStack } from '../../support/cdk/consumer-stack.js'
import { override, setUpOutboxStack, warningsOf } from '../../support/cdk/outbox-stack.js'

const { STRING, NUMBER } = AttributeType
const pk = { name: 'pk', type: STRING }
const sk = { name: 'sk', type: STRING }
const COMMON = { partitionKey: pk, sortKey: sk, timeToLiveAttribute: 'expiresAt' }
const ENV = { env: { account: '111122223333', region: 'eu-west-1' } }

function table(stack: Stack, props: Partial<TableProps>, index = {}) {
  const made = new Table(stack, 'Orders', { ...COMMON, stream: StreamViewType.NEW_IMAGE, ...props })
  made.addGlobalSecondaryIndex({ ...OUTBOX_INDEX, ...index })
  return made
}

function tableV2(stack: Stack, props: Partial<TablePropsV2> = {}, index = {}) {
  return new TableV2(stack, 'Orders', {
    ...COMMON,
    dynamoStream: StreamViewType.NEW_IMAGE,
    ...props,
    globalSecondaryIndexes: [{ ...OUTBOX_INDEX, ...index }, ...(props.globalSecondaryIndexes ?? [])],
  })
}

const warnings = (make: (stack: Stack) => ITable) =>
  warningsOf(setUpOutboxStack((stack) => ({ table: make(stack) }), ENV).stack)

const upTo = (maxCapacity: number) => Capacity.autoscaled({ maxCapacity })
const provisioned = (units: number) =>
  Billing.provisioned({ readCapacity: Capacity.fixed(10), writeCapacity: upTo(units) })
const ON_DEMAND = { billingMode: BillingMode.PAY_PER_REQUEST }

describe('a table without a sort key', () => {
  const keys = { partitionKey: 'pk' }
  const imported = (stack: Stack) =>
    Table.fromTableAttributes(stack, 'Orders', {
      tableName: 'orders',
      tableStreamArn: 'arn:aws:dynamodb:eu-west-1:111122223333:table/orders/stream/2026',
    })
  const tableHas = { newImages: true, ownerIndex: true, timeToLive: true }

  it.each<[string, (stack: Stack) => object]>([
    ['of the app', (stack) => ({ table: tableV2(stack, { sortKey: undefined }) })],
    ['imported', (stack) => ({ table: imported(stack), tableHas })],
    ["the outbox's own", () => ({})],
  ])('cannot keep order: %s', (_, props) => {
    const { stack } = setUpOutboxStack((scope) => ({ keys, ...props(scope) }), ENV)
    expect(warningsOf(stack)).toEqual([expect.stringMatching(/no sort key.*strictOrder.*noOrder/)])
  })
})

describe('an index that takes fewer writes than its table', () => {
  it.each<[string, (stack: Stack) => ITable, string]>([
    ["the CDK's default of 5 units", (stack) => table(stack, { writeCapacity: 500 }), '5 .* 500'],
    [
      'a table that scales without its index',
      (stack) => {
        const made = table(stack, {})
        made.autoScaleWriteCapacity({ minCapacity: 5, maxCapacity: 800 })
        return made
      },
      '5 .* 800',
    ],
    [
      'a TableV2 whose index scales less',
      (stack) => tableV2(stack, { billing: provisioned(300) }, { writeCapacity: upTo(20) }),
      '20 .* 300',
    ],
    [
      'an on-demand Table with a maximum on the index',
      (stack) => table(stack, ON_DEMAND, { maxWriteRequestUnits: 10 }),
      '10 .* no limit',
    ],
    [
      'an on-demand TableV2 with a lower maximum on the index',
      (stack) =>
        tableV2(
          stack,
          { billing: Billing.onDemand({ maxWriteRequestUnits: 90 }) },
          { maxWriteRequestUnits: 10 },
        ),
      '10 .* 90',
    ],
    [
      'an override',
      (stack) => {
        const made = table(stack, {})
        override(made, 'ProvisionedThroughput.WriteCapacityUnits', '70')
        return made
      },
      '5 .* 70',
    ],
  ])('is a warning: %s', (_, make, units) => {
    expect(warnings(make)).toEqual([expect.stringMatching(`\`outbox-by-owner\` .* ${units}.*indexCapacity`)])
  })

  it("is a warning for an index of the user's that holds the outbox's rows", () => {
    const found = warnings((stack) => {
      const made = table(stack, { writeCapacity: 500 }, { writeCapacity: 500 })
      made.addGlobalSecondaryIndex({ indexName: 'inverted', partitionKey: sk, sortKey: pk })
      made.addGlobalSecondaryIndex({ indexName: 'by-name', partitionKey: { name: 'name', type: STRING } })
      return made
    })
    expect(found).toEqual([expect.stringMatching(/`inverted` .* 5 .* 500/)])
  })

  it.each<[string, (stack: Stack) => ITable]>([
    ['the same capacity', (stack) => table(stack, { writeCapacity: 500 }, { writeCapacity: 500 })],
    ['on demand', (stack) => table(stack, ON_DEMAND)],
    ["an index that inherits a TableV2's capacity", (stack) => tableV2(stack, { billing: provisioned(300) })],
    [
      'an index that scales far enough',
      (stack) => {
        const made = table(stack, { writeCapacity: 500 })
        made.autoScaleGlobalSecondaryIndexWriteCapacity('outbox-by-owner', {
          minCapacity: 5,
          maxCapacity: 500,
        })
        return made
      },
    ],
    [
      'a capacity that only the deployment knows',
      (stack) =>
        table(stack, { writeCapacity: new CfnParameter(stack, 'Units', { type: 'Number' }).valueAsNumber }),
    ],
  ])('is not seen with %s', (_, make) => {
    expect(warnings(make)).toEqual([])
  })
})

describe('an index key with another type than the outbox writes', () => {
  const byExpiry = (type: AttributeType) => ({
    indexName: 'by-expiry',
    partitionKey: { name: 'customer', type: STRING },
    sortKey: { name: 'expiresAt', type },
  })

  it.each<[string, Partial<TablePropsV2>]>([
    ['global', { globalSecondaryIndexes: [byExpiry(STRING)] }],
    [
      'local',
      { localSecondaryIndexes: [{ indexName: 'by-expiry', sortKey: { name: 'expiresAt', type: STRING } }] },
    ],
  ])('is a warning for a %s index on the TTL attribute', (_, props) => {
    expect(warnings((stack) => tableV2(stack, props))).toEqual([
      expect.stringMatching(/`by-expiry` .*`expiresAt`.*stay PENDING.*indexKeyType/),
    ])
  })

  it("is a warning for an inbox's table", () => {
    const { stack } = setUpConsumerStack((scope) => ({
      inbox: { table: tableV2(scope, { globalSecondaryIndexes: [byExpiry(STRING)] }) },
    }))
    expect(warningsOf(stack)).toEqual([
      expect.stringMatching(/`by-expiry` .*`expiresAt`.*every message fails/),
    ])
  })

  it("is a warning for another of the outbox's attributes", () => {
    const index = { indexName: 'by-time', partitionKey: { name: 'obPublishedAt', type: NUMBER } }
    expect(warnings((stack) => tableV2(stack, { globalSecondaryIndexes: [index] }))).toEqual([
      expect.stringMatching(/`by-time` .*`obPublishedAt`/),
    ])
  })

  it('is not seen if the TTL attribute is a number', () => {
    expect(warnings((stack) => tableV2(stack, { globalSecondaryIndexes: [byExpiry(NUMBER)] }))).toEqual([])
  })
})

describe('too many readers of the stream', () => {
  const pipe = (stack: Stack, id: string, { tableStreamArn = '' }: ITable) =>
    new CfnPipe(stack, id, { source: tableStreamArn, target: 'arn:target', roleArn: 'arn:role' })

  it('counts pipes, also in other stacks', () => {
    const { stack, outbox } = setUpOutboxStack({}, ENV)
    pipe(stack, 'Search', outbox.table)
    pipe(new Stack(stack.node.root as Stack, 'Reports', ENV), 'Totals', outbox.table)
    expect(warningsOf(stack)).toEqual([expect.stringMatching(/Shop\/Search, Reports\/Totals.*streamReaders/)])
  })

  it('allows only the relay on a Table with replicas', () => {
    const { stack, outbox } = setUpOutboxStack(
      (scope) => ({
        table: table(scope, {
          ...ON_DEMAND,
          stream: StreamViewType.NEW_AND_OLD_IMAGES,
          replicationRegions: ['us-east-1'],
        }),
      }),
      ENV,
    )
    pipe(stack, 'Search', outbox.table)
    expect(warningsOf(stack)).toEqual([expect.stringMatching(/Shop\/Search.*streamReaders/)])
  })
})
