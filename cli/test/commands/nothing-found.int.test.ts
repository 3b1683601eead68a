// What each command says last if it has nothing to work on. There are two services, and the on-call role runs everything.
// `Shop` has published one event, and `Stock` one that nobody takes. All consumers are in `Stock`, except Shipping.

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { App, Duration, Stack } from 'aws-cdk-lib'
import { Rule } from 'aws-cdk-lib/aws-events'
import { SqsQueue } from 'aws-cdk-lib/aws-events-targets'
import type { IRole } from 'aws-cdk-lib/aws-iam'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import { Outbox } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { afterAll, expect, it } from 'vitest'
import { startEnforcedCloud } from '../../../local/test/support/enforced-cloud.js'
import { bundleFunction } from '../../../test/support/cloud/bundle-function.js'
import { run } from '../../commands/run.js'
import { useShortPolls } from './erase/short-polls.js'
import { addFunction, signIn } from './set-up.js'
import { skipWaits } from './skip-waits.js'
import { definitionOf, orderEvent } from './verify/definitions.js'

const UNKNOWN_ID = '01a4d6e2-8f3b-7c41-9a55-2f0e7d1c6b38'
const EMPTY_RANGE = '--since 3h --until 2h'

function synth(folder: string): string {
  const code = join(folder, 'code')
  bundleFunction(join(import.meta.dirname, 'verify/recording-consumer.ts'), code)
  const app = new App({ outdir: join(folder, 'out'), context: { 'aws:cdk:enable-path-metadata': true } })
  const [shop, stock] = [new Stack(app, 'Shop'), new Stack(app, 'Stock')]
  const props = { archive: true, monitoring: false } as const
  const ofShop = new TransactionalOutbox(shop, 'Outbox', { ...props, source: 'shop' })
  const ofStock = new TransactionalOutbox(stock, 'Outbox', { ...props, source: 'stock' })
  const add = (outbox: TransactionalOutbox, scope: Stack, name: string, type: string, sources?: string[]) => {
    const declared = { name, types: [type] }
    const handler = addFunction(scope, `${name}Handler`, code, Duration.seconds(15))
    handler.addEnvironment('DECLARED', JSON.stringify(declared))
    handler.addEnvironment('EFFECTS', outbox.table.tableName)
    outbox.table.grant(handler, 'dynamodb:UpdateItem')
    outbox.addConsumer(definitionOf(declared), { handler, scope, sources })
  }
  add(ofShop, shop, 'Shipping', 'Placed')
  add(ofShop, stock, 'Repair', 'Cancelled')
  add(ofStock, stock, 'Tracking', 'Placed', ['carrier'])
  // Both rules ask for the events of `Shop`, so the one in `Stock` gets none.
  for (const [stack, { eventBus }] of [
    [shop, ofShop],
    [stock, ofStock],
  ] as const)
    new Rule(stack, 'Plain', {
      eventBus,
      eventPattern: { source: ['shop'] },
      targets: [new SqsQueue(new Queue(stack, 'Audit'))],
    })
  const { role } = addFunction(stock, 'OnCall')
  for (const outbox of [ofShop, ofStock]) outbox.grantOnCall(role as IRole)
  return app.synth().directory
}

useShortPolls()
const folder = await mkdtemp(join(tmpdir(), 'outbox-nothing-'))
const cloud = await startEnforcedCloud({ assembly: synth(folder) })
const client = DynamoDBDocumentClient.from(new DynamoDBClient(cloud.clientConfig))
afterAll(async () => {
  await cloud.stop()
  client.destroy()
  await rm(folder, { recursive: true })
})
await cloud.clock.advance('6m')
for (const [stack, type] of [
  ['Shop', 'Placed'],
  ['Stock', 'Counted'],
] as const) {
  const tableName = cloud.physicalId(`${stack}/Outbox/Table`)
  const outbox = new Outbox({ tableName, source: stack.toLowerCase(), client, clock: cloud.clock })
  await outbox.transact((tx) => tx.publish(orderEvent(type).create({ aggregateId: stack, data: {} })))
}
await cloud.clock.advance('5s')

