// An event whose source is neither listed nor consumed is a dead letter. Each test continues where the one before ended.

import { mkdtemp, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CloudWatch } from '@aws-sdk/client-cloudwatch'
import { DescribeTableCommand, DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { EventBridge } from '@aws-sdk/client-eventbridge'
import { Lambda } from '@aws-sdk/client-lambda'
import { SQS } from '@aws-sdk/client-sqs'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import { App, Stack, Tags } from 'aws-cdk-lib'
import { TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { PolicyStatement } from 'aws-cdk-lib/aws-iam'
import { Code } from 'aws-cdk-lib/aws-lambda'
import { defineConsumer, defineEvent, Outbox, type OutboxEvent } from 'serverless-outbox'
import { OutboxConsumer, TransactionalOutbox } from 'serverless-outbox/cdk'
import { afterAll, expect, it } from 'vitest'
import { addFunction, signIn } from '../../cli/test/commands/set-up.js'
import { skipWaits } from '../../cli/test/commands/skip-waits.js'
import { startEnforcedCloud } from '../../local/test/support/enforced-cloud.js'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { runInShop } from '../support/cli/run-cli.js'
import { readRows } from '../support/cloud/rows.js'
import { followCloudClock } from '../support/time/follow-cloud.js'
import { ORDER, orderInput } from './events.js'

interface Version {
  readonly source?: string
  readonly additionalSources?: readonly string[]
  /** The source that the writer's code names. */
  readonly writes?: string
}

// The folder is removed with the other temporary files of the test run.
const code = await mkdtemp(join(tmpdir(), 'outbox-unlisted-'))
await writeFile(
  join(code, 'index.mjs'),
  `export const handler = async ({ Records }) => {
    for (const { body } of Records) console.log('got ' + JSON.parse(body).source + ' ' + JSON.parse(body).detail.data.id + '.')
    return { batchItemFailures: [] }
  }`,
)

const define = (type: string, source?: string) => defineEvent(type, { ...ORDER, source })
const newApp = () => new App({ context: { 'aws:cdk:enable-path-metadata': true } })

/** `stock` is listed. `billing` is not, but a consumer in another stack takes it. */
function synthesise({ source = 'shop', additionalSources = ['stock'], writes = source }: Version): string {
  const app = newApp()
  const shop = new Stack(app, 'Shop')
  // The writer comes first, so that only a dependency can make it wait.
  const writer = addFunction(shop, 'Api').addEnvironment('WRITES', writes)
  const outbox = new TransactionalOutbox(shop, 'Outbox', { source, additionalSources, monitoring: {} })
  outbox.grantWrite(writer)
  outbox.grantOnCall(addFunction(shop, 'OnCall').role)
  const senders = [addFunction(shop, 'Sender'), addFunction(shop, 'Tagged')]
  for (const one of senders)
    one.addToRolePolicy(new PolicyStatement({ actions: ['events:PutEvents'], resources: ['*'] }))
  Tags.of(senders[1].role).add('serverless-outbox:operator', 'true')
  const team = new Stack(app, 'Team')
  for (const [name, event] of Object.entries({
    Mail: define('Placed', source),
    Shelves: define('Counted', 'stock'),
    Invoices: define('Billed', 'billing'),
  }))
    new OutboxConsumer(team, name, defineConsumer(name, { events: [event], effects: 'repeatable' }), {
      eventBus: outbox.eventBus,
      handler: handlerFunction(team, `${name}Handler`, { code: Code.fromAsset(code) }),
      monitoring: false,
    })
  return app.synth().directory
}

const cloud = await startEnforcedCloud({ assembly: synthesise({}) })
followCloudClock(cloud)
const documents = DynamoDBDocument.from(new DynamoDBClient(cloud.clientConfig))
const inEurope = new DynamoDBClient({ ...cloud.clientConfig, region: 'eu-west-1' })
const [sqs, cloudWatch, lambda] = [SQS, CloudWatch, Lambda].map((Client) => new Client(cloud.clientConfig))
const sender = new EventBridge(await cloud.clientConfigAs('Shop/Sender'))
const tagged = new EventBridge(await cloud.clientConfigAs('Shop/Tagged'))
const tableName = cloud.physicalId('Shop/Outbox/Table')
afterAll(async () => {
  await cloud.stop()
  for (const client of [documents, inEurope, sqs, cloudWatch, lambda, sender, tagged]) client.destroy()
})

async function write(source: string, type: string, id: string, { minutes = 0, client = documents } = {}) {
  const availableAt = minutes === 0 ? undefined : new Date(cloud.clock.now() + minutes * 60_000)
  const event = define(type).create({ ...orderInput(id), availableAt })
  await new Outbox({ tableName, source, client, clock: cloud.clock }).transact((tx) => tx.publish(event))
  return event
}

const rowOf = async ({ eventId }: OutboxEvent) =>
  (await readRows({ documents, tableName })).find(({ sk }) => sk === eventId)

/** The source of each delivery of the event to that consumer. */
const deliveries = (name: string, { aggregateId }: OutboxEvent): string[] =>
  cloud
    .logLines(`Team/${name}Handler`)
    .flatMap((line) => RegExp(`got (\\S+) ${aggregateId}\\.`).exec(line)?.[1] ?? [])

async function run(...words: string[]) {
  await signIn(cloud, words[0] === 'takeover' ? undefined : 'Shop/OnCall')
  skipWaits(() => cloud.clock.now())
  const { code, out, error } = await runInShop(cloud, words)
  return { code, text: out + error }
}

const recover = (source: string) => run('recover', '--from', `source:${source}`, '--yes')
const ended = (code: number, text: string) => ({ code, text: expect.stringContaining(text) })
const DEAD = { obStatus: 'DEAD', obError: expect.stringMatching(/^UnlistedSource: /) }

async function isAlarmOn(): Promise<boolean> {
  const { MetricAlarms } = await cloudWatch.describeAlarms({ StateValue: 'ALARM' })
  return MetricAlarms.some(({ AlarmName }) => /(?<!new)-dead-letters$/.test(AlarmName))
}

async function countNotices(): Promise<number> {
  const QueueUrl = cloud.physicalId('Shop/Outbox/DeadLetterQueue')
  const { Attributes } = await sqs.getQueueAttributes({ QueueUrl, AttributeNames: ['All'] })
  return ['', 'NotVisible'].reduce(
    (sum, state) => sum + Number(Attributes[`ApproximateNumberOfMessages${state}`]),
    0,
  )
}

it('sends a listed source and a consumed one, and lets other code use the consumed one, or either with the tag', async () => {
  const counted = await write('stock', 'Counted', 'listed')
  const billed = await write('billing', 'Billed', 'consumed')
  const timer = await write('billing', 'Billed', 'consumed-timer', { minutes: 1 })
  const EventBusName = cloud.physicalId('Shop/Outbox/EventBus')
  const put = (Source: string, client = sender) =>
    client.putEvents({ Entries: [{ EventBusName, Source, DetailType: 'Other', Detail: '{}' }] })
  expect(await put('billing')).toMatchObject({ FailedEntryCount: 0 })
  await expect(put('stock')).rejects.toMatchObject({ name: 'AccessDeniedException' })
  expect(await put('stock', tagged)).toMatchObject({ FailedEntryCount: 0 })

  await cloud.clock.advance('3m')
  expect(deliveries('Shelves', counted)).toEqual(['stock'])
  expect([billed, timer].flatMap((event) => deliveries('Invoices', event))).toEqual(['billing', 'billing'])
  expect(await isAlarmOn()).toBe(false)
})

it('makes a dead letter of a misspelt source, which `recover` delivers together with its timers', async () => {
  const [misspelt, next] = [await write('shop ', 'Placed', 'a'), await write('shop', 'Placed', 'b')]
  const timer = await write('shop ', 'Placed', 'timer', { minutes: 6 })
  await cloud.clock.advance('3m')
  expect(await rowOf(misspelt)).toMatchObject(DEAD)
  expect([misspelt, next].map((event) => deliveries('Mail', event))).toEqual([[], ['shop']])
  expect([await isAlarmOn(), await countNotices()]).toEqual([true, 1])
  expect(await run('show', misspelt.eventId)).toEqual(ended(0, 'does not list the source `shop `'))

  expect(await recover('shop')).toEqual(ended(1, 'The outbox lists the source shop'))
  expect(await recover('shpo')).toEqual(ended(1, 'No waiting or dead event has the source shpo'))
  expect(await recover('shop ')).toEqual(ended(0, '2 events recovered, 0 left'))
  await cloud.clock.advance('90s')
  expect([misspelt, timer].map((event) => deliveries('Mail', event))).toEqual([['shop'], []])
  expect(await rowOf(misspelt)).toMatchObject({ obRedrivenBy: expect.stringContaining('OnCall') })
  await cloud.clock.advance('3m')
  expect(deliveries('Mail', timer)).toEqual(['shop'])
  expect([await isAlarmOn(), await countNotices()]).toEqual([false, 0])
})

it("gives an event the listed source that its consumers take, but never another service's", async () => {
  const [counted, billed] = [await write('typo', 'Counted', 'c'), await write('typo', 'Billed', 'd')]
  await cloud.clock.advance('5s')
  const result = await recover('typo')
  expect(result).toEqual(ended(1, '1 event recovered, 1 left'))
  expect(result.text).toContain('consumers take Billed only from billing')
  await cloud.clock.advance('90s')
  expect(deliveries('Shelves', counted)).toEqual(['stock'])
  expect(await rowOf(billed)).toMatchObject({ ...DEAD, obSource: 'typo' })
  expect((await run('drop', billed.eventId, '--yes')).code).toBe(0)
})

it("judges another Region's events only after a takeover", async () => {
  const elsewhere = { client: inEurope }
  const billed = await write('billing', 'Billed', 'taken', elsewhere)
  const misspelt = await write('shops', 'Placed', 'taken-misspelt', elsewhere)
  await cloud.clock.advance('70s')
  expect(await rowOf(misspelt)).toMatchObject({ obStatus: 'PENDING' })

  expect(await run('takeover', '--from', 'eu-west-1', '--yes')).toMatchObject({ code: 0 })
  await cloud.clock.advance('70s')
  expect(deliveries('Invoices', billed)).toEqual(['billing'])
  expect(await rowOf(misspelt)).toMatchObject(DEAD)
  expect((await recover('shops')).code).toBe(0)
  await cloud.clock.advance('70s')
  expect(deliveries('Mail', misspelt)).toEqual(['shop'])
})

it('sends every event while one deployment adds a source and makes the running writer use it', async () => {
  const events: OutboxEvent[] = []
  const onChange = async () => {
    const { Environment } = await lambda.getFunctionConfiguration({
      FunctionName: cloud.physicalId('Shop/Api'),
    })
    const [source, id] = [Environment.Variables.WRITES, `during-${events.length}`]
    events.push(await write(source, 'Sold', id), await write(source, 'Sold', id, { minutes: 0.01 }))
    await cloud.clock.advance('2s')
    await cloud.invoke('Shop/Outbox/Sweeper', {})
  }
  await cloud.deploy(synthesise({ additionalSources: ['stock', 'kiosk'], writes: 'kiosk' }), { onChange })
  const rows = await Promise.all(events.map(rowOf))
  expect(new Set(rows.map((row) => `${row.obSource} ${row.obStatus}`))).toEqual(
    new Set(['shop PUBLISHED', 'kiosk PUBLISHED']),
  )
})

it('redrives the events of a writer that used a source before it was listed', async () => {
  const early = await write('market', 'Sold', 'early')
  await cloud.clock.advance('5s')
  expect(await rowOf(early)).toMatchObject(DEAD)
  await cloud.deploy(synthesise({ additionalSources: ['stock', 'market'] }))
  expect((await run('redrive', '--error', 'UnlistedSource', '--yes')).code).toBe(0)
  await cloud.clock.advance('70s')
  expect(await rowOf(early)).toMatchObject({ obStatus: 'PUBLISHED', obSource: 'market' })
})

it('makes a dead letter of a timer of a former source, which `doctor` names and `recover` delivers', async () => {
  const timer = await write('shop', 'Placed', 'former', { minutes: 1 })
  await cloud.deploy(synthesise({ source: 'store' }))
  await cloud.clock.advance('4m')
  expect([await rowOf(timer), await isAlarmOn()]).toMatchObject([DEAD, true])
  expect(await run('doctor')).toEqual(ended(1, 'outbox recover --from source:shop'))
  expect(await recover('shop')).toEqual(ended(0, '1 event recovered'))
  await cloud.clock.advance('70s')
  expect(deliveries('Mail', timer)).toEqual(['store'])
})

it("raises an alarm if another app's outbox is on the table, and does not give it this app's events", async () => {
  const { Table } = await documents.send(new DescribeTableCommand({ TableName: tableName }))
  const app = newApp()
  const stack = new Stack(app, 'Bank')
  const attributes = { tableArn: Table.TableArn, tableStreamArn: Table.LatestStreamArn }
  new TransactionalOutbox(stack, 'Outbox', {
    source: 'bank',
    table: TableV2.fromTableAttributes(stack, 'Table', { ...attributes, grantIndexPermissions: true }),
    tableHas: { ownerIndex: true, timeToLive: true, newImages: true },
    monitoring: false,
  })
  await cloud.deploy(app.synth().directory)
  const timer = await write('bank', 'Paid', 'of-the-bank', { minutes: 0.01 })
  await cloud.clock.advance('1s')
  await cloud.invoke('Shop/Outbox/Sweeper', {})
  await cloud.clock.advance('3m')
  expect([await rowOf(timer), await isAlarmOn()]).toMatchObject([DEAD, true])
  expect(await recover('bank')).toEqual(ended(1, 'The table has 2 outboxes'))
})
