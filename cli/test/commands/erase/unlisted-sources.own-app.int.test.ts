// The outbox has rows of sources that it does not list, and its own app has a consumer for each.

import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { NestedStack, Stack } from 'aws-cdk-lib'
import { defineConsumer, Outbox } from 'serverless-outbox'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { expect, it } from 'vitest'
import { setUpCliCloud } from '../../../../test/support/cli/cli-cloud.js'
import { runCli } from '../../../../test/support/cli/run-cli.js'
import { thingHappened } from '../../../../test/support/events.js'
import { addFunction, signIn } from '../set-up.js'
import { skipWaits } from '../skip-waits.js'
import { useShortPolls } from './short-polls.js'

useShortPolls()
const { cloud, documents, queues, tableName } = await setUpCliCloud({ monitoring: false }, (shop, outbox) => {
  const scopes = {
    Beside: shop,
    Apart: new Stack(shop.node.root, 'Team'),
    Below: new NestedStack(shop, 'Nested'),
  }
  for (const [name, scope] of Object.entries(scopes))
    outbox.addConsumer(defineConsumer(name, { events: [thingHappened], effects: 'repeatable' }), {
      scope,
      sources: [name],
      handler: addFunction(scope, 'Handler'),
    })
  const eraser = addFunction(shop, 'Eraser')
  outbox.grantErase(eraser)
  outbox.grantOperate(eraser)
})

async function run(words: string, role?: string) {
  await signIn(cloud, role)
  skipWaits(() => cloud.clock.now())
  const place = `--stack Shop --endpoint-url ${cloud.endpoint} --region ${cloud.region}`
  const { code, out, error } = await runCli(`${words} --json ${place}`.split(' '))
  return { code, printed: out + error, ...JSON.parse(out || '{}') }
}

it.each([
  { where: "the outbox's stack", stack: 'Shop', name: 'Beside' },
  { where: 'another stack', stack: 'Team', name: 'Apart' },
  { where: 'a nested stack', stack: 'Shop/Nested', name: 'Below' },
])('fails and keeps the row until it can read the consumer in $where', async ({ stack, name }) => {
  const event = thingHappened.create({ aggregateId: name, data: { text: 'x' } })
  await new Outbox({ tableName, source: name, client: documents, clock: cloud.clock }).transact((tx) =>
    tx.publish(event),
  )
  await cloud.clock.advance('2s')
  await queues.send(
    new SendMessageCommand({
      QueueUrl: cloud.physicalId(`${stack}/${name}/DeadLetterQueue`),
      MessageBody: JSON.stringify(eventBridgeEvent(event, { source: name })),
    }),
  )
  const listDeadLetters = async () =>
    (await run(`list --consumer ${name} --consumer-stack ${stack.split('/')[0]} --status dead`)).printed

  expect.soft(await run(`history Thing/${name}`, 'Shop/Eraser')).toMatchObject({ complete: false })
  for (const flags of ['--yes', '--yes --undelivered'])
    expect(await run(`erase Thing/${name} ${flags}`, 'Shop/Eraser')).toMatchObject({
      code: 1,
      printed: expect.stringContaining('consumer.grantErase'),
    })
  expect(await listDeadLetters()).toContain(event.eventId)

  expect(await run(`erase Thing/${name} --yes --undelivered`)).toMatchObject({ code: 0, complete: true })
  expect(await listDeadLetters()).not.toContain(event.eventId)
  expect(await run(`history Thing/${name}`)).toMatchObject({ events: [] })
})
