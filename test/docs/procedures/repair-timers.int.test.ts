// Follows docs/restore.md to repair deleted orders, while their timers keep falling due. The operator does only what the
// steps say. The other procedures' app keeps no item for an order, so this test has a shop of its own.
//
//   minute  0  `reminded` is placed. It gets its reminder in minute 5, and its deadline is in minute 15.
//   minute  7  `silent` is placed. The copy is from this time. Then both orders are deleted.
//   minute 18  `willing` and `unpaid` are placed. Their deadlines pass while the writer is stopped.
//   minute 26  The repair starts. The restore takes 20 minutes.

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DynamoDB } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import { App, Duration, Stack } from 'aws-cdk-lib'
import type { IRole } from 'aws-cdk-lib/aws-iam'
import { type ConsumerDefinition, Outbox } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { addFunction, signIn } from '../../../cli/test/commands/set-up.js'
import { waitInCloudTime } from '../../../cli/test/commands/skip-waits.js'
import { copyBack } from '../../../examples/recipes/copy-back/copy-back.js'
import { MINUTE } from '../../../local/cloud/time/clock.js'
import { startEnforcedCloud } from '../../../local/test/support/enforced-cloud.js'
import { runAwsCli } from '../../operations/aws-cli.js'
import { REPAIRS } from '../../operations/headings.js'
import { copyTable } from '../../operations/set-up-restore.js'
import { runCli } from '../../support/cli/run-cli.js'
import { bundleFunction } from '../../support/cloud/bundle-function.js'
import { commandsOf } from '../../support/docs/runbook.js'
import { shellWords } from '../../support/docs/shell.js'
import { followCloudClock } from '../../support/time/follow-cloud.js'
import { sectionOf, stepsOf } from './steps.js'
import { expiry, keyOf, type Request, reminders, setTimer } from './timer-shop.js'

const COPY = 'Shop-Copy'
const DELETED = ['reminded', 'silent']

function synth(folder: string): string {
  const code = join(folder, 'code')
  bundleFunction('test/docs/procedures/timer-shop.ts', code)
  const app = new App({ outdir: join(folder, 'out'), context: { 'aws:cdk:enable-path-metadata': true } })
  const stack = new Stack(app, 'Shop')
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    verify: false,
    source: 'shop',
    monitoring: false,
  })
  outbox.grantReadWrite(addFunction(stack, 'Writer', code, Duration.seconds(30)))
  for (const definition of [reminders, expiry]) {
    const handler = addFunction(stack, `${definition.name}Function`, code, Duration.seconds(30))
    outbox.addConsumer<ConsumerDefinition>(definition, { handler, inbox: { table: outbox.table } })
    outbox.grantReadWrite(handler.addEnvironment('CONSUMER', definition.name))
  }
  outbox.grantOnCall(addFunction(stack, 'OnCall').role as IRole)
  return app.synth().directory
}

const folder = await mkdtemp(join(tmpdir(), 'outbox-timers-'))
const cloud = await startEnforcedCloud({ assembly: synth(folder) })
const client = DynamoDBDocument.from(new DynamoDB(cloud.clientConfig))
const TableName = cloud.physicalId('Shop/Outbox/Table')
afterAll(async () => {
  client.destroy()
  await cloud.stop()
  await rm(folder, { recursive: true })
})

/** @returns whether the writer accepted the request */
function request(action: Request['action'], id: string): Promise<boolean> {
  return cloud.invoke('Shop/Writer', { action, id }).then(
    ({ kind }) => kind === 'success',
    () => false,
  )
}

async function readOrder(id: string): Promise<string> {
  const { Item: order } = await client.get({ TableName, Key: keyOf('ORDER', id) })
  const { Item: sent } = await client.get({ TableName, Key: keyOf('MAILS', id) })
  return `${order?.['status']}, reminders: ${sent?.['mails'] ?? 0}`
}

const NAMES: Readonly<Record<string, string>> = {
  stack: 'Shop',
  writer: cloud.physicalId('Shop/Writer'),
  table: TableName,
  copy: COPY,
  time: '2026-11-30T12:00:00Z',
}

