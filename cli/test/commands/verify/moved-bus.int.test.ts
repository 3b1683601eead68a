// An app moves to another bus. The stack `Team` has a consumer, and is deployed without the outbox's stack.

import { readFileSync, writeFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { App, Stack } from 'aws-cdk-lib'
import { EventBus } from 'aws-cdk-lib/aws-events'
import type { IRole } from 'aws-cdk-lib/aws-iam'
import { Outbox } from 'serverless-outbox'
import { OutboxConsumer, TransactionalOutbox } from 'serverless-outbox/cdk'
import { afterAll, expect, it } from 'vitest'
import { startEnforcedCloud } from '../../../../local/test/support/enforced-cloud.js'
import { runInShop } from '../../../../test/support/cli/run-cli.js'
import { bundleFunction } from '../../../../test/support/cloud/bundle-function.js'
import { useShortPolls } from '../erase/short-polls.js'
import { addFunction, signIn } from '../set-up.js'
import { skipWaits } from '../skip-waits.js'
import { definitionOf } from './definitions.js'
import { countsIn, order } from './set-up.js'

useShortPolls()
const folder = await mkdtemp(join(tmpdir(), 'outbox-moved-'))
const code = join(folder, 'code')
bundleFunction(join(import.meta.dirname, 'recording-consumer.ts'), code)

/** @param sourcesOnOld the outbox's stack gets a consumer of each of these sources on the old bus */
function synth(busName: 'old' | 'company', sourcesOnOld: readonly string[] = []): string {
  const app = new App({
    outdir: join(folder, [busName, ...sourcesOnOld].join('-')),
    context: { 'aws:cdk:enable-path-metadata': true },
  })
  const [buses, shop, team] = [new Stack(app, 'Buses'), new Stack(app, 'Shop'), new Stack(app, 'Team')]
  for (const eventBusName of ['old', 'company']) new EventBus(buses, eventBusName, { eventBusName })
  shop.addDependency(buses)
  const eventBus = EventBus.fromEventBusName(shop, 'Bus', busName)
  const outbox = new TransactionalOutbox(shop, 'Outbox', {
    verify: false,
    source: 'shop',
    eventBus,
    monitoring: false,
  })
  const declared = { name: 'Shipping', types: ['Placed'], effects: 'outside' } as const
  const handler = addFunction(team, 'Handler', code)
  handler
    .addEnvironment('DECLARED', JSON.stringify(declared))
    .addEnvironment('EFFECTS', outbox.table.tableName)
  outbox.table.grant(handler, 'dynamodb:UpdateItem')
  outbox.addConsumer(definitionOf(declared), { handler })
  for (const source of sourcesOnOld)
    new OutboxConsumer(shop, `Of${source}`, definitionOf({ ...declared, name: `Of${source}` }), {
      eventBus: EventBus.fromEventBusName(shop, `BusOf${source}`, 'old'),
      sources: [source],
      handler: addFunction(shop, `HandlerOf${source}`, code),
      monitoring: false,
    })
  outbox.grantOnCall(addFunction(shop, 'OnCall').role as IRole)
  return app.synth().directory
}

const cloud = await startEnforcedCloud({ assembly: synth('old') })
const client = DynamoDBDocumentClient.from(new DynamoDBClient(cloud.clientConfig))
afterAll(async () => {
  await cloud.stop()
  client.destroy()
  await rm(folder, { recursive: true })
})

/** Does what `cdk deploy --exclusively` does. */
async function deployOnly(stack: string, assembly: string): Promise<void> {
  const path = join(assembly, 'manifest.json')
  const manifest = JSON.parse(readFileSync(path, 'utf8'))
  manifest.artifacts[stack].dependencies = [`${stack}.assets`]
  writeFileSync(path, JSON.stringify(manifest))
  await cloud.deploy(assembly, { stacks: [stack] })
  await cloud.clock.skip('10m')
}

async function publish(aggregateId: string): Promise<void> {
  const tableName = cloud.physicalId('Shop/Outbox/Table')
  const writer = new Outbox({ tableName, source: 'shop', client, clock: cloud.clock })
  await writer.transact((tx) => tx.publish(order('Placed', aggregateId, 1)))
  await cloud.clock.advance('10m')
}

async function run(words: string, role: string | null = 'Shop/OnCall') {
  await signIn(cloud, role ?? undefined)
  skipWaits(() => cloud.clock.now())
  return runInShop(cloud, words.split(' '))
}

async function verify(): Promise<object> {
  const { code, out } = await run('verify --json')
  return { code, ...countsIn(JSON.parse(out)) }
}

const moved = synth('company')

it('`verify` passes once the consumer has moved, as long as nothing is published', async () => {
  await cloud.clock.advance('6m')
  await publish('before')
  await deployOnly('Team', moved)
  expect(await verify()).toEqual({ code: 0, Shipping: { handled: 1 } })
})

it('`verify` counts what the outbox then sends to the old bus as missing', async () => {
  await publish('after')
  expect(await verify()).toEqual({ code: 1, Shipping: { handled: 1, missing: 1 } })
})

it('`doctor` calls the consumer disconnected', async () => {
  const { code, out } = await run('doctor')
  expect(out.match(/^problem.*\n.*/gm)).toEqual([
    expect.stringMatching(
      /Shipping is disconnected: it listens to the bus company.*\n.*deploy Shop and Team/,
    ),
  ])
  expect(code).toBe(1)
})

it('`status` and `erase` still look at the consumer', async () => {
  expect((await run('status')).out).toContain('consumer Shipping')
  expect((await run('erase Order/before --dry-run', null)).out).toContain('consumer Shipping')
})

it('both pass once the outbox has moved, and the event is resent', async () => {
  await deployOnly('Shop', moved)
  expect((await run('verify --resend --yes')).code).toBe(0)
  await cloud.clock.advance('2m')
  expect(await verify()).toEqual({ code: 0, Shipping: { handled: 2 } })
  const { code, out } = await run('doctor')
  expect(code, out).toBe(0)
})

it("both fail for a consumer in the outbox's stack that is on the old bus, unless it takes another source", async () => {
  await deployOnly('Shop', synth('company', ['shop', 'billing']))
  await publish('last')
  const doctor = await run('doctor', null)
  expect(doctor.out.match(/^problem.*\n.*/gm)).toEqual([
    expect.stringMatching(/Ofshop is disconnected: it listens to the bus old.*\n.*give it the outbox's bus/),
  ])
  const { code, out } = await run('verify --json', null)
  const { Ofshop, Ofbilling } = countsIn(JSON.parse(out))
  expect([doctor.code, code, Ofshop, Ofbilling]).toMatchObject([1, 1, { missing: 1 }, undefined])
})
