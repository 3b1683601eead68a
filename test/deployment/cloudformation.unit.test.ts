import { describe, expect, it } from 'vitest'
import { synthesise } from './cloudformation/deployed-template.js'
import { exceededLimits } from './cloudformation/limits.js'
import { schemaErrors, unsettableProperties } from './cloudformation/schemas.js'
import { DEPLOYMENTS } from './deployments.js'

const deployments = Object.entries(DEPLOYMENTS).map(([name, build]) => ({ name, ...synthesise(build()) }))
// One call for all templates, so that each resource type's schema is loaded only once.
const errors = schemaErrors(deployments.map(({ path }) => path))

describe.each(deployments)('the template for $name', ({ path, template }) => {
  it("passes the CDK's template validation", () => {
    expect(errors.get(path)).toEqual([])
  })

  it('sets only properties that can be set', () => {
    expect(unsettableProperties(template)).toEqual([])
  })

  it("stays within AWS's size limits", () => {
    expect(exceededLimits(template)).toEqual([])
  })
})
