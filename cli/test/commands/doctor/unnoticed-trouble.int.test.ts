// Billing has an outbox, and consumes the shop's events. `doctor` runs as its on-call role, with the policies enforced.

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { EventBridge } from '@aws-sdk/client-eventbridge'
import { Lambda } from '@aws-sdk/client-lambda'
import { App, Stack } from 'aws-cdk-lib'
import { Rule } from 'aws-cdk-lib/aws-events'
import { SqsQueue } from 'aws-cdk-lib/aws-events-targets'
import { type IRole, PolicyStatement } from 'aws-cdk-lib/aws-iam'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { OutboxConsumer, TransactionalOutbox } from 'serverless-outbox/cdk'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { startEnforcedCloud } from '../../../../local/test/support/enforced-cloud.js'
import { runCli } from '../../../../test/support/cli/run-cli.js'
import { followCloudClock } from '../../../../test/support/time/follow-cloud.js'
import type { Finding } from '../../../commands/doctor/check.js'
import { addFunction, defineRepeatable, signIn } from '../set-up.js'

const outdir = await mkdtemp(join(tmpdir(), 'outbox-unnoticed-'))
const app = new App({ outdir, context: { 'aws:cdk:enable-path-metadata': true } })
const [billing, depot] = [new Stack(app, 'Billing'), new Stack(app, 'Depot')]
const topic = new Topic(billing, 'Alarms')
const outbox = new TransactionalOutbox(billing, 'Outbox', { source: 'billing', monitoring: { topic } })
const { eventBus } = outbox
const [, ledger] = ['Invoices', 'Ledger'].map((name) =>
  outbox.addConsumer(defineRepeatable(name), { handler: addFunction(billing, name), sources: ['shop'] }),
)
const targets = [new SqsQueue(ledger.queue)]
new Rule(billing, 'AlsoOurs', { eventBus, eventPattern: { source: ['billing'] }, targets })
outbox.grantOnCall(addFunction(billing, 'OnCall').role as IRole)
const stock = new OutboxConsumer(depot, 'Stock', defineRepeatable('Stock'), {
  eventBus,
  source: 'shop',
  handler: addFunction(depot, 'Handler'),
  monitoring: { topic: new Topic(depot, 'Alarms') },
})
const operator = addFunction(depot, 'OnCall')
stock.grantOperate(operator)
operator.addToRolePolicy(
  new PolicyStatement({ actions: ['cloudwatch:*', 'events:List*', 'lambda:List*'], resources: ['*'] }),
)

const cloud = await startEnforcedCloud({ assembly: app.synth().directory })
const [events, lambda] = [new EventBridge(cloud.clientConfig), new Lambda(cloud.clientConfig)]
afterAll(async () => {
  await cloud.stop()
  for (const client of [events, lambda]) client.destroy()
  await rm(outdir, { recursive: true })
})
followCloudClock(cloud)
await cloud.clock.advance('3m')

async function doctor(stack = 'Billing') {
  await signIn(cloud, `${stack}/OnCall`)
  const target = ['--stack', stack, '--endpoint-url', cloud.endpoint, '--region', cloud.region]
  const { code, out } = await runCli(['doctor', '--json', ...target])
  const findings: Finding[] = JSON.parse(out).findings
  return {
    code,
    problems: findings.filter(({ result }) => result === 'problem').map(({ what }) => what),
    topics: findings
      .filter(({ check }) => check === 'alarm topic')
      .map(({ result, isWarning, what, mend }) => `${isWarning ? 'warning' : result} ${what} → ${mend}`),
  }
}

it('passes a healthy stack, and says nothing about the topic of a cloud without SNS', async () => {
  expect(await doctor()).toEqual({ code: 0, problems: [], topics: [] })
})

describe("fails for a consumer of another service's events", () => {
  it('whose rule is disabled', async () => {
    const [EventBusName, Name] = cloud.physicalId('Billing/Outbox/Invoices/Rule').split('|')
    await events.disableRule({ EventBusName, Name })
    onTestFinished(async () => void (await events.enableRule({ EventBusName, Name })))
    expect(await doctor()).toMatchObject({
      code: 1,
      problems: [expect.stringMatching(/^No enabled .*Invoices/)],
    })
  })

  // Ledger also gets this outbox's events, through a rule of the app.
  it.each(['Invoices', 'Ledger'])('such as %s, whose mapping is disabled', async (name) => {
    const FunctionName = cloud.physicalId(`Billing/${name}`)
    const UUID = (await lambda.listEventSourceMappings({ FunctionName })).EventSourceMappings?.[0]?.UUID
    const enable = async (Enabled: boolean): Promise<void> => {
      await lambda.updateEventSourceMapping({ UUID, Enabled })
      await cloud.clock.advance('30s')
    }
    await enable(false)
    onTestFinished(() => enable(true))
    expect(await doctor()).toMatchObject({
      code: 1,
      problems: [`${name} is stopped, because its event source mapping is disabled`],
    })
  })
})

type Answer = readonly [statusCode: number, xml: string]

const entry = (key: string, value: number) => `<entry><key>${key}</key><value>${value}</value></entry>`
const attributes = (entries: string): Answer => [
  200,
  `<GetTopicAttributesResponse><GetTopicAttributesResult><Attributes>${entries}</Attributes></GetTopicAttributesResult></GetTopicAttributesResponse>`,
]
const counts = (confirmed: number, pending: number): Answer =>
  attributes(entry('SubscriptionsConfirmed', confirmed) + entry('SubscriptionsPending', pending))
const failure = (statusCode: number, code: string): Answer => [
  statusCode,
  `<ErrorResponse><Error><Type>Sender</Type><Code>${code}</Code><Message>No</Message></Error></ErrorResponse>`,
]

describe.each(['Billing', 'Depot'])('the alarm topic of %s', (stack) => {
  // biome-ignore format: one case per line is easier to scan
  it.each<[string, Answer, number, RegExp]>([
    ['a confirmed subscription', counts(1, 0), 0, /^ok \S+ has 1 confirmed subscription →/],
    ['an unconfirmed subscription', counts(0, 1), 1, /^problem Nobody has confirmed .* → confirm the email.*up to a minute late/],
    ['one of each', counts(1, 1), 0, /^warning .* and 1 that nobody has confirmed → confirm the email/],
    ['a subscription that has expired', counts(0, 0), 1, /^problem .* 48 hours → .*aws sns subscribe --topic-arn arn:.*confirm the email/],
    ['no counts', attributes(''), 0, /^unknown /],
    ['a deleted topic', failure(404, 'NotFound'), 1, /^problem .* does not exist/],
    ['a denied read', failure(403, 'AuthorizationError'), 0, /^unknown .* → allow your role sns:GetTopicAttributes on arn:/],
    ['another error', failure(400, 'InvalidParameter'), 0, /^unknown .*SNS GetTopicAttributes: InvalidParameter/],
  ])('is reported once, with %s', async (_, [statusCode, xml], code, line) => {
    const asked = new Set<unknown>()
    onTestFinished(
      cloud.intercept(async ({ service, input }, next) => {
        if (service !== 'sns') return next()
        asked.add(input['TopicArn'])
        return { statusCode, headers: { 'content-type': 'text/xml' }, body: Buffer.from(xml) }
      }),
    )
    expect(await doctor(stack)).toMatchObject({ code, topics: [expect.stringMatching(line)] })
    expect([...asked]).toEqual([cloud.physicalId(`${stack}/Alarms`)])
  })
})
