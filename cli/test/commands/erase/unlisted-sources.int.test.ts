// The outbox has rows of a source that it does not list. Another outbox has taken that source over, so its consumer can
// have dead letters of both.

import { EventBridge } from '@aws-sdk/client-eventbridge'
import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { Stack } from 'aws-cdk-lib'
import { defineConsumer, Outbox, type OutboxEvent } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { expect, it, onTestFinished } from 'vitest'
import { setUpCliCloud } from '../../../../test/support/cli/cli-cloud.js'
import { runCli } from '../../../../test/support/cli/run-cli.js'
import { thingHappened } from '../../../../test/support/events.js'
import { addFunction, signIn } from '../set-up.js'
import { skipWaits } from '../skip-waits.js'
import { useShortPolls } from './short-polls.js'

const source = 'billing'
const listedSource = 'shop'

useShortPolls()
const { cloud, documents, queues, tableName } = await setUpCliCloud(
  { source: listedSource, monitoring: false },
  (shop, outbox) => {
    const billing = new Stack(shop.node.root, 'Billing')
    const other = new TransactionalOutbox(billing, 'Outbox', {
      source,
      eventBus: outbox.eventBus,
      monitoring: false,
    })
    other.addConsumer(defineConsumer('Books', { events: [thingHappened], effects: 'repeatable' }), {
      handler: addFunction(billing, 'Handler'),
    })
    // With this consumer, the outbox knows that stack.
    outbox.addConsumer(defineConsumer('Taxes', { events: [thingHappened], effects: 'repeatable' }), {
      sources: ['taxes'],
      handler: addFunction(billing, 'TaxHandler'),
    })
    const eraser = addFunction(shop, 'Eraser')
    outbox.grantErase(eraser)
    outbox.grantOperate(eraser)
  },
)

const createEvent = (aggregateId: string) => thingHappened.create({ aggregateId, data: { text: 'x' } })

async function publish(aggregateId: string, rowSource = source): Promise<OutboxEvent> {
  const event = createEvent(aggregateId)
  await new Outbox({ tableName, source: rowSource, client: documents, clock: cloud.clock }).transact((tx) =>
    tx.publish(event),
  )
  await cloud.clock.advance('2s')
  return event
}

async function addDeadLetter(event: OutboxEvent): Promise<void> {
  const QueueUrl = cloud.physicalId('Billing/Outbox/Books/DeadLetterQueue')
  await queues.send(
    new SendMessageCommand({ QueueUrl, MessageBody: JSON.stringify(eventBridgeEvent(event, { source })) }),
  )
}

async function run(words: string, role?: string) {
  await signIn(cloud, role)
  skipWaits(() => cloud.clock.now())
  const place = `--stack Shop --endpoint-url ${cloud.endpoint} --region ${cloud.region}`
  const { code, out, error } = await runCli(`${words} --json ${place}`.split(' '))
  return { code, error, ...JSON.parse(out || '{}') }
}

const listDeadLetters = async () =>
  JSON.stringify(await run('list --consumer Books --consumer-stack Billing --status dead'))

it("names the other outbox's dead letter of the same aggregate, but neither shows nor erases it", async () => {
  const [{ eventId }, theirs] = [await publish('same'), createEvent('same')]
  await addDeadLetter(theirs)
  expect.soft(await run('history Thing/same')).toMatchObject({ events: [{ eventId }] })
  const result = await run('erase Thing/same --yes --undelivered')
  expect([result.code, JSON.stringify(result)]).toEqual([1, expect.stringContaining(theirs.eventId)])
  expect(await listDeadLetters()).toContain(theirs.eventId)
})

it('fails and keeps the row until its role can read that consumer', async () => {
  const event = await publish('denied')
  await addDeadLetter(event)
  expect.soft(await run('history Thing/denied', 'Shop/Eraser')).toMatchObject({
    complete: false,
    gaps: expect.arrayContaining([expect.stringContaining('Books')]),
  })
  for (const flags of ['--yes', '--yes --undelivered']) {
    const result = await run(`erase Thing/denied ${flags}`, 'Shop/Eraser')
    expect([result.code, JSON.stringify(result)]).toEqual([1, expect.stringContaining('consumer.grantErase')])
  }
  expect(await run('erase Thing/denied --yes --undelivered')).toMatchObject({ code: 0, complete: true })
  expect(await listDeadLetters()).not.toContain(event.eventId)
})

it('needs no grant for that consumer if the aggregate has no event of its source', async () => {
  await publish('listed', listedSource)
  expect(await run('erase Thing/listed --yes', 'Shop/Eraser')).toMatchObject({ code: 0, nothingFound: false })
})

it("fails and keeps the row while the consumer's undelivered queue has a message", async () => {
  const event = await publish('stuck')
  const QueueUrl = cloud.physicalId('Billing/Outbox/Books/UndeliveredQueue')
  const MessageBody = JSON.stringify(eventBridgeEvent(event, { source }))
  await queues.send(new SendMessageCommand({ QueueUrl, MessageBody }))
  expect.soft(await run('erase Thing/stuck --yes --undelivered')).toMatchObject({ code: 1 })
  expect(await run('recover Books --consumer-stack Billing --yes')).toMatchObject({ code: 0, sent: 1 })
  await cloud.clock.advance('2s')
  expect(await run('erase Thing/stuck --yes')).toMatchObject({ code: 0, nothingFound: false })
})

it('keeps a row until its dead letter is erased, so that a second run finishes the first', async () => {
  const event = await publish('twice')
  await addDeadLetter(event)
  for (const operation of ['DeleteMessage', 'DeleteMessageBatch'])
    cloud.faults.inject({ service: 'sqs', operation, kind: 'error', code: 'AccessDenied' })
  expect(await run('erase Thing/twice --yes --undelivered')).toMatchObject({ code: 1, complete: false })
  cloud.faults.clear()
  expect(await run('erase Thing/twice --yes --undelivered')).toMatchObject({ code: 0, nothingFound: false })
  expect(await listDeadLetters()).not.toContain(event.eventId)
  expect(await run('history Thing/twice')).toMatchObject({ events: [] })
})

it("keeps a row while the consumers cannot be listed, and then names the consumer's other copies", async () => {
  const event = await publish('unread')
  await addDeadLetter(event)
  cloud.faults.inject({
    service: 'events',
    operation: 'ListRules',
    kind: 'error',
    code: 'AccessDeniedException',
  })
  expect(await run('erase Thing/unread --yes --undelivered')).toMatchObject({ code: 1, complete: false })
  cloud.faults.clear()
  const { code, otherCopies } = await run('erase Thing/unread --yes --undelivered')
  expect([code, JSON.stringify(otherCopies)]).toEqual([0, expect.stringContaining('Books')])
  expect(await listDeadLetters()).not.toContain(event.eventId)
})

it("keeps a row while a consumer's stack cannot be listed, because that consumer may have lost its rule", async () => {
  const event = await publish('no-rule')
  await addDeadLetter(event)
  const events = new EventBridge(cloud.clientConfig)
  onTestFinished(() => events.destroy())
  const [EventBusName, Name] = cloud.physicalId('Billing/Outbox/Books/Rule').split('|')
  await events.removeTargets({ EventBusName, Rule: Name, Ids: ['Target0'] })
  await events.deleteRule({ EventBusName, Name })
  const erase = 'erase Thing/no-rule --yes --undelivered'
  expect(await run(erase, 'Shop/Eraser')).toMatchObject({ code: 1, complete: false })
  expect(await run(erase)).toMatchObject({ code: 0, nothingFound: false })
  expect(await listDeadLetters()).not.toContain(event.eventId)
})
