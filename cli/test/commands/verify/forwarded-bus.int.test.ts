// Each service has its own bus. A rule forwards the events of `Shop` to the bus of `Billing`, which has their only consumer.

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { EventBridge } from '@aws-sdk/client-eventbridge'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { App, Duration, Stack } from 'aws-cdk-lib'
import { EventBus, Rule } from 'aws-cdk-lib/aws-events'
import { EventBus as BusTarget, SqsQueue } from 'aws-cdk-lib/aws-events-targets'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import { Outbox } from 'serverless-outbox'
import { OutboxConsumer, TransactionalOutbox } from 'serverless-outbox/cdk'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { startEnforcedCloud } from '../../../../local/test/support/enforced-cloud.js'
import { bundleFunction } from '../../../../test/support/cloud/bundle-function.js'
import { readSections } from '../../../../test/support/docs/runbook.js'
import { run } from '../../../commands/run.js'
import { useShortPolls } from '../erase/short-polls.js'
import { addFunction, signIn } from '../set-up.js'
import { skipWaits } from '../skip-waits.js'
import { definitionOf, orderEvent } from './definitions.js'

function synth(folder: string): string {
  const code = join(folder, 'code')
  bundleFunction(join(import.meta.dirname, 'recording-consumer.ts'), code)
  const app = new App({ outdir: join(folder, 'out'), context: { 'aws:cdk:enable-path-metadata': true } })
  const [shop, billing] = [new Stack(app, 'Shop'), new Stack(app, 'Billing')]
  const shopBus = new EventBus(shop, 'Bus', { eventBusName: 'shop' })
  const eventBus = new EventBus(billing, 'Bus', { eventBusName: 'billing' })
  const outbox = new TransactionalOutbox(shop, 'Outbox', {
    verify: false,
    source: 'shop',
    eventBus: shopBus,
    archive: true,
    monitoring: false,
  })
  const ofShop = { eventBus: shopBus, eventPattern: { source: ['shop'] } }
  new Rule(billing, 'Forward', { ...ofShop, ruleName: 'to-billing', targets: [new BusTarget(eventBus)] })
  // A move to a consumer ends with such a rule.
  new Rule(shop, 'Former', { ...ofShop, enabled: false, targets: [new SqsQueue(new Queue(shop, 'Audit'))] })
  const declared = { name: 'Invoices', types: ['Placed'] }
  const handler = addFunction(billing, 'Handler', code, Duration.seconds(15))
  handler.addEnvironment('DECLARED', JSON.stringify(declared))
  handler.addEnvironment('EFFECTS', outbox.table.tableName)
  outbox.table.grant(handler, 'dynamodb:UpdateItem')
  new OutboxConsumer(billing, 'Invoices', definitionOf(declared), {
    eventBus,
    handler,
    sources: ['shop'],
    monitoring: {},
  })
  return app.synth().directory
}

useShortPolls()
const folder = await mkdtemp(join(tmpdir(), 'outbox-forwarded-'))
const cloud = await startEnforcedCloud({ assembly: synth(folder) })
const client = DynamoDBDocumentClient.from(new DynamoDBClient(cloud.clientConfig))
const events = new EventBridge(cloud.clientConfig)
afterAll(async () => {
  await cloud.stop()
  for (const one of [client, events]) one.destroy()
  await rm(folder, { recursive: true })
})

async function publish(aggregateId: string): Promise<void> {
  const tableName = cloud.physicalId('Shop/Outbox/Table')
  const writer = new Outbox({ tableName, source: 'shop', client, clock: cloud.clock })
  await writer.transact((tx) => tx.publish(orderEvent('Placed').create({ aggregateId, data: {} })))
  await cloud.clock.advance('10m')
}

async function outbox(command: string) {
  await signIn(cloud)
  skipWaits(() => cloud.clock.now())
  const lines: string[] = []
  const print = (line: string) => void lines.push(line)
  const target = ['--stack', 'Shop', '--endpoint-url', cloud.endpoint, '--region', cloud.region]
  const code = await run([...command.split(' '), ...target], { out: print, error: print })
  return { code, text: lines.join('\n'), last: lines.at(-1) }
}

function commandsOnPage(): string[] {
  const section = readSections('verify.md').find(({ heading }) => heading === 'A consumer on another bus')
  return [...(section?.text ?? '').matchAll(/^npx outbox (.*) --stack Shop$/gm)].map(
    ([, words = '']) => words,
  )
}

await cloud.clock.advance('6m')
await publish('forwarded')

it.each(['verify', 'verify --consumer-stack Billing'])(
  '`%s` names the rule, and the two flags that check a consumer behind it',
  async (command) => {
    const { code, text, last } = await outbox(command)
    expect(text).toMatch(
      /^These rules forward .*`outbox verify --consumer <name> --consumer-stack <stack> --stack Shop .*\n +to-billing\n\n/m,
    )
    expect(last).toMatch(/^There was nothing to check.*pass both --consumer and --consumer-stack/)
    expect(code).toBe(0)
  },
)

it("the page's `verify` checks the consumer on the other bus", async () => {
  const [verify = ''] = commandsOnPage().filter((command) => command.startsWith('verify '))
  const { text, last } = await outbox(verify)
  expect(text).toMatch(/^Invoices +1 handled$/m)
  expect(text).not.toContain('These rules forward')
  expect(last).toBe('Every published event is accounted for.')
})

describe('if the forwarding rule is disabled', () => {
  beforeAll(async () => {
    await events.disableRule({ Name: 'to-billing', EventBusName: 'shop' })
    await publish('missed')
  })

  it('doctor warns of that rule alone, and still succeeds', async () => {
    const { code, text } = await outbox('doctor')
    expect(text.match(/^\w+ +other rules .*/gm)).toEqual([
      expect.stringMatching(/^warning +other rules +to-billing is disabled, so it forwards no events/),
    ])
    expect(code, text).toBe(0)
  })

  it('verify still says that it has not checked that rule', async () => {
    expect((await outbox('verify')).text).toContain(', but not for the targets of 1 plain rule.')
  })

  it('verify cannot tell what happened to the event, and does not only ask for the stack that it was given', async () => {
    const { code, text } = await outbox('verify --consumer Invoices --consumer-stack Billing')
    expect(text).toMatch(/^Invoices +1 handled, 1 unknown$/m)
    expect(text).toMatch(/Invoices, 1 event: .*docs\/verify.md#a-consumer-on-another-bus/)
    expect(code).toBe(0)
  })

  it("the page's replay sends the event that was not forwarded", async () => {
    const [replay = ''] = commandsOnPage().filter((command) => command.startsWith('replay '))
    expect((await outbox(`${replay} --yes`)).text).toContain('done: 1 sent')
    await cloud.clock.advance('1m')
    const { last } = await outbox('verify --consumer Invoices --consumer-stack Billing')
    expect(last).toBe('Every published event is accounted for.')
  })
})
