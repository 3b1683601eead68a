import { App, Stack, type StackProps, Stage } from 'aws-cdk-lib'
import { AttributeType, type ITable, Table } from 'aws-cdk-lib/aws-dynamodb'
import { describe, expect, it } from 'vitest'
import { isSameTable } from '../../../lib/cdk/synth/same-resource.js'

const ARN = 'arn:aws:dynamodb:eu-west-1:111122223333:table/orders'
const HERE = { env: { account: '111122223333', region: 'eu-west-1' } }
const THERE = { env: { account: '444455556666', region: 'eu-west-1' } }

const byArn = (stack: Stack) => Table.fromTableArn(stack, 'ByArn', ARN)
const byName = (stack: Stack) => Table.fromTableName(stack, 'ByName', 'orders')
const byOtherName = (stack: Stack) => Table.fromTableName(stack, 'ByName', 'payments')

const areSame = ([one, other]: readonly ITable[]): boolean => {
  if (one === undefined || other === undefined) throw new Error('Two tables are compared')
  return isSameTable(one, other)
}

type Imported = readonly [StackProps, (stack: Stack) => ITable]

describe('a table that two stacks import', () => {
  it.each<[string, boolean, Imported, Imported]>([
    ['by its ARN', true, [{}, byArn], [{}, byArn]],
    ['by name, in one place', true, [HERE, byName], [HERE, byName]],
    ['by name, in places that are left open', true, [{}, byName], [{}, byName]],
    ['by name, in two accounts', false, [HERE, byName], [THERE, byName]],
    ['by name, of which one place is left open', false, [HERE, byName], [{}, byName]],
    ['by its ARN and by its name', true, [HERE, byArn], [HERE, byName]],
    ['by its ARN and by the name of another account', false, [HERE, byArn], [THERE, byName]],
    ['by another name', false, [HERE, byName], [HERE, byOtherName]],
  ])('%s: the same is %s', (_, same, ...stacks) => {
    const app = new App()
    expect(areSame(stacks.map(([props, table], index) => table(new Stack(app, `S${index}`, props))))).toBe(
      same,
    )
  })

  it('by name, in stages whose accounts only the deployment knows, is not known to be the same', () => {
    const app = new App()
    const stacks = ['dev', 'prod'].map((name) => new Stack(new Stage(app, name), 'Shop'))
    expect(areSame(stacks.map(byName))).toBe(false)
  })
})

it('by its ARN and by its name in one stack is the same', () => {
  const stack = new Stack(new App(), 'Shop')
  expect(areSame([byArn(stack), byName(stack)])).toBe(true)
})

it('tables of one template have one ARN each, those of two templates never the same', () => {
  const app = new App()
  const made = ['One', 'Other'].map(
    (name) =>
      new Table(new Stack(app, name), 'Table', { partitionKey: { name: 'pk', type: AttributeType.STRING } }),
  )
  expect(areSame(made)).toBe(false)
})
