// Follows docs/restore.md for a consumer's table, the outbox's and an inbox's own, in an app of three stacks.
// procedures.int.test.ts runs the `aws` commands.

import { DynamoDB } from '@aws-sdk/client-dynamodb'
import { Lambda } from '@aws-sdk/client-lambda'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import { App, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { type TableAttributesV2, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import type { ConsumerDefinition } from 'serverless-outbox'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'
import { afterAll, beforeEach, expect, it } from 'vitest'
import { useShortPolls } from '../../cli/test/commands/erase/short-polls.js'
import { addFunction, signIn } from '../../cli/test/commands/set-up.js'
import { waitInCloudTime } from '../../cli/test/commands/skip-waits.js'
import { ENVIRONMENT } from '../../lib/environment.js'
import { startEnforcedCloud } from '../../local/test/support/enforced-cloud.js'
import { definitionOf } from '../docs/procedures/definitions.js'
import { runSample, sampleWith } from '../docs/stack-samples.js'
import { runCli } from '../support/cli/run-cli.js'
import { readSections } from '../support/docs/runbook.js'
import { followCloudClock } from '../support/time/follow-cloud.js'
import { restoreTable, setUpApp } from './set-up-restore.js'

useShortPolls()

const synth = await setUpApp()
const cloud = await startEnforcedCloud({ assembly: synth({}) })
const [dynamodb, lambda] = [new DynamoDB(cloud.clientConfig), new Lambda(cloud.clientConfig)]
const documents = DynamoDBDocument.from(dynamodb)
afterAll(async () => {
  await cloud.stop()
  for (const client of [dynamodb, lambda]) client.destroy()
})
beforeEach(async () => {
  await signIn(cloud, 'Shop/OnCall')
  waitInCloudTime(cloud)
  followCloudClock(cloud)
})

async function run(command: string, code = 0): Promise<string> {
  const target = ['--stack', 'Shop', '--endpoint-url', cloud.endpoint, '--region', cloud.region]
  const ran = await runCli([...command.split(' '), ...target], async () => 'y')
  expect(ran.code, ran.error + ran.out).toBe(code)
  return ran.error + ran.out
}

async function place(...orders: number[]): Promise<void> {
  const FunctionName = cloud.physicalId('Api/Writer')
  for (const order of orders) await lambda.invoke({ FunctionName, Payload: JSON.stringify({ order }) })
  await cloud.clock.advance('10s')
}

let inboxTable: TableAttributesV2 | undefined
let outboxTable: TableAttributesV2 | undefined

/** An order's number for each time that this consumer noted it in the table that it uses now. */
async function readEffects(consumer: string): Promise<number[]> {
  const { Items = [] } = await documents.scan({
    TableName: inboxTable ? 'Shipments2' : cloud.physicalId('Shop/Shipments'),
  })
  const noted = Items.filter(({ pk }) => pk === consumer)
  return noted.flatMap(({ sk, seen }) => seen.map(() => Number(sk))).sort()
}

it('after a switch to an earlier copy, the old inbox keeps an outside effect from repeating', async () => {
  const oldTable = cloud.physicalId('Shop/Shipments')
  const [command = ''] =
    readSections('restore.md').find(({ heading }) => heading.includes('already switched'))?.commands ?? []
  const recover = command.replace(/^outbox | --stack <stack>/g, '').replace('<old table>', oldTable)
  const verify = 'verify --since 1d'
  await place(1, 2)
  inboxTable = await restoreTable(documents, oldTable, 'Shipments2')
  await place(3, 4, 5)
  await run('pause --consumer Shipping')
  await cloud.deploy(synth({ inboxTable }))
  await cloud.clock.advance('1m')

  const warning = /restored backup.*#if-you-have-already-switched-tables/
  expect(await run('doctor', 1)).toMatch(RegExp(`${warning.source}.*\\n.*outbox recover Shipping`))
  expect(await run('recover Shipping --from inbox:Shipping --dry-run')).toMatch(warning)
  expect(await run(recover.replaceAll('<consumer>', 'Mail'), 1)).toContain(
    `consumer.grantRecover(role, { from: ['inbox:${oldTable}/Mail'] })`,
  )
  await cloud.deploy(synth({ inboxTable, oldTable }))
  expect(await run(verify)).not.toContain('Every published event is accounted for')

  await run(recover.replaceAll('<consumer>', 'Mail'))
  const { Items = [] } = await documents.scan({ TableName: oldTable })
  for (const Item of Items)
    if (Item['pk'] === 'Shipping') await documents.put({ TableName: 'Shipments2', Item })
  await run(recover.replaceAll('<consumer>', 'Shipping'))
  await run('resume --consumer Shipping')
  for (const consumer of ['Mail', 'Shipping'])
    expect(await run(`replay --to ${consumer} --aggregate Order/4`, 1)).toContain(
      'already handled every event',
    )
  await cloud.clock.advance('1m')
  expect(await readEffects('Shipping')).toEqual([1, 2, 3, 4, 5])
  // The other three mails are noted in the old table.
  expect(await readEffects('Mail')).toEqual([1, 2])
  expect(await run(verify)).toContain('Every published event is accounted for')
  await dynamodb.deleteTable({ TableName: oldTable })
  expect(await run('doctor')).toMatch(/\nok +left behind /)
})

it("with the outbox's table gone, its backup deploys in the page's order", async () => {
  const oldTable = cloud.physicalId('Shop/Outbox/Table')
  outboxTable = await restoreTable(documents, oldTable, 'Orders2')
  const version = { inboxTable, outboxTable }
  await dynamodb.deleteTable({ TableName: oldTable })
  await run('pause --consumer Shipping')
  await run('pause')
  const assembly = synth(version)
  await expect(cloud.deploy(assembly)).rejects.toThrow(/export/i)
  await cloud.deploy(assembly, { stacks: ['Api'] })
  await expect(cloud.deploy(assembly)).rejects.toThrow(/RelayMapping.*Ops/)
  await cloud.deploy(synth({ ...version, grantsPause: false }), { stacks: ['Ops'] })
  await cloud.deploy(assembly)
  await run('resume')
  await run('resume --consumer Shipping')
  await place(7)
  expect((await readEffects('Shipping')).filter((order) => order > 5)).toEqual([7])
  expect(await run('doctor')).toMatch(/\nok +mapping source /)

  expect(await run('verify', 1)).toContain("may be in the outbox's former table, which was not checked")
  await cloud.clock.skip('20m')
  await run('verify --since 1m')
})

it("a consumer's own inbox is restored with the page's sample, and `recover` names `inbox.keys` without it", async () => {
  const oldTable = cloud.physicalId('Shop/Outbox/Notify/Inbox')
  const table = await restoreTable(documents, oldTable, 'Notified2')
  await place(8)
  await run('pause --consumer Notify')
  await place(9)
  const code = sampleWith('docs/restore.md', "keys: { partitionKey: 'pk' }")
  const recover = `recover Notify --from inbox:${oldTable}/Notify`

  await cloud.deploy(
    synth({ inboxTable, outboxTable, ownInbox: { table, code: code.replace(/, keys: .*? }/, '') } }),
  )
  expect(await run(recover, 1)).toContain("`inbox.keys` (pk and sk) don't match the key of table Notified2")

  await cloud.deploy(synth({ inboxTable, outboxTable, oldTable, ownInbox: { table, code } }))
  await run(recover)
  await run('resume --consumer Notify')
  expect(await run('replay --to Notify --aggregate Order/8', 1)).toContain('already handled every event')
  await cloud.clock.advance('5m')
  expect((await readEffects('Notify')).filter((order) => order > 7)).toEqual([8, 9])
  expect(await run('status')).toMatch(/consumer Notify +0 waiting, 0 dead/)
})

it("an inbox in the outbox's table needs no change for the page's import", () => {
  const stack = new Stack(new App(), 'Shop')
  const tableArn = 'arn:aws:dynamodb:eu-west-1:111111111111:table/Orders2'
  const code = `${sampleWith('docs/restore.md', 'fromTableAttributes')}; return outbox`
  const outbox = runSample<TransactionalOutbox>(stack, code, {
    TableV2,
    tableArn,
    tableStreamArn: `${tableArn}/stream/2026-11-30T12:00:00.000`,
    yourProps: { source: 'shop', monitoring: false },
  })
  const mail = definitionOf({ name: 'Mail', log: 'Mail', types: ['OrderPlaced'], effects: 'outside' })
  outbox.addConsumer<ConsumerDefinition>(mail, {
    handler: addFunction(stack, 'Mail'),
    inbox: { table: outbox.table },
  })
  Template.fromStack(stack).hasResourceProperties('AWS::Lambda::Function', {
    Environment: {
      Variables: { [ENVIRONMENT.inboxTableName]: 'Orders2', [ENVIRONMENT.inboxTtlAttribute]: 'obExpiresAt' },
    },
  })
})
