import { CfnParameter, type Stack } from 'aws-cdk-lib'
import {
  AttributeType,
  Billing,
  BillingMode,
  Capacity,
  type ITable,
  StreamViewType,
  Table,
  type TableProps,
  type TablePropsV2,
  TableV2,
} from 'aws-cdk-lib/aws-dynamodb'
import { OUTBOX_INDEX } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { setUpConsumerStack, TRANSACTIONAL } from '../../support/cdk/consumer-stack.js'
import { override, setUpOutboxStack, synthErrorsOf, warningsOf } from '../../support/cdk/outbox-stack.js'

const { STRING, NUMBER } = AttributeType
const pk = { name: 'pk', type: STRING }
const sk = { name: 'sk', type: STRING }
const COMMON = { partitionKey: pk, sortKey: sk, timeToLiveAttribute: 'expiresAt' }
const ENV = { env: { account: '111122223333', region: 'eu-west-1' } }
const ON_DEMAND = { billingMode: BillingMode.PAY_PER_REQUEST }

function tableV2(stack: Stack, props: Partial<TablePropsV2> = {}, index = {}) {
  return new TableV2(stack, 'Orders', {
    ...COMMON,
    dynamoStream: StreamViewType.NEW_IMAGE,
    ...props,
    globalSecondaryIndexes: [{ ...OUTBOX_INDEX, ...index }, ...(props.globalSecondaryIndexes ?? [])],
  })
}

describe('a table without a sort key', () => {
  const keys = { partitionKey: 'pk' }
  const imported = (stack: Stack) =>
    Table.fromTableAttributes(stack, 'Orders', {
      tableName: 'orders',
      tableStreamArn: 'arn:aws:dynamodb:eu-west-1:111122223333:table/orders/stream/2026',
    })
  const tableHas = { newImages: true, ownerIndex: true, timeToLive: true }

  it.each<[string, (stack: Stack) => object]>([
    ['a table of the app', (stack) => ({ table: tableV2(stack, { sortKey: undefined }) })],
    ['an imported table', (stack) => ({ table: imported(stack), tableHas })],
    ["the outbox's table", () => ({})],
  ])('gives no warning, for %s', (_, props) => {
    const { stack } = setUpOutboxStack((scope) => ({ keys, ...props(scope) }), ENV)
    expect(warningsOf(stack)).toEqual([])
  })
})

function table(stack: Stack, props: Partial<TableProps>, index = {}) {
  const created = new Table(stack, 'Orders', { ...COMMON, stream: StreamViewType.NEW_IMAGE, ...props })
  created.addGlobalSecondaryIndex({ ...OUTBOX_INDEX, ...index })
  return created
}

const upTo = (maxCapacity: number) => Capacity.autoscaled({ maxCapacity })

const provisioned = (units: number) =>
  Billing.provisioned({ readCapacity: Capacity.fixed(10), writeCapacity: upTo(units) })

const warningsFor = (make: (stack: Stack) => ITable) =>
  warningsOf(setUpOutboxStack((stack) => ({ table: make(stack) }), ENV).stack)

describe('an index with less write capacity than its table', () => {
  it.each<[string, (stack: Stack) => ITable, string]>([
    ["the CDK's default of 5 units", (stack) => table(stack, { writeCapacity: 500 }), '5 .* 500'],
    [
      'a table that scales without its index',
      (stack) => {
        const created = table(stack, {})
        created.autoScaleWriteCapacity({ minCapacity: 5, maxCapacity: 800 })
        return created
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
        const created = table(stack, {})
        override(created, 'ProvisionedThroughput.WriteCapacityUnits', '70')
        return created
      },
      '5 .* 70',
    ],
  ])('gives a warning for %s', (_, make, units) => {
    expect(warningsFor(make)).toEqual([
      expect.stringMatching(`\`outbox-by-owner\` .* ${units}.*indexCapacity`),
    ])
  })

  it("gives a warning for your index too, if it contains the outbox's rows", () => {
    const found = warningsFor((stack) => {
      const created = table(stack, { writeCapacity: 500 }, { writeCapacity: 500 })
      created.addGlobalSecondaryIndex({ indexName: 'inverted', partitionKey: sk, sortKey: pk })
      created.addGlobalSecondaryIndex({ indexName: 'by-name', partitionKey: { name: 'name', type: STRING } })
      return created
    })
    expect(found).toEqual([expect.stringMatching(/`inverted` .* 5 .* 500/)])
  })

  it.each<[string, (stack: Stack) => ITable]>([
    ['the same capacity', (stack) => table(stack, { writeCapacity: 500 }, { writeCapacity: 500 })],
    ['on-demand billing', (stack) => table(stack, ON_DEMAND)],
    ["an index that inherits a TableV2's capacity", (stack) => tableV2(stack, { billing: provisioned(300) })],
    [
      'an index that scales far enough',
      (stack) => {
        const created = table(stack, { writeCapacity: 500 })
        created.autoScaleGlobalSecondaryIndexWriteCapacity('outbox-by-owner', {
          minCapacity: 5,
          maxCapacity: 500,
        })
        return created
      },
    ],
    [
      'a capacity that only the deployment knows',
      (stack) =>
        table(stack, { writeCapacity: new CfnParameter(stack, 'Units', { type: 'Number' }).valueAsNumber }),
    ],
  ])('gives no warning with %s', (_, make) => {
    expect(warningsFor(make)).toEqual([])
  })
})

