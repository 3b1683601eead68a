// The outbox has rows of a source that it does not list. Another outbox has taken that source over, so its consumer can
// have dead letters of both.

import { EventBridge } from '@aws-sdk/client-eventbridge'
import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { Stack } from 'aws-cdk-lib'
import { defineConsumer, defineEvent, Outbox, type OutboxEvent } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { expect, it, onTestFinished } from 'vitest'
import { z } from 'zod'
import { setUpCliCloud } from '../../../../test/support/cli/cli-cloud.js'
import { runCli } from '../../../../test/support/cli/run-cli.js'
import { editRow } from '../../../../test/support/cloud/rows.js'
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

const definition = { version: 1, aggregateType: 'Thing', schema: z.object({ text: z.string() }) }
/** No consumer subscribes to it. */
const thingNoted = defineEvent('ThingNoted', definition)
const bareThing = defineEvent('ThingHappened', { ...definition, shape: 'bare', aggregateIdPath: 'text' })

const createEvent = (aggregateId: string) => thingHappened.create({ aggregateId, data: { text: 'x' } })
const createOldEvent = (aggregateId: string) => ({
  ...createEvent(aggregateId),
  occurredAt: new Date(cloud.clock.now() - 30 * 86_400_000).toISOString(),
})

async function publishEvent(event: OutboxEvent, rowSource = source): Promise<OutboxEvent> {
  await new Outbox({ tableName, source: rowSource, client: documents, clock: cloud.clock }).transact((tx) =>
    tx.publish(event),
  )
  await cloud.clock.advance('2s')
  return event
}

const publish = (aggregateId: string, rowSource = source) => publishEvent(createEvent(aggregateId), rowSource)

async function addMessage(queue: string, body: object): Promise<void> {
  await queues.send(
    new SendMessageCommand({ QueueUrl: cloud.physicalId(queue), MessageBody: JSON.stringify(body) }),
  )
}

const addDeadLetter = (event: OutboxEvent) =>
  addMessage('Billing/Outbox/Books/DeadLetterQueue', eventBridgeEvent(event, { source }))
const addTaxLetter = (event: OutboxEvent) =>
  addMessage('Billing/Taxes/DeadLetterQueue', eventBridgeEvent(event, { source: 'taxes' }))

const notChecked = (place: string, text: string) =>
  expect.arrayContaining([{ place, why: expect.stringContaining(text) }])

/** The role `Eraser` has no grant of the consumer in that stack. */
const UNLISTED_STACK = expect.objectContaining({
  place: 'consumers without a rule in stack Billing',
  gaps: [expect.stringContaining('consumer.grantErase')],
})

async function run(words: string, role?: string) {
  await signIn(cloud, role)
  skipWaits(() => cloud.clock.now())
  const place = `--stack Shop --endpoint-url ${cloud.endpoint} --region ${cloud.region}`
  const { code, out, error } = await runCli(`${words} --json ${place}`.split(' '))
  return { code, error, ...JSON.parse(out || '{}') }
}

function openRule(path: string) {
  const events = new EventBridge(cloud.clientConfig)
  onTestFinished(() => events.destroy())
  const [EventBusName, Name] = cloud.physicalId(path).split('|')
  return { events, rule: { EventBusName, Name } }
}

const listDeadLetters = async () =>
  JSON.stringify(await run('list --consumer Books --consumer-stack Billing --status dead'))

it("succeeds beside the other outbox's dead letter of the same aggregate, and only names it", async () => {
  const theirs = createEvent('same')
  const { eventId } = await publish('same')
  await addDeadLetter(theirs)
  expect.soft(await run('history Thing/same')).toMatchObject({ events: [{ eventId }] })
  expect(await run('erase Thing/same --yes')).toMatchObject({
    code: 0,
    notChecked: notChecked('consumer Books', theirs.eventId),
  })
  expect(await run('history Thing/same')).toMatchObject({ events: [] })
  expect(await listDeadLetters()).toContain(theirs.eventId)
})

