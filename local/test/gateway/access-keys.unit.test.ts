import { expect, it } from 'vitest'
import type { Caller } from '../../cloud/core/service.js'
import { AccessKeys } from '../../cloud/gateway/access-keys.js'

const environment = (environmentId: string): Caller => ({ kind: 'function', name: 'Worker', environmentId })
const idOf = (keys: AccessKeys, caller: Caller): string => keys.of(caller).accessKeyId

it('AccessKeys remembers recently used execution environments, and forgets the others', () => {
  const keys = new AccessKeys()
  const service: Caller = { kind: 'service', name: 'lambda.amazonaws.com', sourceArn: 'arn' }
  const serviceKey = idOf(keys, service)
  const used = idOf(keys, environment('used'))
  const unused = idOf(keys, environment('unused'))
  for (let index = 0; index < 20_000; index += 1) {
    keys.of(environment(String(index)))
    if (index % 1000 === 0) expect(keys.callerOf(used)).toEqual(environment('used'))
  }
  expect(keys.callerOf(unused)).toEqual({ kind: 'user', name: 'user' })
  expect(keys.callerOf(used)).toEqual(environment('used'))
  // A service's key is never forgotten, even when it has not been used for a long time.
  expect(keys.callerOf(serviceKey)).toEqual(service)
})
