import { fullDiff, ResourceImpact } from '@aws-cdk/cloudformation-diff'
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
    ['text as a flag', { deletionProtection: 'false' }, /deletionProtection` to be `true` or `false`/],
    ["the outbox's own index", withIndex(OUTBOX_INDEX), /`outbox-by-owner`.*adds that index itself/],
    ['the TTL attribute as a key', withIndex({ sortKey: key('expiresAt') }), /`by-customer`.*TTL attribute/],
    [
      'the TTL attribute among the keys',
      withIndex({ sortKeys: [key('a'), key('expiresAt')] }),
      /TTL attribute/,
    ],
  ])('refuse %s', (_what, tableProps, error) => {
    expect(outboxErrors({ tableProps } as never)).toEqual([expect.stringMatching(error)])
  })

  it('are refused with a table of your own, which they would not change', () => {
    const errors = outboxErrors((stack) => ({
      table: new TableV2(stack, 'Own', { partitionKey: key('pk') }),
      tableProps: { deletionProtection: true },
    }))
    expect(errors).toEqual(['Expected no `tableProps` with `table`. Set them on your table.'])
  })
})
