import { expect, it } from 'vitest'
import type { Deployment } from '../../../../commands/shared/deployment/deployment.js'
import { findUnreadInApp, type UnreadPart } from '../../../../commands/shared/deployment/unread-in-app.js'

const DENIED = Object.assign(new Error('Denied'), { name: 'AccessDenied' })
const THROTTLED = new Error('Rate exceeded')
const OWNERS: Readonly<Record<string, string>> = { ours: 'Team', theirs: 'Billing' }

const deployment = {
  outbox: { stack: 'Shop', environment: { OUTBOX_CONSUMER_STACKS: 'Team' } },
  owningStack: async (id: string) => (id === 'throttled' ? Promise.reject(THROTTLED) : OWNERS[id]),
  stack: async (name: string) =>
    name === 'Shop'
      ? { name, nested: async () => ({ stacks: [], denied: ['Shop-Nested'] }) }
      : Promise.reject(DENIED),
} as unknown as Deployment

it.each<[string, boolean, Partial<UnreadPart>]>([
  ['a named stack', true, { stack: 'Team' }],
  ['a nested stack', true, { stack: 'Shop-Nested' }],
  ['a stack that may grant access', true, { stack: 'Billing', cause: THROTTLED }],
  ['a route in a named stack', true, { routeIds: ['ours'] }],
  ['a route whose stack cannot be looked up', true, { routeIds: ['throttled'] }],
  ["another app's stack", false, { stack: 'Billing' }],
  ["another app's route", false, { routeIds: ['theirs'] }],
  ['a route in no stack', false, { routeIds: ['by hand'], cause: THROTTLED }],
  ['a failed search of alarms', false, { cause: THROTTLED }],
])("counts %s as the app's: %s", async (_, isInApp, part) => {
  const names = await findUnreadInApp(deployment, [{ name: 'Mail', cause: DENIED, ...part }])
  expect(names).toEqual(isInApp ? ['Mail'] : [])
})