it("erases its own dead letter, and leaves the other outbox's", async () => {
  const [ours, theirs] = [await publish('both'), createEvent('both')]
  for (const event of [ours, theirs]) await addDeadLetter(event)
  expect(await run('erase Thing/both --yes --undelivered')).toMatchObject({ code: 0 })
  const left = await listDeadLetters()
  expect([left.includes(ours.eventId), left.includes(theirs.eventId)]).toEqual([false, true])
})

it('only names an old dead letter too, because its age does not show who sent it', async () => {
  const old = createOldEvent('old')
  await addDeadLetter(old)
  await publishEvent(thingNoted.create({ aggregateId: 'old', data: { text: 'x' } }))
  expect(await run('erase Thing/old --yes --undelivered')).toMatchObject({
    code: 0,
    notChecked: notChecked('consumer Books', old.eventId),
  })
  expect(await listDeadLetters()).toContain(old.eventId)
})

it('fails for a dead letter with a listed source, and says how to look at it', async () => {
  const event = createOldEvent('moved')
  await addMessage('Billing/Taxes/DeadLetterQueue', eventBridgeEvent(event, { source: listedSource }))
  await publish('moved', 'taxes')
  const { code, places } = await run('erase Thing/moved --yes --undelivered')
  const show = `outbox show --consumer Taxes --consumer-stack Billing ${event.eventId}`
  expect([code, JSON.stringify(places)]).toEqual([1, expect.stringContaining(show)])
})

it('leaves a dead letter that has the ID of its event, but another source', async () => {
  const event = await publish('forwarded', listedSource)
  await addDeadLetter(event)
  await publish('forwarded')
  expect(await run('erase Thing/forwarded --yes --undelivered')).toMatchObject({
    code: 0,
    notChecked: notChecked('consumer Books', event.eventId),
  })
  expect(await listDeadLetters()).toContain(event.eventId)
})

it("leads to a dead letter of the app's consumer after all rows have expired, and leaves it", async () => {
  const old = createOldEvent('expired')
  await addTaxLetter(old)
  for (const flags of ['--yes --undelivered', '--dry-run']) {
    const { code, otherConsumers } = await run(`erase Thing/expired ${flags}`)
    expect([code, otherConsumers]).toMatchObject([0, [{ name: 'Books' }, { name: 'Taxes' }]])
    expect(JSON.stringify(await run(otherConsumers[1].command.replace('outbox ', '')))).toContain(old.eventId)
  }
  expect(await run('erase thing/expired --yes')).toMatchObject({ code: 0, similar: [], notChecked: [] })
})

it("lists the source of a second rule among a consumer's sources", async () => {
  const { events, rule } = openRule('Billing/Taxes/Rule')
  const { EventBusName } = rule
  const { Targets } = await events.listTargetsByRule({ EventBusName, Rule: rule.Name })
  await events.putRule({ EventBusName, Name: 'Duties', EventPattern: '{"source":["duties"]}' })
  await events.putTargets({ EventBusName, Rule: 'Duties', Targets })
  expect(await run('erase Thing/none --yes')).toMatchObject({
    otherConsumers: [{ sources: [source] }, { sources: ['taxes', 'duties'] }],
  })
})

it('erases a dead letter of a consumer that no longer takes its type, and names one that left its source', async () => {
  const event = await publishEvent(thingNoted.create({ aggregateId: 'former', data: { text: 'x' } }))
  await addDeadLetter(event)
  await addMessage('Billing/Taxes/DeadLetterQueue', eventBridgeEvent(event, { source }))
  expect(await run('history Thing/former')).toMatchObject({
    events: [{ consumers: [{ name: 'Books', state: 'dead' }] }],
  })
  expect(await run('erase Thing/former --yes --undelivered')).toMatchObject({
    code: 0,
    places: expect.arrayContaining([{ place: 'consumer Books', events: 1, gaps: [] }]),
    otherConsumers: [{ name: 'Taxes' }],
  })
})

