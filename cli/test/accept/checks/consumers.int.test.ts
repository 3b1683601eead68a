import { App, type CfnResource, Stack } from 'aws-cdk-lib'
import { expect, it, onTestFinished } from 'vitest'
import type { OutboxConsumer } from '../../../../lib/cdk/index.js'
import { LocalCloud } from '../../../../local/cloud/index.js'
import { useRealTime } from '../../../../test/support/time/test-time.js'
import { runCheck } from '../../../accept/check.js'
import { CONSUMER_CHECKS } from '../../../accept/checks/consumers.js'
import { CheckRun } from '../../../accept/checks/context.js'
import { addAcceptanceResources } from '../../../accept/stack.js'

useRealTime() // an acceptance run polls without a pause

it.each([
  ['pass', '$.detail.metadata.aggregateId', '3 handled'],
  // Like an EventBridge that takes the path as plain text.
  ['fail', 'plain-text', "3 handled, but the message group was plain-text instead of the aggregate's ID"],
])('consumer-fifo reports "%s" for the message group %s', async (verdict, group, actual) => {
  const app = new App()
  const stack = new Stack(app, 'Checked')
  addAcceptanceResources(stack)
  const { rule } = stack.node.findChild('Main').node.findChild('Fifo') as OutboxConsumer
  const resource = rule.node.defaultChild as CfnResource
  resource.addPropertyOverride('Targets.0.SqsParameters.MessageGroupId', group)
  const cloud = await LocalCloud.start({ assembly: app.synth().directory })
  const run = new CheckRun({
    settings: cloud.clientConfig,
    signal: new AbortController().signal,
    localClock: cloud.clock,
  })
  onTestFinished(async () => {
    run.close()
    await cloud.stop()
  })
  const check = CONSUMER_CHECKS.find(({ id }) => id === 'consumer-fifo') ?? expect.unreachable()
  const context = run.context(cloud.outputs['Checked'] ?? {})
  expect(await runCheck(check, context)).toMatchObject({ verdict, actual })
})