describe('an index key with another type than the outbox writes', () => {
  const errorsFor = (make: (stack: Stack) => ITable) =>
    synthErrorsOf(setUpOutboxStack((stack) => ({ table: make(stack) }), ENV).stack)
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
  ])('is refused for a %s index on the TTL attribute', (_, props) => {
    expect(errorsFor((stack) => tableV2(stack, props))).toEqual([
      expect.stringMatching(/`by-expiry` .*`expiresAt`.*stay PENDING/),
    ])
  })

  it("is refused for an inbox's table", () => {
    const { stack } = setUpConsumerStack((scope) => ({
      ...TRANSACTIONAL,
      inbox: { table: tableV2(scope, { globalSecondaryIndexes: [byExpiry(STRING)] }) },
    }))
    expect(synthErrorsOf(stack)).toEqual([
      expect.stringMatching(/`by-expiry` .*`expiresAt`.*every message fails/),
    ])
  })

  it("is refused for another of the outbox's attributes", () => {
    const index = { indexName: 'by-time', partitionKey: { name: 'obPublishedAt', type: NUMBER } }
    expect(errorsFor((stack) => tableV2(stack, { globalSecondaryIndexes: [index] }))).toEqual([
      expect.stringMatching(/`by-time` .*`obPublishedAt`/),
    ])
  })

  it('is accepted if the TTL attribute is a number', () => {
    expect(errorsFor((stack) => tableV2(stack, { globalSecondaryIndexes: [byExpiry(NUMBER)] }))).toEqual([])
  })
})

describe.each(['outbox', 'inbox'])("an %s's table that is imported by its ARN", (use) => {
  function errorsFor(place: (stack: Stack) => string, stackProps: object = ENV): string[] {
    const imported = (stack: Stack) => {
      const tableArn = `arn:aws:dynamodb:${place(stack)}:table/stock`
      const tableStreamArn = 'arn:aws:dynamodb:eu-west-1:111122223333:table/stock/stream/2026'
      return Table.fromTableAttributes(stack, 'Stock', { tableArn, tableStreamArn })
    }
    const tableHas = { newImages: true, ownerIndex: true, timeToLive: true }
    const { stack } =
      use === 'outbox'
        ? setUpOutboxStack((scope) => ({ table: imported(scope), tableHas }), stackProps)
        : setUpConsumerStack(
            (scope) => ({
              ...TRANSACTIONAL,
              inbox: { table: imported(scope), tableHas: { timeToLive: true } },
            }),
            stackProps,
          )
    return synthErrorsOf(stack)
  }

  it.each<[string, (stack: Stack) => string, RegExp]>([
    ['account', () => 'eu-west-1:444455556666', /`stock` is in account 444455556666.*111122223333/],
    ['Region', () => 'us-east-1:111122223333', /`stock` is in Region us-east-1.*eu-west-1/],
    ['account, in any Region', () => '*:444455556666', /`stock` is in account 444455556666, but/],
    ['group of Regions', () => 'us-*:111122223333', /`stock` is in Region us-\*.*eu-west-1/],
    [
      'account, in a Region that only the deployment knows',
      (stack) => `${new CfnParameter(stack, 'Region').valueAsString}:444455556666`,
      /account 444455556666/,
    ],
  ])('is refused for another %s', (_, place, expected) => {
    expect(errorsFor(place)).toEqual([expect.stringMatching(expected)])
  })

  it("is accepted in the stack's own account and Region", () => {
    expect(errorsFor(() => 'eu-west-1:111122223333')).toEqual([])
  })

  it.each(['*:111122223333', 'eu-west-1:*', 'eu-*-?:111122223333'])(
    'is accepted with the wildcards of `%s`, which match the stack',
    (place) => {
      expect(errorsFor(() => place)).toEqual([])
    },
  )

  it('is accepted if either side is a token', () => {
    expect(errorsFor(() => 'us-east-1:444455556666', {})).toEqual([])
    expect(errorsFor((stack) => `eu-west-1:${new CfnParameter(stack, 'Account').valueAsString}`)).toEqual([])
  })
})
