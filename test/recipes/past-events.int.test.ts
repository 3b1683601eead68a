// The pages that go back to past events must find all of them: those of a second service, those that were scheduled
// weeks ahead, and those with a type's former name. The commands come from the pages.

import { readFileSync } from 'node:fs'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import { type App, Stack } from 'aws-cdk-lib'
import { defineEvent, Outbox, type OutboxEvent } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { afterAll, expect, it, vi } from 'vitest'
import * as z from 'zod'
import { useShortPolls } from '../../cli/test/commands/erase/short-polls.js'
import { skipWaits } from '../../cli/test/commands/skip-waits.js'
import { pointsEarned } from '../../examples/recipes/rebuild-a-view/definitions.js'
import { parcelSent } from '../../examples/recipes/repair/definitions.js'
import { addRepair } from '../../examples/recipes/repair/stack.js'
import { addGuideStack, type GuideStack, pageFunction } from '../patterns/guide-stack.js'
import { checkoutPath } from '../support/checkout-path.js'
import { runCli } from '../support/cli/run-cli.js'
import { setUpRecipes, synth } from './set-up.js'

const DAY = 86_400_000

useShortPolls()

function addServices(app: App): GuideStack {
  const shop = addGuideStack(app, { source: 'shop', archive: true, monitoring: false })
  const props = {
    source: 'billing',
    monitoring: false,
    eventBus: shop.outbox.eventBus,
  } as const
  new TransactionalOutbox(new Stack(app, 'Billing'), 'Outbox', props)
  return shop
}

function addServicesWithRepair(app: App): void {
  const { stack, outbox, table } = addServices(app)
  const code = "export { handler } from '../../examples/recipes/repair/repair.js'"
  addRepair(outbox, table, pageFunction(stack, 'Repair', code))
}

const cloud = await setUpRecipes(addServices)
const db = DynamoDBDocument.from(new DynamoDBClient(cloud.clientConfig))

afterAll(async () => {
  db.destroy()
  await cloud.stop()
})

/** Creates the event at the cloud's time, which is not the time of this process. */
async function publish(stack: string, create: () => OutboxEvent): Promise<void> {
  vi.setSystemTime(cloud.clock.now())
  const event = create()
  vi.useRealTimers()
  const tableName = cloud.physicalId(`${stack}/Outbox/Table`)
  const outbox = new Outbox({ client: db, clock: cloud.clock, source: stack.toLowerCase(), tableName })
  await outbox.transact((tx) => tx.publish(event))
  await cloud.quiet()
}

/** The sweeper sends the events that are due, and archives those that were published over a week ago. */
async function sweepAfter(duration: string): Promise<void> {
  cloud.clock.jump(duration)
  await cloud.invoke('Shop/Outbox/Sweeper', {})
  await cloud.quiet()
}

async function readOutboxTable(stack: string): Promise<string> {
  return JSON.stringify((await db.scan({ TableName: cloud.physicalId(`${stack}/Outbox/Table`) })).Items)
}

const REBUILD = 'examples/recipes/rebuild-a-view/README.md'
const REPAIR = 'examples/recipes/repair/README.md'