/** Returns the lines of stdout and stderr in the order in which a terminal shows them. */
async function outbox(command: string) {
  await signIn(cloud, 'Stock/OnCall')
  skipWaits(() => cloud.clock.now())
  const lines: string[] = []
  const print = (line: string) => void lines.push(line)
  const words = [...command.split(' '), '--endpoint-url', cloud.endpoint, '--region', cloud.region]
  const code = await run(words, { out: print, error: print })
  return { code, text: lines.join('\n'), last: lines.at(-1) }
}

it.each([
  [`verify ${EMPTY_RANGE} --stack Shop`, /^There was nothing to check.*no published event.*--since/],
  [`verify --resend --yes ${EMPTY_RANGE} --stack Shop`, /^There was nothing to check.*--since/],
  ['verify --stack Stock', /^There was nothing to check.*no consumer.*publisher's stack/],
  ['verify --consumer Repair --stack Shop', /^There was nothing to check.*no event .* is for Repair/],
  ['verify --consumer Repair --consumer-stack Stock --stack Stock', /^There was nothing to check.*--stack/],
  [`replay ${EMPTY_RANGE} --yes --stack Shop`, /^Nothing was found/],
  ['replay --since 1h --type Plaecd --yes --stack Shop', /^Nothing was found.*Plaecd/],
  ['replay --since 1h --to Repair --yes --stack Shop', /^Nothing was found: Repair subscribes/],
  ['replay --since 1h --to Repair --dry-run --stack Shop', /^Nothing was found: Repair subscribes/],
  ['redrive --all --yes --stack Stock', /^No dead events\./],
  ['drop --all --dry-run --stack Stock', /^No dead events\./],
  ['redrive --type Plaecd --yes --stack Stock', /^No dead events\./],
  [
    'redrive --all --consumer Shipping --yes --stack Shop',
    /^Found no dead letters of Shipping.*list --consumer Shipping --status retrying/,
  ],
  ['drop --all --consumer Tracking --yes --stack Stock', /^Found no dead letters of Tracking/],
  ['recover Shipping --yes --stack Shop', /^Nothing was found.* of Shipping is empty/],
  ['list --status dead --stack Stock', /^No dead events\./],
  ['list --status published --aggregate Order/Shop --stack Stock', /^No published events match/],
  [`archive cat ${EMPTY_RANGE} --stack Shop`, /^No archived events/],
  [`archive ls ${EMPTY_RANGE} --stack Shop`, /^0 objects/],
  [`history Order/Shop ${EMPTY_RANGE} --stack Shop`, /^Nothing was found in this range/],
  ['orphans list --stack Stock', /^No orphaned notices/],
])('`%s` succeeds, and ends by saying that it found nothing', async (command, line) => {
  const { code, text, last } = await outbox(command)
  expect(last, text).toMatch(line)
  expect(text).not.toContain('is accounted for')
  expect(code).toBe(0)
})

it.each([
  ['verify --consumer Shiping --stack Shop', /no consumer Shiping/],
  [
    'verify --consumer Repair --stack Stock',
    /no consumer Repair for this outbox's sources on its bus.*another bus, use --consumer-stack/,
  ],
  ['replay --since 1h --to Shipping --yes --stack Stock', /Shipping/],
  ['redrive --all --consumer Shiping --yes --stack Shop', /no consumer Shiping/],
  [`show ${UNKNOWN_ID} --stack Stock`, RegExp(UNKNOWN_ID)],
  [`show ${UNKNOWN_ID} --consumer Shipping --stack Shop`, /among the dead letters.*--status retrying/],
  ['skip Order/Shop --consumer Shipping --to 2 --yes --stack Stock', /no consumer Shipping/],
  ['recover Shiping --yes --stack Shop', /no consumer Shiping/],
  ['recover --from Shiping --yes --stack Shop', /Shiping/],
  ['pause --consumer Shipping --yes --stack Stock', /no consumer Shipping/],
  ['resume --consumer Shiping --yes --stack Shop', /no consumer Shiping/],
  ['takeover --from eu-west-1 --dry-run --stack Stock', /^Nothing was found.*eu-west-1/],
  ['status --stack Shpo', /Shpo/],
])('`%s` fails, and names what it did not find', async (command, line) => {
  const { code, text, last } = await outbox(command)
  expect(last, text).toMatch(line)
  expect(code).toBe(1)
})

it.each([
  ['Repair', '--yes', 'done: 0 sent'],
  ['Tracking', '--yes', 'done: 0 sent'],
  ['Repair', '--type Cancelled --yes', 'done: 0 sent'],
  ['Repair', '--dry-run', 'Nothing was sent.'],
])(
  "a replay to %s with %s on the consumer's own stack says that it has no rule there, and names the fix",
  async (name, flags, result) => {
    const { code, text, last } = await outbox(
      `replay --since 1h --to ${name} ${flags} --consumer-stack Stock --stack Stock`,
    )
    const warning = `${name} has no rule or subscriber for this outbox's sources on this outbox's bus`
    expect(text).toMatch(RegExp(`^warning +${warning}.*${result}`, 'ms'))
    expect(last).toBe(
      `${warning}. If its events come from another service, pass the publisher's stack as --stack.`,
    )
    expect(code).toBe(0)
  },
)

// A consumer on a bus to which the events are forwarded has no rule either, and then the stack is right.
it.each([
  ['--dry-run', /^all +1$/m],
  ['--yes', /done: 1 sent/],
])('a replay with %s that has an event to send does not advise another stack', async (flag, result) => {
  const { text: listed } = await outbox('list --status published --aggregate Order/Stock --stack Stock')
  const [eventId] = /\b[0-9a-f]{8}-[0-9a-f-]{27}\b/.exec(listed) ?? []
  const { code, text, last } = await outbox(
    `replay --event ${eventId} --to Tracking ${flag} --consumer-stack Stock --stack Stock`,
  )
  expect(text).toMatch(result)
  expect(last).toBe("Tracking has no rule or subscriber for this outbox's sources on this outbox's bus")
  expect(code).toBe(0)
})

it("verify says that it has not checked a plain rule, if one takes the outbox's events", async () => {
  expect((await outbox('verify --stack Shop')).text).toMatch(
    /^Checked 1 event, .*, but not for the targets of 1 plain rule\.$/m,
  )
  expect((await outbox('verify --stack Stock')).text).toMatch(/for the consumers in Stock\.$/m)
})

it('verify says why it has not checked the other consumers of the stack, without guessing what they get', async () => {
  expect((await outbox('verify --stack Stock')).text).toMatch(
    /^These were not checked, because they have no rule or subscriber for this outbox's sources on its bus.*\n +Repair\n +Tracking$/m,
  )
})

it('a run that finds everything handled is a plain success', async () => {
  expect(await outbox('verify --stack Shop')).toMatchObject({
    code: 0,
    last: 'Every published event is accounted for.',
  })
  const { code, text } = await outbox('replay --since 1h --to Shipping --yes --stack Shop')
  expect(code).toBe(0)
  expect(text.split('\n').slice(-2)).toEqual([
    'Left out: 1 handled',
    'Shipping has already handled 1 event of this range. To run its handler once more, use --again: see docs/replay.md#run-a-handler-again',
  ])
  expect(text).not.toContain('has no rule')
})

it("a replay from the publisher's stack to a consumer in another stack has no such warning", async () => {
  const { code, text } = await outbox('replay --since 1h --to Repair --dry-run --stack Shop')
  expect(code, text).toBe(0)
  expect(text).not.toContain('has no rule')
})

it('the JSON document of an empty `verify` is still complete', async () => {
  const { last = '' } = await outbox(`verify ${EMPTY_RANGE} --json --stack Shop`)
  expect(JSON.parse(last)).toMatchObject({ events: 0, missing: 0, complete: true })
})
