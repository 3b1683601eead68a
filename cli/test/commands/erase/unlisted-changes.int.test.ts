// Consumers of unlisted sources, after a deployment or a person has changed them.

import { join } from 'node:path'
import { EventBridge } from '@aws-sdk/client-eventbridge'
import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { App, Stack } from 'aws-cdk-lib'
import { defineEvent, Outbox, type OutboxEvent } from 'serverless-outbox'
import { OutboxConsumer, TransactionalOutbox } from 'serverless-outbox/cdk'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { expect, it, onTestFinished } from 'vitest'
import { setUpCliCloud } from '../../../../test/support/cli/cli-cloud.js'
import { runCli } from '../../../../test/support/cli/run-cli.js'
import { thingHappened } from '../../../../test/support/events.js'
import { addFunction, defineRepeatable, signIn } from '../set-up.js'
import { skipWaits } from '../skip-waits.js'
import { useShortPolls } from './short-polls.js'

const props = { source: 'shop', monitoring: false, verify: false } as const

function addConsumers(shop: Stack, { eventBus }: TransactionalOutbox, isFifo = false): void {
  const add = (stack: Stack, name: string, source: string, type: string) => {
    const event = defineEvent(type, { version: 1, aggregateType: 'Thing', schema: thingHappened.schema })
    new OutboxConsumer(stack, name, defineRepeatable(name, event), {
      eventBus,
      source,
      handler: addFunction(stack, `HandlerOf${name}`),
      fifo: isFifo && stack !== shop,
      monitoring: {},
    })
  }
  const shipping = new Stack(shop.node.root, 'Shipping')
  add(shipping, 'Parcels', 'parcels', 'ThingHappened')
  add(shipping, 'Returns', 'returns', 'Forwarded')
  add(shipping, 'Labels', 'labels', 'ThingHappened')
  if (!isFifo) add(shipping, 'SupplierLabels', 'suppliers', 'ThingHappened')
  add(shop, 'Mail', 'mail', 'ThingHappened')
}

useShortPolls()
const { cloud, folder, documents, queues, tableName } = await setUpCliCloud(props, addConsumers)
const findQueue = (consumer: string) => cloud.physicalId(`${consumer}/DeadLetterQueue`)
const former = {
  parcels: findQueue('Shipping/Parcels'),
  returns: findQueue('Shipping/Returns'),
  suppliers: findQueue('Shipping/SupplierLabels'),
}
const app = new App({ outdir: join(folder, 'fifo'), context: { 'aws:cdk:enable-path-metadata': true } })
const shop = new Stack(app, 'Shop')
addConsumers(shop, new TransactionalOutbox(shop, 'Outbox', props), true)
await cloud.deploy(app.synth().directory)

const createEvent = (aggregateId: string) => thingHappened.create({ aggregateId, data: { text: 'x' } })

async function publish(aggregateId: string, source: string): Promise<OutboxEvent> {
  const event = createEvent(aggregateId)
  await new Outbox({ tableName, source, client: documents, clock: cloud.clock }).transact((tx) =>
    tx.publish(event),
  )
  return event
}

async function addMessage(QueueUrl: string, body: unknown): Promise<void> {
  const fifo = QueueUrl.endsWith('.fifo') && { MessageGroupId: 'group', MessageDeduplicationId: 'one' }
  await queues.send(new SendMessageCommand({ QueueUrl, MessageBody: JSON.stringify(body), ...fifo }))
  await cloud.clock.advance('61s')
}

async function run(words: string) {
  await signIn(cloud)
  skipWaits(() => cloud.clock.now())
  const place = `--stack Shop --endpoint-url ${cloud.endpoint} --region ${cloud.region}`
  return runCli(`${words} ${place}`.split(' '))
}

it('only names the former queue of a consumer that takes none of the events', async () => {
  await publish('other', 'returns')
  await addMessage(former.returns, {})
  const { code, out } = await run('erase Thing/other --yes')
  expect([code, out]).toEqual([0, expect.stringMatching(/^not checked .*ReturnsDeadLetterQueue/m)])
})

it('only names a former queue whose name alone suggests a consumer that takes the events', async () => {
  await publish('guessed', 'labels')
  await addMessage(former.suppliers, {})
  const { code, out } = await run('erase Thing/guessed --yes')
  expect(out).toMatch(/^not checked .*SupplierLabels.* If Labels took its place, run/m)
  expect([code, out]).toEqual([0, expect.stringMatching(/^table +1$/m)])
})

it('keeps the row until the former queue of a consumer that takes it is recovered', async () => {
  const event = await publish('left', 'parcels')
  await addMessage(former.parcels, eventBridgeEvent(event, { source: 'parcels' }))
  const { code, out } = await run('erase Thing/left --yes --undelivered')
  expect(code).toBe(1)
  const [, recover] = /`outbox (recover .*?) --stack/.exec(out) ?? []
  expect(await run(`${recover} --yes`)).toMatchObject({ code: 0 })
  await cloud.clock.advance('61s')
  expect((await run('erase Thing/left --yes --undelivered')).out).toContain('Erased the events')
})

it("keeps only the rows of the aggregate whose source leads to a consumer's former queue", async () => {
  await publish('listed', 'shop')
  await publish('kept', 'parcels')
  await addMessage(former.parcels, {})
  const { code, out } = await run('erase Thing/listed Thing/kept --yes')
  expect([code, out.match(/(?<=^table +)\d/gm)]).toEqual([1, ['1', '0']])
  expect(out).toMatch(/Thing\/kept is not complete.*\nErased the events of 1 of 2 aggregates. Not complete/)
})

it('leaves a letter without a source that has the ID of its event, but another type', async () => {
  const event = await publish('forwarded', 'returns')
  await addMessage(
    findQueue('Shipping/Returns'),
    eventBridgeEvent({ ...event, eventType: 'Forwarded' }).detail,
  )
  expect(await run('erase Thing/forwarded --yes --undelivered')).toMatchObject({ code: 0 })
  expect((await run('list --status dead --consumer Returns --consumer-stack Shipping')).out).toContain(
    event.eventId,
  )
})

it("searches a consumer without a rule beside the stack's only outbox, whatever its source", async () => {
  const event = createEvent('cut')
  await addMessage(findQueue('Shop/Mail'), eventBridgeEvent(event, { source: 'mail' }))
  const events = new EventBridge(cloud.clientConfig)
  onTestFinished(() => events.destroy())
  const [EventBusName, Name] = cloud.physicalId('Shop/Mail/Rule').split('|')
  await events.removeTargets({ EventBusName, Rule: Name, Ids: ['Target0'] })
  await events.deleteRule({ EventBusName, Name })
  const { code, out } = await run('erase Thing/cut --dry-run')
  expect([code, out]).toEqual([1, expect.stringContaining(event.eventId)])
})
