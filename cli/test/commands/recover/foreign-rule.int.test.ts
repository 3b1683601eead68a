// The outbox uses a v2 bus, and the app's other consumers have rules on another service's classic bus.

import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { Stack } from 'aws-cdk-lib'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { defineConsumer } from 'serverless-outbox'
import { OutboxConsumer } from 'serverless-outbox/cdk'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { expect, it } from 'vitest'
import { setUpCliCloud } from '../../../../test/support/cli/cli-cloud.js'
import { runCli } from '../../../../test/support/cli/run-cli.js'
import { thingHappened } from '../../../../test/support/events.js'
import { useShortPolls } from '../erase/short-polls.js'
import { addFunction, signIn } from '../set-up.js'
import { skipWaits } from '../skip-waits.js'

const define = (name: string) => defineConsumer(name, { events: [thingHappened], effects: 'repeatable' })

useShortPolls()
const { cloud, queues } = await setUpCliCloud({ monitoring: false, customEventBus: true }, (shop, outbox) => {
  const depot = new Stack(shop.node.root, 'Depot')
  const eventBus = new EventBus(shop, 'Bank')
  for (const [name, stack] of Object.entries({ Mail: shop, Audit: shop, Books: depot }))
    new OutboxConsumer(stack, name, define(name), {
      eventBus,
      source: 'bank',
      handler: addFunction(stack, `${name}Handler`),
      monitoring: {},
    })
  outbox.addConsumer(define('Audit'), { handler: addFunction(depot, 'Namesake'), scope: depot })
})

it.each([
  ['Mail', 'Shop/Mail'],
  ['Audit --consumer-stack Shop', 'Shop/Audit'],
  ['Books --consumer-stack Depot', 'Depot/Books'],
])('recover %s sends what the rule of %s could not deliver', async (words, path) => {
  const event = eventBridgeEvent(thingHappened.create({ aggregateId: '1', data: { text: 'x' } }), {
    source: 'bank',
  })
  const QueueUrl = cloud.physicalId(`${path}/UndeliveredQueue`)
  await queues.send(new SendMessageCommand({ QueueUrl, MessageBody: JSON.stringify(event) }))
  await signIn(cloud)
  skipWaits(() => cloud.clock.now())
  const place = `--stack Shop --endpoint-url ${cloud.endpoint} --region ${cloud.region}`
  expect(await runCli(`recover ${words} --yes ${place}`.split(' '))).toMatchObject({
    code: 0,
    out: expect.stringContaining('1 event sent, 1 record deleted, 0 kept'),
  })
})

it("recover chooses the outbox's consumer, and not the one with that name in the outbox's stack", async () => {
  const QueueUrl = cloud.physicalId('Depot/Audit/UndeliveredQueue')
  await queues.send(new SendMessageCommand({ QueueUrl, MessageBody: '{}' }))
  await signIn(cloud)
  const place = `--stack Shop --endpoint-url ${cloud.endpoint} --region ${cloud.region}`
  expect(await runCli(`recover Audit --dry-run --json ${place}`.split(' '))).toMatchObject({
    code: 0,
    out: expect.stringMatching(/"records": ?1/),
  })
})
