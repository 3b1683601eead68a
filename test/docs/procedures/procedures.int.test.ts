// Follows the pages' procedures on one app, under traffic, as the role of `grantOnCall`. Each test builds on the last.

import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { SQS } from '@aws-sdk/client-sqs'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import { afterAll, beforeEach, expect, it, vi } from 'vitest'
import { signIn } from '../../../cli/test/commands/set-up.js'
import { waitInCloudTime } from '../../../cli/test/commands/skip-waits.js'
import { systemClock } from '../../../lib/util/clock.js'
import { startEnforcedCloud } from '../../../local/test/support/enforced-cloud.js'
import { runCli } from '../../support/cli/run-cli.js'
import { avoidFullHour } from '../../support/cloud/full-hour.js'
import { shellWords } from '../../support/docs/shell.js'
import type { ConsumerSpec, Request, Written } from './definitions.js'
import { commandsIn, DEPLOY, setUpVersions, type Version } from './set-up.js'

vi.setConfig({ testTimeout: 180_000 })

const FAILURES = 'docs/guide/04-failures.md'
const CHANGE = 'docs/guide/09-change.md'
const OPERATE = 'docs/guide/10-operate.md'
const LEFTOVERS = 'docs/leftovers.md'

const mail: ConsumerSpec = {
  name: 'Mail',
  log: 'mail',
  types: ['OrderPlaced', 'PaymentDue', 'CustomerRegistered'],
}
let version: Version = {
  source: 'shop.orders',
  type: 'OrderNoted',
  reminder: 'PaymentDue',
  schemaVersion: 1,
  shipping: { name: 'Shipping', log: 'shipping', types: ['OrderPlaced', 'OrderNoted'], order: 'fromFirst' },
  others: [mail],
}

const synth = await setUpVersions()
const cloud = await startEnforcedCloud({ assembly: synth(version) })
await avoidFullHour(cloud)
const documents = DynamoDBDocument.from(new DynamoDBClient(cloud.clientConfig))
const sqs = new SQS(cloud.clientConfig)

afterAll(async () => {
  vi.restoreAllMocks()
  for (const client of [documents, sqs]) client.destroy()
  await cloud.stop()
})

beforeEach(async () => {
  await signIn(cloud, 'Shop/OnCall')
  vi.spyOn(systemClock, 'now').mockImplementation(() => cloud.clock.now())
  waitInCloudTime(cloud)
})

/** The events that must take effect. */
let written: (Written & { readonly at: number })[] = []
let order = 41

/** @returns the ID of its first event */
async function request(input: Request): Promise<string> {
  const result = await cloud.invoke('Shop/Orders', input)
  if (result.kind !== 'success') throw new Error(JSON.stringify(result))
  const events = result.payload as [Written, ...Written[]]
  written.push(...events.map((event) => ({ ...event, at: cloud.clock.now() })))
  return events[0].eventId
}

async function write(remindAt?: number): Promise<void> {
  order += 1
  await request({ order, remindAt })
}

/** The logical IDs that the last deployment changed, in order. */
let changed: string[] = []

/** After each change that affects delivery, an order's events go as far as they can before the next change. */
async function deploy(change: Partial<Version>): Promise<void> {
  version = { ...version, ...change }
  changed = []
  await cloud.deploy(synth(version), {
    onChange: async ({ logicalId, type }) => {
      changed.push(logicalId)
      if (!/::(Rule|QueuePolicy|Function|EventSourceMapping)$/.test(type)) return
      await write()
      await cloud.quiet()
    },
  })
}

/** Answers every question with yes. */
async function attempt(command: string): Promise<{ code: number; printed: string }> {
  const words = [...shellWords(command).slice(2), '--endpoint-url', cloud.endpoint, '--region', cloud.region]
  const result = await runCli(words, async () => 'y')
  return { code: result.code, printed: `$ ${command}\n${result.out}${result.error}` }
}

/** @returns all that the command printed */
async function type(command: string, expectedCode = 0): Promise<string> {
  const { code, printed } = await attempt(command)
  expect(code, printed).toBe(expectedCode)
  expect(printed).not.toMatch(/lack permission|not authorized|^unknown /m)
  return printed
}

/** An order comes in before each command. `cdk deploy` deploys the change. */
async function follow(page: string, heading: string, change?: Partial<Version>): Promise<string> {
  const commands = commandsIn(page, heading)
  expect(commands).not.toEqual([])
  let printed = ''
  for (const command of commands) {
    await write()
    await cloud.clock.advance('20s')
    if (command.startsWith('npx outbox ')) printed += await type(command)
    else if (command.startsWith('npx cdk deploy') && change !== undefined) await deploy(change)
  }
  expect(version).toMatchObject(change ?? {})
  return printed
}

