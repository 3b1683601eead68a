import { fullDiff, ResourceImpact } from '@aws-cdk/cloudformation-diff'
import { CfnParameter } from 'aws-cdk-lib'
import { AttributeType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { OUTBOX_INDEX } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { resource, setUpOutboxStack } from '../../support/cdk/outbox-stack.js'
import { outboxErrors } from '../synth-errors.js'

const key = (name: string) => ({ name, type: AttributeType.STRING })
const byCustomer = { indexName: 'by-customer', partitionKey: key('customerId') }
const withIndex = (changes: object) => ({ globalSecondaryIndexes: [{ ...byCustomer, ...changes }] })

describe('`tableProps`', () => {
  const template = setUpOutboxStack({
    tableProps: {
      ...withIndex({}),
      warmThroughput: { writeUnitsPerSecond: 8_000 },
      deletionProtection: true,
    },
  }).template()

  it("reach the table, and warm the outbox's index too", () => {
    const WarmThroughput = { WriteUnitsPerSecond: 8_000 }
    expect(resource(template, 'AWS::DynamoDB::GlobalTable', 'OutboxTable').Properties).toMatchObject({
      WarmThroughput,
      GlobalSecondaryIndexes: [
        { IndexName: OUTBOX_INDEX.indexName, WarmThroughput },
        { IndexName: 'by-customer' },
      ],
      Replicas: [{ DeletionProtectionEnabled: true }],
    })
  })

  it('update a deployed table in place, and change nothing else', () => {
    const { changes } = fullDiff(setUpOutboxStack().template().toJSON(), template.toJSON()).resources
    expect(Object.entries(changes).map(([id, { changeImpact }]) => [id, changeImpact])).toEqual([
      [expect.stringMatching(/^OutboxTable/), ResourceImpact.WILL_UPDATE],
    ])
  })

  it.each<[string, unknown, RegExp]>([
    [
      'a setting that would replace the table',
      { tableName: 'orders' },
      /`tableProps` to have only .*tableName/,
    ],
    ['an array', [byCustomer], /`tableProps` to be an object/],
    [
      'an index outside an array',
      { globalSecondaryIndexes: byCustomer },
      /globalSecondaryIndexes` to be an array/,
    ],
    [
      'an index that is only a name',
      { globalSecondaryIndexes: ['by-customer'] },
      /to be an array of indexes/,
    ],
    [
      'a number as the warm throughput',
      { warmThroughput: 8_000 },
      /warmThroughput` to be .*writeUnitsPerSecond/,
    ],
    [
      'a misspelt unit',
      { warmThroughput: { writeUnits: 8_000 } },
      /warmThroughput` to have only .*writeUnitsPerSecond/,
    ],
    ['no units', { warmThroughput: {} }, /warmThroughput` to be .*writeUnitsPerSecond/],
    [
      'too few writes',
      { warmThroughput: { writeUnitsPerSecond: 3_999 } },
      /writeUnitsPerSecond` .*least 4000/,
    ],
    [
      'too few reads for an index',
      withIndex({ warmThroughput: { readUnitsPerSecond: 11_999 } }),
      /Indexes\[0\].warmThroughput.readUnitsPerSecond` .*least 12000/,
    ],
    ['a key that is only a name', withIndex({ partitionKey: 'c' }), /Indexes\[0\].partitionKey` to be/],
    ['an unknown type', withIndex({ sortKey: { name: 'c', type: 'STRING' } }), /Indexes\[0\].sortKey` to be/],
    ['no partition key', withIndex({ partitionKey: undefined }), /Indexes\[0\].partitionKey` to be/],
    ['a key without a type', withIndex({ sortKeys: [{ name: 'c' }] }), /Indexes\[0\].sortKeys` to be/],
    ['text as a flag', { deletionProtection: 'false' }, /deletionProtection` to be `true` or `false`/],
    ["the outbox's own index", withIndex(OUTBOX_INDEX), /`outbox-by-owner`.*adds that index itself/],
    [
      'the TTL attribute as a key',
      withIndex({ sortKey: key('obExpiresAt') }),
      /`by-customer`.*TTL attribute/,
    ],
    [
      'the TTL attribute among the keys',
      withIndex({ sortKeys: [key('a'), key('obExpiresAt')] }),
      /TTL attribute/,
    ],
  ])('refuse %s', (_what, tableProps, error) => {
    expect(outboxErrors({ tableProps } as never)).toEqual([expect.stringMatching(error)])
  })

  it('accept the lowest warm throughput, and one that is only known at deployment', () => {
    const { template } = setUpOutboxStack((stack) => {
      const { valueAsNumber } = new CfnParameter(stack, 'Reads', { type: 'Number' })
      return {
        tableProps: { warmThroughput: { readUnitsPerSecond: valueAsNumber, writeUnitsPerSecond: 4_000 } },
      }
    })
    expect(resource(template(), 'AWS::DynamoDB::GlobalTable', 'OutboxTable').Properties).toMatchObject({
      WarmThroughput: { ReadUnitsPerSecond: { Ref: 'Reads' }, WriteUnitsPerSecond: 4_000 },
    })
  })

  it('are refused with a table of your own, which they would not change', () => {
    const errors = outboxErrors((stack) => ({
      table: new TableV2(stack, 'Own', { partitionKey: key('pk') }),
      tableProps: { deletionProtection: true },
    }))
    expect(errors).toEqual(['Expected no `tableProps` with `table`. Set them on your table.'])
  })
})