function readSection(page: string, heading: string): string {
  const sections = readFileSync(checkoutPath(page), 'utf8').split(/^#+ /m)
  return sections.find((text) => text.startsWith(`${heading}\n`)) ?? expect.unreachable(`No "${heading}"`)
}

function commandsIn(text: string, name: string): string[] {
  return text.match(new RegExp(`(?<=npx outbox )${name} [^\`\n]+`, 'g')) ?? []
}

/** Runs a command at the cloud's time, and expects it to succeed. */
async function run(command: string): Promise<{ out: string; error: string }> {
  vi.stubEnv('AWS_ACCESS_KEY_ID', cloud.clientConfig.credentials.accessKeyId)
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', cloud.clientConfig.credentials.secretAccessKey)
  skipWaits(() => cloud.clock.now())
  const words = [...command.split(' '), '--endpoint-url', cloud.endpoint, '--region', cloud.region]
  const { code, out, error } = await runCli(words, async () => 'y')
  expect(code, `${command}\n${error}${out}`).toBe(0)
  await cloud.quiet()
  return { out, error }
}

it("the steps for a person's request erase the events of both services", async () => {
  const addressChanged = defineEvent('AddressChanged', {
    version: 1,
    aggregateType: 'Customer',
    schema: z.object({ street: z.string() }),
  })
  const stacks = ['Shop', 'Billing']
  for (const stack of stacks)
    await publish(stack, () => addressChanged.create({ aggregateId: '42', data: { street: 'Elm Street' } }))

  const stacksWithAddress: string[][] = []
  for (const command of commandsIn(readSection('docs/personal-data.md', 'Erase an aggregate'), 'erase')) {
    await run(command)
    const tables = await Promise.all(stacks.map(readOutboxTable))
    stacksWithAddress.push(stacks.filter((_, at) => tables[at]?.includes('Elm Street')))
  }
  expect(stacksWithAddress).toEqual([['Billing'], []])
})

it("the check of a rebuilt view lists a type's former name, which only the archive has", async () => {
  const pointsAdded = defineEvent('PointsAdded', {
    version: 1,
    aggregateType: 'Customer',
    schema: z.object({ points: z.int() }),
  })
  await publish('Shop', () =>
    pointsAdded.create({ aggregateId: 'ann', aggregateVersion: 1, data: { points: 5 } }),
  )
  await sweepAfter('8d')
  expect(await readOutboxTable('Shop')).not.toContain('PointsAdded')
  await publish('Shop', () =>
    pointsEarned.create({ aggregateId: 'ann', aggregateVersion: 2, data: { points: 7 } }),
  )
  await cloud.clock.advance('1m')

  const commands = commandsIn(readSection(REBUILD, 'Check that it is complete'), 'replay')
  expect(commands).toEqual([expect.stringContaining('--dry-run')])
  const { out: types } = await run(String(commands[0]))
  expect(types).toMatch(/^PointsAdded +1$/m)
  expect(types).toMatch(/^PointsEarned +1$/m)
})

it("a rebuilt view's table has point-in-time recovery, so that the runbook can restore it", () => {
  expect(readFileSync(checkoutPath('examples/recipes/rebuild-a-view/stack.ts'), 'utf8')).toContain(
    'pointInTimeRecoveryEnabled: true',
  )
})

function replayToRepair(since: string): ReturnType<typeof run> {
  const [replay = ''] = commandsIn(readSection(REPAIR, 'Run it'), 'replay')
  return run(`${replay.replace(/--since \S+/, `--since ${since}`)} --json`)
}

it('a repair ten days after the bug reaches the archived events that were scheduled up to 21 days ahead', async () => {
  const TableName = cloud.physicalId('Shop/Table')
  const bugDeployedAt = cloud.clock.now() + 21 * DAY
  async function sendParcel(aggregateId: string, dueAt?: number): Promise<void> {
    await publish('Shop', () => {
      const availableAt = dueAt === undefined ? undefined : new Date(dueAt)
      return parcelSent.create({ aggregateId, availableAt, data: { price: 20, postage: 5 } })
    })
    await db.put({ TableName, Item: { pk: `INVOICE#${aggregateId}`, sk: 'INVOICE', amount: 20 } })
  }
  await sendParcel('three-weeks-ahead', bugDeployedAt)
  cloud.clock.jump('14d')
  await sendParcel('one-week-ahead', bugDeployedAt)
  await sweepAfter('7d 1m')
  await sendParcel('not-scheduled')
  await sweepAfter('10d')
  expect(await readOutboxTable('Shop')).not.toContain('ParcelSent')
  await cloud.deploy(synth(addServicesWithRepair))
  // Time stands still during a deployment, so a replay could otherwise seem to be from before its end.
  cloud.clock.jump('1m')

  async function repairSince(since: string): Promise<unknown[]> {
    await replayToRepair(since)
    const { Items = [] } = await db.scan({ TableName })
    return Items.filter(({ amount }) => amount === 25).map(({ pk }) => pk)
  }
  // This goes back by `giveUpAfter` and by a day in the queue, but not by the delay.
  expect(await repairSince('12d')).toEqual(['INVOICE#not-scheduled'])
  const example = /`--since (\d+d)`/.exec(readSection(REPAIR, 'How far to go back'))
  expect(await repairSince(example?.[1] ?? '12d')).toHaveLength(3)
})

// This continues the test above, whose three events are older than the consumer.
it('a second replay leaves out what the inbox has forgotten of the first one, unless it has --include-old', async () => {
  const warning = 'its inbox has forgotten what a replay sent it before '
  const soon = await replayToRepair('365d')
  expect(JSON.parse(soon.out)).toMatchObject({ sent: 0, leftOut: { handled: 3 } })
  expect(soon.error).not.toContain(warning)

  await cloud.clock.skip('38d')
  const late = await replayToRepair('365d')
  expect(JSON.parse(late.out)).toMatchObject({ sent: 0, leftOut: { maybeHandled: 3 } })
  expect(late.error).toContain(warning)
  expect(JSON.parse((await replayToRepair('365d --include-old')).out)).toMatchObject({ sent: 3 })
})
