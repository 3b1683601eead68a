// A second app uses the table of the stack `Shop`, which no synth can see.

import { join } from 'node:path'
import { DescribeTableCommand } from '@aws-sdk/client-dynamodb'
import { App, Stack } from 'aws-cdk-lib'
import { TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { defineConsumer } from 'serverless-outbox'
import { OutboxConsumer, TransactionalOutbox } from 'serverless-outbox/cdk'
import { beforeEach, expect, it } from 'vitest'
import { setUpCliCloud } from '../../../../test/support/cli/cli-cloud.js'
import { runInShop } from '../../../../test/support/cli/run-cli.js'
import { thingHappened } from '../../../../test/support/events.js'
import { useShortPolls } from '../erase/short-polls.js'
import { addFunction, signIn } from '../set-up.js'

useShortPolls()

const define = (name: string) => defineConsumer(name, { events: [thingHappened], effects: 'outside' })

const { cloud, folder, documents, tableName } = await setUpCliCloud({ monitoring: false }, (shop, outbox) => {
  outbox.addConsumer(define('Notify'), {
    handler: addFunction(shop, 'Handler'),
    inbox: { table: outbox.table },
  })
})
beforeEach(() => signIn(cloud))

const ttlAttribute = 'obExpiresAt'
const VERIFY_ONE = ['verify', '--consumer', 'Notify', '--consumer-stack', 'Shop']
let deployments = 0

async function deployTeam(addResources: (stack: Stack) => void): Promise<void> {
  const app = new App({
    outdir: join(folder, `team-${++deployments}`),
    context: { 'aws:cdk:enable-path-metadata': true },
  })
  addResources(new Stack(app, 'Team'))
  await cloud.deploy(app.synth().directory)
  await cloud.clock.advance('10s')
}

function deployConsumer(name: string, hasOwnInbox: boolean): Promise<void> {
  return deployTeam((team) => {
    const table = TableV2.fromTableName(team, 'Table', tableName)
    new OutboxConsumer(team, 'Consumer', define(name), {
      eventBus: EventBus.fromEventBusName(team, 'Bus', cloud.physicalId('Shop/Outbox/EventBus')),
      source: 'shop',
      handler: addFunction(team, 'Handler'),
      inbox: hasOwnInbox ? undefined : { table, ttlAttribute, tableHas: { timeToLive: true } },
      monitoring: false,
    })
  })
}

async function listProblems(): Promise<string[]> {
  const { code, out } = await runInShop(cloud, ['doctor'])
  const problems = out.match(/^problem.*/gm) ?? []
  expect(code).toBe(problems.length === 0 ? 0 : 1)
  return problems
}

it.each([
  ['the same name in another table', 'Notify', true],
  ['another name in the same table', 'Audit', false],
])('`doctor` and `verify` accept a consumer with %s', async (_, name, hasOwnInbox) => {
  await deployConsumer(name, hasOwnInbox)
  expect(await listProblems()).toEqual([])
  for (const args of [['verify'], VERIFY_ONE]) expect((await runInShop(cloud, args)).code).toBe(0)
})

it('`doctor` and `verify` name both consumers that have one name in one inbox table', async () => {
  await deployConsumer('Notify', false)
  const functions = ['Shop', 'Team'].map((stack) => cloud.physicalId(`${stack}/Handler`)).join(' and ')
  const sentence = expect.stringContaining(`${functions} share the inbox of Notify in the table ${tableName}`)
  expect(await listProblems()).toContainEqual(sentence)
  const { code, out, error } = await runInShop(cloud, ['verify', '--json'])
  expect({ code, error, ...JSON.parse(out) }).toMatchObject({ code: 1, error: sentence, complete: false })
  expect(await runInShop(cloud, VERIFY_ONE)).toMatchObject({ code: 1, error: sentence })
})

it('`doctor` names both outboxes that use one table', async () => {
  const { Table } = await documents.send(new DescribeTableCommand({ TableName: tableName }))
  await deployTeam((team) => {
    const attributes = { tableName, tableStreamArn: Table?.LatestStreamArn, grantIndexPermissions: true }
    new TransactionalOutbox(team, 'Outbox', {
      verify: false,
      source: 'team',
      table: TableV2.fromTableAttributes(team, 'Table', attributes),
      tableHas: { ownerIndex: true, timeToLive: true, newImages: true },
      ttlAttribute,
      monitoring: false,
    })
  })
  const relays = ['Shop', 'Team'].map((stack) => cloud.physicalId(`${stack}/Outbox/Relay`)).join(' and ')
  expect(await listProblems()).toContainEqual(expect.stringContaining(`Their relays are ${relays}`))
})
