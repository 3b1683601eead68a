import { App, Stack } from 'aws-cdk-lib'
import { AccountRootPrincipal, CfnManagedPolicy, CfnPolicy, Role } from 'aws-cdk-lib/aws-iam'
import { Key } from 'aws-cdk-lib/aws-kms'
import * as today from 'serverless-outbox/cdk'
import { beforeAll, describe, expect, it } from 'vitest'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { RELEASES, releaseConstructs } from '../support/earlier-releases.js'

interface Statement {
  readonly Action: string | string[]
  readonly Resource: unknown
  readonly Effect: string
  readonly Condition?: object
}

/** Gives each grant to a role of its own. Returns the rights by grant, and those of the consumer's function. */
function rightsByGrant(
  { TransactionalOutbox }: typeof today,
  props: today.TransactionalOutboxProps,
): Record<string, string[]> {
  const app = new App()
  const stack = new Stack(app, 'Shop', { env: { account: '111122223333', region: 'eu-west-1' } })
  const encryptionKey = new Key(stack, 'Key')
  const outbox = new TransactionalOutbox(stack, 'Outbox', { ...props, encryptionKey, monitoring: false })
  const handler = handlerFunction(stack)
  const consumer = outbox.addConsumer('Ledger', {
    allEventsOf: 'Order',
    inbox: true,
    hold: {},
    retry: true,
    handler,
  })
  const roles = Object.entries({ outbox, consumer }).flatMap(([owner, construct]) =>
    Object.getOwnPropertyNames(Object.getPrototypeOf(construct))
      .filter((name) => name.startsWith('grant'))
      .map((name) => {
        const role = new Role(stack, `${owner}.${name}`, { assumedBy: new AccountRootPrincipal() })
        Reflect.get(construct, name).call(construct, role)
        return role
      }),
  )
  const listRights = (policies: (CfnPolicy | CfnManagedPolicy)[]) =>
    [
      ...new Set(
        policies.flatMap((policy) => stack.resolve(policy.policyDocument).Statement).flatMap(rightsOf),
      ),
    ].sort()
  const inline = Object.fromEntries(
    [handler, ...roles].map(({ node }) => {
      const policies = node.findAll().filter((construct) => construct instanceof CfnPolicy)
      return [node.id, listRights(policies)]
    }),
  )
  // Grants that cover all stacks create their managed policies at synth.
  app.synth({ skipValidation: true })
  const managed = stack.node.children
    .filter(({ node }) => /^(OnCall|Verify)/.test(node.id))
    .map(({ node }) => [
      node.id,
      listRights(node.findAll().filter((construct) => construct instanceof CfnManagedPolicy)),
    ])
  return { ...inline, ...Object.fromEntries(managed) }
}

/** One line for each action on each resource. */
function rightsOf({ Effect, Action, Resource, Condition }: Statement): string[] {
  return [Action]
    .flat()
    .flatMap((action) =>
      [Resource].flat().map((resource) => `${Effect} ${action} ${JSON.stringify([resource, Condition])}`),
    )
}

// Grants grew until 0.4.0. Since then, a new right belongs in a new grant.
describe.each(RELEASES.slice(RELEASES.indexOf('0.4.0')))(
  'each grant of %s has the same rights today',
  (version) => {
    let release: typeof today
    beforeAll(async () => {
      release = await releaseConstructs(version)
    }, 60_000)

    it.each<[string, today.TransactionalOutboxProps]>([
      ['a classic bus', { archive: true, eventArchive: {} }],
      ['a custom bus, and no sort key', { customEventBus: true, keys: { partitionKey: 'id' } }],
      ['both buses', { customEventBus: true, migration: 'publish' }],
    ])('with %s', (_, props) => {
      const released = rightsByGrant(release, props)
      expect(released['outbox.grantOperate']?.join()).toContain('dynamodb:DescribeTable')
      expect(Object.keys(released).some((name) => name.startsWith('OnCall'))).toBe(
        'outbox.grantOnCall' in released,
      )
      expect(rightsByGrant(today, props)).toMatchObject(released)
    })
  },
)