/** Every consumer has had one effect for each event of its types, in its aggregate's order. */
async function expectEachOnce(): Promise<void> {
  await cloud.clock.advance('30s')
  for (const consumer of [version.shipping, ...version.others]) {
    const { log, types, formerTypes = [], until = Number.POSITIVE_INFINITY } = consumer
    const expected: Record<string, string[]> = {}
    for (const { aggregateId, eventId, eventType, at } of written)
      if ([...types, ...formerTypes].includes(eventType) && at < until)
        expected[aggregateId] = [...(expected[aggregateId] ?? []), eventId]
    const { Items = [] } = await documents.query({
      TableName: cloud.physicalId('Shop/Shipments'),
      KeyConditionExpression: 'pk = :log',
      ExpressionAttributeValues: { ':log': log },
    })
    expect(Items).not.toEqual([])
    expect(Object.fromEntries(Items.map(({ sk, seen }) => [sk, seen])), log).toEqual(expected)
  }
}

/** Looks at two dead letters, drops the second, and redrives the first. */
async function clearDeadLetters(
  [list = '', redrive = '', drop = '']: string[],
  [kept, dropped]: [string, string],
): Promise<void> {
  await write()
  const listed = await type(list)
  for (const eventId of [kept, dropped]) expect(listed).toContain(eventId)
  await type(`${drop.replace('<eventId>', dropped)} ${/--stack \S+( --consumer \S+)?/.exec(list)?.[0]}`)
  written = written.filter(({ eventId }) => eventId !== dropped)
  await write()
  await type(redrive)
}

it('the checks pass after the first deployment', async () => {
  await cloud.clock.advance('6m')
  await follow(DEPLOY, 'Deploy')
  const checks = (page: string, heading: string) =>
    commandsIn(page, heading).filter((line) => line.includes('outbox'))
  expect(checks(CHANGE, 'Changing a deployed outbox')).toEqual(checks(DEPLOY, 'Deploy'))
  expect(checks('docs/guide/11-checklist.md', 'Checklist for production')).toEqual(checks(DEPLOY, 'Deploy'))
  await expectEachOnce()
})

it('you can look around, and pause a consumer', async () => {
  await follow(OPERATE, 'Operate')
  expect(await follow(OPERATE, 'Follow one order')).toMatch(/Mail +handled/)
  await follow(OPERATE, 'Pause a consumer')
  await expectEachOnce()
})

it('the events of a purged queue are found and sent again', async () => {
  await type('npx outbox pause --consumer Mail --stack Shop')
  await write()
  await cloud.clock.advance('2m')
  await sqs.purgeQueue({ QueueUrl: cloud.physicalId('Team/Mail/Queue') })
  await type('npx outbox resume --consumer Mail --stack Shop')
  expect(await type('npx outbox verify --stack Shop', 1)).toContain(written.at(-2)?.eventId)
  await follow(OPERATE, 'Send events again')
  await expectEachOnce()
})

it("you can list, drop and redrive a consumer's dead letters", async () => {
  const rejectedUntil = cloud.clock.now() + 20_000
  const register = (customer: string) => request({ customer, rejectedUntil })
  const letters: [string, string] = [await register('c1'), await register('c2')]
  await cloud.clock.advance('30s')
  await clearDeadLetters(commandsIn(FAILURES, 'Dead letters'), letters)
  await expectEachOnce()
})

it("the same commands work on the outbox's dead letters without `--consumer`", async () => {
  const caller = 'Shop/Outbox/Relay'
  cloud.faults.inject({
    service: 'events',
    operation: 'PutEvents',
    caller,
    kind: 'partial',
    code: 'MalformedDetail',
  })
  const letters: [string, string] = [await request({ customer: 'c3' }), await request({ customer: 'c4' })]
  await cloud.clock.advance('30s')
  cloud.faults.clear()
  const commands = commandsIn(FAILURES, 'Dead letters').map((line) => line.replace(' --consumer Mail', ''))
  await clearDeadLetters(commands, letters)
  await cloud.clock.advance('5m')
  await expectEachOnce()
})

it('events get a new version, and a consumer that is deployed after the writer catches up', async () => {
  const printed = await follow(CHANGE, 'Change an event', { schemaVersion: 2 })
  expect(printed).toContain('Every published event is accounted for')
  await expectEachOnce()
})

it('one release adds an event type, and the writer goes live last', async () => {
  const shipping = { ...version.shipping, types: [...version.shipping.types, 'OrderPaid'] }
  await follow(CHANGE, 'Add an event type', { type: 'OrderPaid', shipping })
  const functions = ['Shop/ShippingFunction', 'Shop/Orders'].map((path) => cloud.logicalId(path))
  expect(changed.filter((id) => functions.includes(id))).toEqual(functions)
  await expectEachOnce()
})

