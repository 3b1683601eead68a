import { expect, it } from 'vitest'
import { ResourceIndex, type RunningResource } from '../../../local/cloud/assembly/deployed-stack.js'

const table = (constructPath?: string): RunningResource => ({
  logicalId: 'Table1',
  type: 'AWS::DynamoDB::Table',
  stackName: 'Shop',
  ref: 'Shop-Table1',
  attributes: {},
  ...(constructPath === undefined ? {} : { constructPath }),
})
const lookupError = (resource: RunningResource): unknown => {
  try {
    return new ResourceIndex(() => [{ stackName: 'Shop', resources: [resource], outputs: {} }]).find(
      'Shop/Table',
    )
  } catch (error) {
    return String(error)
  }
}

it('ResourceIndex says how to enable construct paths only when the template has none', () => {
  expect(lookupError(table())).toContain("context: { 'aws:cdk:enable-path-metadata': true }")
  expect(lookupError(table('Shop/Carts/Resource'))).not.toContain('path-metadata')
})
