// Answers each question in the runbook's first table with its command, on a default stack, as the on-call role.
import { mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { App, Duration, Stack } from 'aws-cdk-lib'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { Outbox } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { afterAll, beforeEach, expect, it } from 'vitest'
import { useShortPolls } from '../../cli/test/commands/erase/short-polls.js'
import { addFunction, signIn } from '../../cli/test/commands/set-up.js'
import { waitInCloudTime } from '../../cli/test/commands/skip-waits.js'
import { startEnforcedCloud } from '../../local/test/support/enforced-cloud.js'
import { runCli } from '../support/cli/run-cli.js'
import { bundleFunction } from '../support/cloud/bundle-function.js'
import { shellWords } from '../support/docs/shell.js'
import { followCloudClock } from '../support/time/follow-cloud.js'
import { mail, orderPlaced } from './guide-shop-events.js'

useShortPolls()

const HANDLER = `
  import { createConsumer, PermanentError } from 'serverless-outbox'
  import { mail } from './guide-shop-events.js'

  export const handler = createConsumer(mail, {
    OrderPlaced: async ({ aggregateId, eventId }) => {
      if (process.env.RELEASE === 'bad') return
      const headers = { 'Idempotency-Key': eventId }
      const { ok, status } = await fetch('https://mail.test/send', { method: 'POST', headers, body: aggregateId })
      if (status === 422) throw new PermanentError('AddressRejected')
      if (!ok) throw new Error('The provider is down')
    },
  })`

const code = mkdtempSync(join(tmpdir(), 'outbox-questions-'))
bundleFunction({ contents: HANDLER, resolveDir: import.meta.dirname }, code)

function synth(release: 'good' | 'bad'): string {
  const app = new App({ context: { 'aws:cdk:enable-path-metadata': true } })
  const stack = new Stack(app, 'Shop')
  const monitoring = { topic: new Topic(stack, 'Alarms') }
  const construct = new TransactionalOutbox(stack, 'Outbox', { source: 'shop', monitoring })
  const handler = addFunction(stack, 'Mailer', code, Duration.seconds(10)).addEnvironment('RELEASE', release)
  construct.addConsumer(mail, { handler, inbox: { table: construct.table } })
  // The local cloud hands out only the credentials of a function's role.
  construct.grantOnCall(addFunction(stack, 'OnCall').role ?? expect.unreachable())
  return app.synth().directory
}

/** It ignores idempotency keys, so that each repeated call shows in `mailed`. */
const provider = { isDown: false, mailed: [] as string[] }

async function answerAsProvider(request: Request): Promise<Response> {
  const order = await request.text()
  if (provider.isDown) return new Response(null, { status: 503 })
  if (order === 'rejected') return new Response(null, { status: 422 })
  provider.mailed.push(order)
  return new Response()
}

const goodRelease = synth('good')
const cloud = await startEnforcedCloud({ assembly: goodRelease, outsideApis: answerAsProvider })
followCloudClock(cloud)
const client = new DynamoDBClient(cloud.clientConfig)
const outbox = new Outbox({ tableName: cloud.physicalId('Shop/Outbox/Table'), source: 'shop', client })

afterAll(async () => {
  await cloud.stop()
  client.destroy()
})

beforeEach(() => {
  waitInCloudTime(cloud)
  provider.mailed = []
})

async function placeOrders(...ids: string[]): Promise<void> {
  const events = ids.map((aggregateId) => orderPlaced.create({ aggregateId, data: { total: 20 } }))
  await outbox.transact((tx) => tx.publish(...events))
  await cloud.clock.advance('5s')
}

const [opening = ''] = readFileSync('docs/operations.md', 'utf8').split('\n## ')
const rows = [...opening.matchAll(/^\| (.+?) +\| `outbox (.+)` +\|$/gm)]
const asked = new Set<unknown>()

/** Runs the command of the row that has these words, and returns what it printed. */
async function ask(question: string, values: Record<string, string> = {}): Promise<string> {
  const row = rows.find(([, text]) => text?.includes(question)) ?? expect.unreachable(`No row: ${question}`)
  asked.add(row)
  const names: Record<string, string> = { stack: 'Shop', consumer: 'Mail', ...values }
  const command = String(row[2]).replaceAll(/<(.+?)>/g, (placeholder, name) => names[name] ?? placeholder)
  await signIn(cloud, 'Shop/OnCall')
  const words = [...shellWords(command), '--endpoint-url', cloud.endpoint, '--region', cloud.region]
  const { code, out, error } = await runCli(words, async () => 'y')
  expect(code, `${command}\n${out}${error}`).toBe(0)
  expect(out + error).not.toMatch(/lack permission|not authorized/)
  return out
}

it("finds the customers whom a provider's outage affects, and sends their mails when it ends", async () => {
  await placeOrders('early')
  provider.isDown = true
  await placeOrders('ann', 'bob')
  await cloud.clock.advance('3m')
  const affected = await ask('Who is affected')
  expect(affected.match(/Order\/\w+/g)?.toSorted()).toEqual(['Order/ann', 'Order/bob'])
  expect(await ask('nothing came', { 'Type/id': 'Order/ann' })).toMatch(/Mail +retrying/)

  provider.isDown = false
  expect(await ask('Can we send now')).toMatch(/^2 released/m)
  await cloud.clock.advance('2s')
  expect(provider.mailed.toSorted()).toEqual(['ann', 'bob', 'early'])
  expect(await ask('Who is affected')).not.toContain('Order/')
})

it('finds the event that a consumer has given up on, and does not call it missed', async () => {
  await placeOrders('rejected')
  expect(await ask('given up')).toMatch(/Order\/rejected .*AddressRejected/)
  expect(await ask('missed events', { time: '1h' })).toMatch(/^Mail +\d+ handled, 1 dead$/m)
})

it('sends the mails that a bad release has left out, once, and no others', async () => {
  const thisMinute = (): string => `${new Date(cloud.clock.now()).toISOString().slice(0, 16)}Z`
  await placeOrders('before')
  await cloud.clock.advance('1m')
  const start = thisMinute()
  await cloud.deploy(synth('bad'))
  await placeOrders('cat', 'dan')
  await cloud.deploy(goodRelease)
  await cloud.clock.advance('1m')
  const end = thisMinute()
  await placeOrders('after')
  expect(await ask('nothing came', { 'Type/id': 'Order/cat' })).toMatch(/Mail +handled/)
  expect(provider.mailed).toEqual(['before', 'after'])

  await ask('handled events wrongly', { start, end })
  await cloud.clock.advance('5s')
  expect(provider.mailed.toSorted()).toEqual(['after', 'before', 'cat', 'dan'])
})

it('has asked every question of the table', () => {
  expect(rows.filter((row) => !asked.has(row)).map(([, question]) => question)).toEqual([])
  expect(rows).toHaveLength(opening.match(/^\| \[/gm)?.length ?? -1)
})
