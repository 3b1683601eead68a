// Each stack has a role `OnCall`, and a role `Operator` with only `outbox.grantOperate`, which may read no consumer.

import { join } from 'node:path'
import { App, NestedStack, Stack } from 'aws-cdk-lib'
import { EventBus } from 'aws-cdk-lib/aws-events'
import type { IRole } from 'aws-cdk-lib/aws-iam'
import { OutboxConsumer, TransactionalOutbox } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { setUpCliCloud } from '../../../test/support/cli/cli-cloud.js'
import { runCli } from '../../../test/support/cli/run-cli.js'
import { useShortPolls } from './erase/short-polls.js'
import { addFunction, defineRepeatable, signIn } from './set-up.js'
import { skipWaits } from './skip-waits.js'

useShortPolls()

const { cloud, folder, write } = await setUpCliCloud({ monitoring: false }, (shop, ofShop) => {
  const addStack = (name: string) => new Stack(shop.node.root, name)
  const addOutbox = (name: string) =>
    new TransactionalOutbox(addStack(name), 'Outbox', { source: name.toLowerCase(), monitoring: false })
  const [split, parent] = [addOutbox('Split'), addOutbox('Parent')]
  for (const [outbox, scope] of [
    [ofShop, shop],
    [split, addStack('Far')],
    [parent, new NestedStack(Stack.of(parent), 'Child')],
  ] as const) {
    outbox.addConsumer(defineRepeatable('Mail'), { scope, handler: addFunction(scope, 'Handler') })
    outbox.grantOperate(addFunction(Stack.of(outbox), 'Operator'))
    outbox.grantOnCall(addFunction(Stack.of(outbox), 'OnCall').role as IRole)
  }
  // No grant covers a nested stack without a consumer.
  addFunction(new NestedStack(shop, 'Website'), 'Server')
})

const otherApp = new App({ outdir: join(folder, 'team') })
const team = new Stack(otherApp, 'Team')
new OutboxConsumer(team, 'Crm', defineRepeatable('Crm'), {
  eventBus: EventBus.fromEventBusName(team, 'Bus', cloud.physicalId('Shop/Outbox/EventBus')),
  source: 'shop',
  handler: addFunction(team, 'Handler'),
  monitoring: false,
})
await cloud.deploy(otherApp.synth().directory)
await write('1')
await cloud.clock.advance('2m')

async function run(role: string, words: string) {
  await signIn(cloud, role)
  skipWaits(() => cloud.clock.now())
  const [stack] = role.split('/')
  return runCli(
    `${words} --stack ${stack} --endpoint-url ${cloud.endpoint} --region ${cloud.region}`.split(' '),
  )
}

describe.each([
  ["in the outbox's stack", 'Shop'],
  ['in another stack of the app', 'Split'],
  ['in a nested stack', 'Parent'],
])('a consumer %s', (_, stack) => {
  it.each(['status', 'history Thing/1'])('fails `%s` for a role that may not read it', async (words) => {
    expect(await run(`${stack}/Operator`, words)).toMatchObject({
      code: 1,
      error: expect.stringMatching(/Not everything in this app was checked, .*sqs:.*grantOnCall/),
    })
  })

  it('is a problem for `doctor`, which names the grant', async () => {
    const { code, out } = await run(`${stack}/Operator`, 'doctor --json')
    const { ok, findings } = JSON.parse(out)
    expect([code, ok]).toEqual([1, false])
    expect(findings.filter(({ check }: { check: string }) => check === 'your permissions')).toMatchObject([
      { result: 'problem', mend: expect.stringContaining('`outbox.grantOnCall(role)`') },
    ])
  })

  it.each(['status', 'history Thing/1', 'doctor'])(
    'does not fail `%s` for the on-call role',
    async (words) => {
      const { code, out, error } = await run(`${stack}/OnCall`, words)
      expect(code, out + error).toBe(0)
    },
  )
})

it("reports another team's consumer that the on-call role may not read as unknown", async () => {
  const { code, out } = await run('Shop/OnCall', 'doctor')
  expect(out).toMatch(/^unknown +consumers +Cannot check Crm: you lack permission/m)
  expect(code).toBe(0)
})

it('does not fail a command that would read the consumers only for a hint', async () => {
  expect((await run('Shop/Operator', 'list --status dead')).code).toBe(0)
})
