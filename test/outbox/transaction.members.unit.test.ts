import { expect, it } from 'vitest'
import { recordOutbox } from '../../lib/testing/index.js'

it('`tx` has only the methods that users may call', async () => {
  const members = await recordOutbox().outbox.transact((tx) => [
    ...Reflect.ownKeys(tx),
    ...Reflect.ownKeys(Object.getPrototypeOf(tx)),
  ])

  expect(members).toEqual(['constructor', 'get', 'put', 'update', 'delete', 'check', 'publish'])
})