it('an event type is renamed while one of its events is scheduled', async () => {
  await write(cloud.clock.now() + 3 * 60_000)
  const scheduled = written.at(-1)?.eventId
  const others = [{ ...mail, types: [...mail.types, 'PaymentBecameDue'] }]
  await follow(CHANGE, 'Add an event type', { reminder: 'PaymentBecameDue', others })
  const [listScheduled = ''] = commandsIn(CHANGE, 'Remove an event type')
  expect(await type(listScheduled)).toContain(scheduled)
  await write(cloud.clock.now() + 60_000)
  await cloud.clock.advance('8m')
  await expectEachOnce()
})

it('the old event type is removed', async () => {
  const types = ['OrderPlaced', 'PaymentBecameDue', 'CustomerRegistered']
  const others = [{ ...mail, types, formerTypes: ['PaymentDue'] }]
  expect(await follow(CHANGE, 'Remove an event type', { others })).not.toContain('Reminder/')
  await expectEachOnce()
})

it("a consumer's queues are replaced", async () => {
  const others = version.others.map((one) => ({ ...one, fifo: true as const }))
  expect(await follow(CHANGE, 'Replace or remove a consumer', { others })).toMatch(
    /Mail +0 waiting, 0 dead, 0 undelivered/,
  )
  await expectEachOnce()
})

it("a consumer's `effects` change, and a replay repeats nothing", async () => {
  const others = version.others.map((one) => ({ ...one, effects: 'outside' as const }))
  await follow(CHANGE, 'Replace or remove a consumer', { others })
  expect(await follow(CHANGE, 'Change `effects`')).toMatch(/Left out: .*\d+ handled, 1 dropped/)
  await expectEachOnce()
})

it("a new consumer gets the events that came before its queue's policy", async () => {
  const { others } = version
  const audit: ConsumerSpec = { name: 'Audit', log: 'audit', types: ['OrderPlaced'] }
  const printed = await follow(CHANGE, 'Add a consumer', { others: [...others, audit] })
  expect(printed).toMatch(/^[1-9]\d* events? sent, .* 0 kept/m)
  expect(printed).toMatch(/^Audit +\d+ handled, \d+ earlier$/m)
  expect(await follow(CHANGE, 'Replace or remove a consumer', { others })).toMatch(
    /Audit +0 waiting, 0 dead, 0 undelivered/,
  )
  await expectEachOnce()
})

it('a temporary consumer corrects past events once, and is removed', async () => {
  const { others } = version
  const repair: ConsumerSpec = {
    name: 'Repair',
    log: 'repair',
    types: ['OrderPlaced'],
    until: cloud.clock.now(),
  }
  await cloud.clock.advance('10m')
  await follow(OPERATE, 'Correct past events', { others: [...others, repair] })
  await expectEachOnce()
  const [, doctor = ''] = commandsIn(CHANGE, 'Remove an unwanted consumer')
  const queues = ['Queue', 'UndeliveredQueue'].map((id) => cloud.physicalId(`Team/Repair/${id}`))
  await deploy({ others })
  expect(await type(doctor, 1)).toMatch(/^problem +left behind .* Team-Repair/m)
  for (const QueueUrl of queues) await sqs.deleteQueue({ QueueUrl })
  await type(doctor)
  await expectEachOnce()
})

it('a new view is built from past events', async () => {
  const view: ConsumerSpec = { name: 'OrderList', log: 'list', types: ['OrderPaid'], order: 'fromFirst' }
  await follow(OPERATE, 'Build a view from past events', { others: [...version.others, view] })
  await expectEachOnce()
})

it("the on-call role can erase a person's events only with the grants for that", async () => {
  const eventId = await request({ customer: '42' })
  await cloud.clock.advance('30s')
  const [erase = ''] = commandsIn(OPERATE, "Erase a person's data")
  const history = 'npx outbox history Customer/42 --stack Shop'
  expect(await attempt(erase)).toMatchObject({ code: 1, printed: expect.stringContaining('grantErase') })
  expect(await type(history)).toContain(eventId)

  await deploy({ mayErase: true })
  await follow(OPERATE, "Erase a person's data")
  expect((await attempt(history)).printed).not.toContain(eventId)
  await expectEachOnce()
})

it('a consumer gets a new name, and its function too', async () => {
  await follow(LEFTOVERS, 'Give a consumer a new name', {
    shipping: { ...version.shipping, name: 'Dispatch' },
  })
  await expectEachOnce()
})

it('the source changes', async () => {
  await follow(LEFTOVERS, 'Change the source', { source: 'shop.sales' })
  await expectEachOnce()
  await type('npx outbox verify --stack Shop')
})

it('`resume` says that a deployment has ended the pause', async () => {
  await type('npx outbox pause --stack Shop')
  await deploy({ tag: 'bbb222' })
  expect(await type('npx outbox resume --stack Shop')).toMatch(
    /the relay's mapping, .*`outbox verify --since <time of the pause> --stack Shop/,
  )
})
