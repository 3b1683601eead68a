// Follows the pages' procedures on one app, under traffic, as the role of `grantOnCall`. Each test builds on the last.

import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { SQS } from '@aws-sdk/client-sqs'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import { afterAll, beforeEach, expect, it, vi } from 'vitest'
import { signIn } from '../../../cli/test/commands/set-up.js'
import { systemClock } from '../../../lib/util/clock.js'
import { startEnforcedCloud } from '../../../local/test/support/enforced-cloud.js'
import { runCli } from '../../support/cli/run-cli.js'
import { shellWords } from '../../support/docs/shell.js'
import type { ConsumerSpec, Written } from './definitions.js'
import { commandsIn, DEPLOY, setUpVersions, type Version } from './set-up.js'

vi.setConfig({ testTimeout: 180_000 })

const CHANGE = 'docs/guide/09-change.md'
const OPERATE = 'docs/guide/10-operate.md'
const LEFTOVERS = 'docs/leftovers.md'

const mail: ConsumerSpec = { name: 'Mail', log: 'mail', types: ['OrderPlaced', 'PaymentDue'] }
let version: Version = {
  source: 'shop.orders',
  type: 'OrderNoted',
  reminder: 'PaymentDue',
  shipping: { name: 'Shipping', log: 'shipping', types: ['OrderPlaced', 'OrderNoted'], order: 'fromFirst' },
  others: [mail],
}

const synth = await setUpVersions()
const cloud = await startEnforcedCloud({ assembly: synth(version) })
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
  vi.spyOn(systemClock, 'sleep').mockImplementation(async (time) => void (await cloud.clock.advance(time)))
})

const written: Written[] = []
let order = 41

async function write(remindAt?: number): Promise<void> {
  order += 1
  const result = await cloud.invoke('Shop/Orders', { order, remindAt })
  if (result.kind !== 'success') throw new Error(JSON.stringify(result))
  written.push(...(result.payload as Written[]))
}

/** The logical IDs that the last deployment changed, in order. */
let changed: string[] = []

async function deploy(change: Partial<Version>): Promise<void> {
  version = { ...version, ...change }
  changed = []
  await cloud.deploy(synth(version), {
    onChange: async ({ logicalId, type }) => {
      changed.push(logicalId)
      if (/::(Rule|Function|EventSourceMapping)$/.test(type)) await write()
    },
  })
}

/** Answers every question with yes. @returns all that the command printed */
async function type(command: string, code = 0): Promise<string> {
  const words = [...shellWords(command).slice(2), '--endpoint-url', cloud.endpoint, '--region', cloud.region]
  const result = await runCli(words, async () => 'y')
  const printed = `$ ${command}\n${result.out}${result.error}`
  expect(result.code, printed).toBe(code)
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
  for (const { log, types } of [version.shipping, ...version.others]) {
    const expected: Record<string, string[]> = {}
    for (const { aggregateId, eventId, eventType } of written)
      if (types.includes(eventType)) expected[aggregateId] = [...(expected[aggregateId] ?? []), eventId]
    const { Items = [] } = await documents.query({
      TableName: cloud.physicalId('Shop/Shipments'),
      KeyConditionExpression: 'pk = :log',
      ExpressionAttributeValues: { ':log': log },
    })
    expect(Items).not.toEqual([])
    expect(Object.fromEntries(Items.map(({ sk, seen }) => [sk, seen])), log).toEqual(expected)
  }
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
  expect(await follow(CHANGE, 'Rename an event type', { reminder: 'PaymentBecameDue', others })).toContain(
    scheduled,
  )
  await write(cloud.clock.now() + 60_000)
  await cloud.clock.advance('8m')
  await expectEachOnce()
})

it("a consumer's queues are replaced", async () => {
  const others = version.others.map((one) => ({ ...one, fifo: true as const }))
  expect(await follow(CHANGE, 'Replace or remove a consumer', { others })).toMatch(/Mail +0 waiting, 0 dead/)
  await expectEachOnce()
})

it('a new view is built from past events', async () => {
  const view: ConsumerSpec = { name: 'OrderList', log: 'list', types: ['OrderPaid'], order: 'fromFirst' }
  await follow(OPERATE, 'Build a view from past events', { others: [...version.others, view] })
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
  expect(await type('npx outbox resume --stack Shop')).toMatch(/the relay's mapping, .*`outbox verify`/)
})
