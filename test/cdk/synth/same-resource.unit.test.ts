import { App, Stack, type StackProps, Stage } from 'aws-cdk-lib'
import { AttributeType, type ITable, Table } from 'aws-cdk-lib/aws-dynamodb'
import { describe, expect, it } from 'vitest'
import { isSameTable } from '../../../lib/cdk/synth/same-resource.js'

const ARN = 'arn:aws:dynamodb:eu-west-1:111122223333:table/orders'
const HERE = { env: { account: '111122223333', region: 'eu-west-1' } }
const THERE = { env: { account: '444455556666', region: 'eu-west-1' } }

type Imported = readonly [StackProps, (stack: Stack) => ITable]

const byArn = (stack: Stack) => Table.fromTableArn(stack, 'ByArn', ARN)

const byName = (stack: Stack) => Table.fromTableName(stack, 'ByName', 'orders')

const byOtherName = (stack: Stack) => Table.fromTableName(stack, 'ByName', 'payments')

const areSame = ([one, other]: readonly ITable[]): boolean => {
  if (one === undefined || other === undefined) throw new Error('Two tables are compared')
  return isSameTable(one, other)
}

describe('isSameTable', () => {
  it.each<[string, boolean, Imported, Imported]>([
    ['both by the same ARN', true, [{}, byArn], [{}, byArn]],
    ['by name, in the same environment', true, [HERE, byName], [HERE, byName]],
    ['by name, both without an environment', true, [{}, byName], [{}, byName]],
    ['by name, in two accounts', false, [HERE, byName], [THERE, byName]],
    ['by name, only one with an environment', false, [HERE, byName], [{}, byName]],
    ['by ARN and by name', true, [HERE, byArn], [HERE, byName]],
    ['by ARN, and by name in another account', false, [HERE, byArn], [THERE, byName]],
    ['by different names', false, [HERE, byName], [HERE, byOtherName]],
  ])('for two stacks that import %s, returns %s', (_, same, ...stacks) => {
    const app = new App()
    expect(areSame(stacks.map(([props, table], index) => table(new Stack(app, `S${index}`, props))))).toBe(
      same,
    )
  })

  it('returns false for the same name in two stages without an environment', () => {
    const app = new App()
    const stacks = ['dev', 'prod'].map((name) => new Stack(new Stage(app, name), 'Shop'))
    expect(areSame(stacks.map(byName))).toBe(false)
  })
})

it('isSameTable returns true for imports by ARN and by name in one stack', () => {
  const stack = new Stack(new App(), 'Shop')
  expect(areSame([byArn(stack), byName(stack)])).toBe(true)
})

it('isSameTable returns false for tables with the same ID in two stacks', () => {
  const app = new App()
  const made = ['One', 'Other'].map(
    (name) =>
      new Table(new Stack(app, name), 'Table', { partitionKey: { name: 'pk', type: AttributeType.STRING } }),
  )
  expect(areSame(made)).toBe(false)
})
