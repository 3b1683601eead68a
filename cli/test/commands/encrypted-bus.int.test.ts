// The app brings its own bus, which has a KMS key. Reading its rules then needs that key.

import { EventBridge } from '@aws-sdk/client-eventbridge'
import { Duration, Stack } from 'aws-cdk-lib'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { Key } from 'aws-cdk-lib/aws-kms'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { expect, it, onTestFinished } from 'vitest'
import { CONSUMER_METRIC } from '../../../lib/telemetry/names.js'
import { setUpCliCloud } from '../../../test/support/cli/cli-cloud.js'
import { runInShop } from '../../../test/support/cli/run-cli.js'
import { addFunction, defineRepeatable, signIn } from './set-up.js'

const QUIET = { monitoring: false, sweeper: { interval: Duration.hours(1) } } as const
const { cloud } = await setUpCliCloud(QUIET, (stack) => {
  stack.node.tryRemoveChild('Outbox')
  const kmsKey = new Key(stack, 'Key')
  const eventBus = new EventBus(stack, 'Bus', { eventBusName: 'company', kmsKey })
  const outbox = new TransactionalOutbox(stack, 'Outbox', { ...QUIET, source: 'shop', eventBus })
  const scope = new Stack(stack.node.root, 'Warehouse')
  const mail = outbox.addConsumer(defineRepeatable('Mail'), { handler: addFunction(stack, 'Handler') })
  outbox.addConsumer(defineRepeatable('Shipping'), { handler: addFunction(scope, 'Handler'), scope })
  const [operator, withKey] = [addFunction(stack, 'Operator'), addFunction(stack, 'WithKey')]
  for (const owner of [outbox, mail]) {
    owner.grantOperate(operator)
    owner.grantErase(operator)
    owner.grantOperate(withKey)
  }
  kmsKey.grantDecrypt(withKey)
})

it("keepers report a disabled rule, in the key's stack and in another", async () => {
  const events = new EventBridge(cloud.clientConfig)
  onTestFinished(() => events.destroy())
  const consumers = ['Shop/Outbox/Mail', 'Warehouse/Shipping']
  for (const path of consumers)
    await events.disableRule({
      EventBusName: 'company',
      Name: cloud.physicalId(`${path}/Rule`).split('|')[1],
    })
  await cloud.clock.advance('16m')
  for (const home of ['Shop/Outbox', 'Warehouse'])
    expect(JSON.stringify(cloud.logLines(`${home}/DeadLetterKeeper/Keeper`))).toMatch(
      new RegExp(`${CONSUMER_METRIC.disconnected}\\W+:1`),
    )
})

it.each([
  'doctor',
  'status',
  'list --status dead --consumer Nobody',
  'history Thing/a',
  'erase Thing/a --dry-run',
])('`%s` names the key, and no grant that the role has', async (command) => {
  await signIn(cloud, 'Shop/Operator')
  const { out, error } = await runInShop(cloud, command.split(' '))
  expect(out + error).toContain(cloud.physicalId('Shop/Key'))
  expect(out + error).toContain('key.grantDecrypt(role)')
  expect(out + error).not.toMatch(/grantOperate|grantErase/)
})

it('`doctor` finds the disabled rule once the role has the key', async () => {
  await signIn(cloud, 'Shop/WithKey')
  const { findings } = JSON.parse((await runInShop(cloud, ['doctor', '--json'])).out)
  expect(findings).toContainEqual(
    expect.objectContaining({ check: 'connections', what: expect.stringContaining('Mail') }),
  )
})