it("fails for an unreadable consumer of the events' source, even if it takes none of their types", async () => {
  await publishEvent(thingNoted.create({ aggregateId: 'unwanted', data: { text: 'x' } }))
  expect.soft(await run('history Thing/unwanted', 'Shop/Eraser')).toMatchObject({
    complete: true,
    events: [{ consumers: [] }],
    hints: expect.arrayContaining([expect.stringContaining('Books')]),
  })
  expect(await run('erase Thing/unwanted --yes', 'Shop/Eraser')).toMatchObject({
    code: 1,
    error: expect.stringMatching(/not reached +consumer Books: .*consumer\.grantErase/),
  })
})

it("erases what it can, and fails if it cannot list one of the app's stacks", async () => {
  await editRow({ documents, tableName }, await publish('renamed', listedSource), { obSource: 'old-shop' })
  expect(await run('erase Thing/renamed --yes', 'Shop/Eraser')).toMatchObject({
    code: 1,
    nothingFound: false,
    places: expect.arrayContaining([UNLISTED_STACK]),
  })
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
  const { nothingFound, places } = await run('erase Thing/listed --yes', 'Shop/Eraser')
  expect(nothingFound).toBe(false)
  expect(places.filter(({ gaps }: { gaps: string[] }) => gaps.length > 0)).toEqual([UNLISTED_STACK])
})

it("fails and keeps the row while the consumer's undelivered queue has a message", async () => {
  const event = await publish('stuck')
  await addMessage('Billing/Outbox/Books/UndeliveredQueue', eventBridgeEvent(event, { source }))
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

it('fails for a dead letter that names no aggregate only if the aggregate has a bare event', async () => {
  const bare = await publishEvent(bareThing.create({ aggregateId: 'bare', data: { text: 'bare' } }))
  await addDeadLetter(bare)
  await publish('not-bare')
  expect.soft(await run('erase Thing/bare --yes --undelivered')).toMatchObject({ code: 1, complete: false })
  expect(await run('erase Thing/not-bare --yes')).toMatchObject({
    code: 0,
    notChecked: notChecked('consumer Books', 'only if this outbox sent it for this aggregate'),
  })
})

it('shows a consumer in the history although someone has edited the type out of its rule', async () => {
  const { events, rule } = openRule('Billing/Taxes/Rule')
  const { Description } = await events.describeRule(rule)
  const EventPattern = JSON.stringify({ source: ['taxes'], 'detail-type': ['Other'] })
  await events.putRule({ ...rule, Description, EventPattern })
  await publish('edited', 'taxes')
  expect(await run('history Thing/edited')).toMatchObject({
    events: [{ consumers: [{ name: 'Taxes', state: expect.not.stringMatching('notMeant') }] }],
  })
})

it('names a stack that it cannot list, where a later run finds the consumers without a rule', async () => {
  const event = await publish('no-rule', 'taxes')
  await addTaxLetter(event)
  await addDeadLetter(await publish('no-rule'))
  for (const path of ['Billing/Taxes/Rule', 'Billing/Outbox/Books/Rule']) {
    const { events, rule } = openRule(path)
    await events.removeTargets({ EventBusName: rule.EventBusName, Rule: rule.Name, Ids: ['Target0'] })
    await events.deleteRule(rule)
  }
  const erase = 'erase Thing/no-rule --yes --undelivered'
  expect(await run(erase, 'Shop/Eraser')).toMatchObject({
    code: 1,
    places: expect.arrayContaining([UNLISTED_STACK]),
  })
  expect(await run(erase)).toMatchObject({
    otherConsumers: ['Books', 'Taxes'].map((name) => ({
      command: expect.stringContaining(`--consumer ${name} --consumer-stack Billing`),
    })),
  })
})