/** @returns what an `outbox` command printed */
async function type(command: string, names: Readonly<Record<string, string>> = {}): Promise<string> {
  const filled = command.replace(/<([^>]+)>/g, (text, name) => names[name] ?? NAMES[name] ?? text)
  const [program, ...words] = shellWords(filled)
  if (program === 'aws') {
    await runAwsCli(cloud, words, { 'dynamodb restore-table-to-point-in-time': restore })
    return ''
  }
  await signIn(cloud, 'Shop/OnCall')
  const target = ['--endpoint-url', cloud.endpoint, '--region', cloud.region]
  const { code, out, error } = await runCli([...words, ...target], async () => 'y')
  expect(code, `${filled}\n${out}${error}`).toBe(0)
  return out
}

/** The copy exists already. A customer tries to pay while the operator waits for it. */
async function restore(): Promise<void> {
  expect(await request('pay', 'willing')).toBe(false)
  await cloud.clock.skip('20m')
}

async function copyOrdersBack(): Promise<void> {
  const log = vi.spyOn(console, 'log').mockImplementation(() => {})
  onTestFinished(() => log.mockRestore())
  await copyBack({
    client,
    tableName: TableName,
    backupName: COPY,
    select: (old) => old['pk'].startsWith('ORDER#'),
    repair: (old, live) => live ?? old,
    write: true,
  })
}

/** Sets those timers again that the page's command shows as handled since the damage. */
async function setLostTimers(history: string, damagedAt: number): Promise<void> {
  const outbox = new Outbox({ client, clock: cloud.clock, tableName: TableName, source: 'shop' })
  for (const id of DELETED) {
    const printed = await type(history, { 'Type/id': `Order/${id}` })
    for (const event of printed.split(/^(?=\d)/m)) {
      const [, eventType = ''] = event.split(/ +/)
      const handledAt = /^ +\w+ +handled .*?(\d{4}-\S+Z)/m.exec(event)?.[1]
      if (handledAt !== undefined && Date.parse(handledAt) >= damagedAt)
        await outbox.transact((tx) => setTimer(tx, eventType, id, cloud.clock.now()))
    }
  }
}

it('after a repair, a deleted order still expires, a customer can still pay, and no reminder is sent twice', async () => {
  followCloudClock(cloud)
  // `resume` waits for a mapping, which changes its state only while the cloud's time passes.
  waitInCloudTime(cloud)
  await cloud.clock.skip('6m')
  await request('place', 'reminded')
  await cloud.clock.skip('7m')
  await request('place', 'silent')
  await copyTable(client, TableName, COPY)
  const damagedAt = cloud.clock.now()
  for (const id of DELETED) await client.delete({ TableName, Key: keyOf('ORDER', id) })
  await cloud.clock.skip('11m')
  for (const id of ['willing', 'unpaid']) await request('place', id)
  await cloud.clock.skip('8m')

  const stoppedAt = cloud.clock.now()
  let payAt: number | undefined
  /** The customer comes back five minutes after the writer, whatever the operator is doing. */
  const wait = async (duration: number): Promise<void> => {
    const end = cloud.clock.now() + duration
    if (payAt !== undefined && payAt <= end) {
      await cloud.clock.skip(payAt - cloud.clock.now())
      await request('pay', 'willing')
      payAt = undefined
    }
    await cloud.clock.skip(end - cloud.clock.now())
  }
  const paragraphs = stepsOf(sectionOf('docs/restore.md', REPAIRS[0])).flatMap((step) =>
    step.split(/\n\n(?! *```)/),
  )
  for (const text of paragraphs) {
    if (text.includes('`write: true`')) await copyOrdersBack()
    if (text.includes('as long as the writers were stopped')) await wait(cloud.clock.now() - stoppedAt)
    for (const command of commandsOf(text)) {
      if (command.startsWith('outbox history')) await setLostTimers(command, damagedAt)
      else await type(command, { consumer: reminders.name, 'deadline consumer': expiry.name })
      if (command.includes('delete-function-concurrency')) payAt = cloud.clock.now() + 5 * MINUTE
    }
  }
  await wait(20 * MINUTE)

  const outcomes: Record<string, string> = {}
  for (const id of [...DELETED, 'willing', 'unpaid']) outcomes[id] = await readOrder(id)
  expect(outcomes).toEqual({
    reminded: 'cancelled, reminders: 1',
    silent: 'cancelled, reminders: 1',
    willing: 'paid, reminders: 1',
    unpaid: 'cancelled, reminders: 1',
  })
})
