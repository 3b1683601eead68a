// The outbox is migrating, so each consumer has both a rule and a subscriber that someone can break.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CloudWatchClient, DescribeAlarmsCommand } from '@aws-sdk/client-cloudwatch'
import {
  DeleteRuleCommand,
  DisableRuleCommand,
  EventBridgeClient,
  RemoveTargetsCommand,
} from '@aws-sdk/client-eventbridge'
import {
  DeleteSubscriberCommand,
  EventBridgeV2Client,
  UpdateSubscriberCommand,
} from '@aws-sdk/client-eventbridgev2'
import { Duration, Stack } from 'aws-cdk-lib'
import type { CfnRule } from 'aws-cdk-lib/aws-events'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { defineConsumer } from 'serverless-outbox'
import { afterAll, expect } from 'vitest'
import { bundleFunction } from '../support/cloud/bundle-function.js'
import { thingHappened } from '../support/events.js'
import { CONNECTIONS } from './headings.js'
import { setUpRunbook } from './set-up.js'
import { testSections } from './test-sections.js'

const HANDLER = 'exports.handler = async ({ Records }) => console.log(JSON.stringify(Records))'
const IN_SHOP = ['Disabled', 'Untargeted', 'Deleted', 'Stopped']
/** `doctor` is not told about their stack. */
const ELSEWHERE = ['DeclaredOff', 'DeletedElsewhere', 'Unsubscribed']

/** The only consumer with an inbox, so the only one that `verify` can judge. */
const view = defineConsumer('View', { events: [thingHappened], effects: 'transaction' })
const VIEW_HANDLER = `
  import { createConsumer, defineConsumer } from '../../lib/index.js'
  import { thingHappened } from '../support/events.js'
  const view = defineConsumer('View', { events: [thingHappened], effects: 'transaction' })
  export const handler = createConsumer(view, { [thingHappened.type]: (_event, _tx) => undefined })`

const viewCode = await mkdtemp(join(tmpdir(), 'outbox-connections-'))
afterAll(() => rm(viewCode, { recursive: true }))
bundleFunction({ contents: VIEW_HANDLER, resolveDir: import.meta.dirname }, viewCode)

const setup = await setUpRunbook({
  props: {
    customEventBus: true,
    migration: 'listen',
    sweeper: { interval: Duration.minutes(15) },
    monitoring: {},
  },
  addToStack: (shop, outbox) => {
    outbox.addConsumer(view, {
      handler: new LambdaFunction(shop, 'ViewHandler', {
        runtime: Runtime.NODEJS_26_X,
        handler: 'index.handler',
        code: Code.fromAsset(viewCode),
        timeout: Duration.seconds(30),
      }),
    })
    const other = new Stack(shop.node.root, 'Other', { env: { region: shop.region } })
    for (const name of [...IN_SHOP, ...ELSEWHERE]) {
      const scope = IN_SHOP.includes(name) ? shop : other
      const allEventsOf = name === 'Disabled' ? 'Thing' : name
      const { rule } = outbox.addConsumer(defineConsumer(name, { allEventsOf, effects: 'repeatable' }), {
        scope,
        handler: new LambdaFunction(scope, `${name}Handler`, {
          runtime: Runtime.NODEJS_26_X,
          handler: 'index.handler',
          code: Code.fromInline(HANDLER),
        }),
      })
      if (name === 'DeclaredOff') (rule.node.defaultChild as CfnRule).state = 'DISABLED'
    }
  },
})
const { cloud } = setup
const events = new EventBridgeClient(cloud.clientConfig)
const customBus = new EventBridgeV2Client(cloud.clientConfig)
const cloudWatch = new CloudWatchClient(cloud.clientConfig)
afterAll(() => {
  for (const client of [events, customBus, cloudWatch]) client.destroy()
})

function ruleOf(consumerPath: string): { EventBusName: string; Name: string } {
  const [EventBusName = '', Name = ''] = cloud.physicalId(`${consumerPath}/Rule`).split('|')
  return { EventBusName, Name }
}

async function removeTarget(consumerPath: string): Promise<void> {
  const { EventBusName, Name } = ruleOf(consumerPath)
  await events.send(new RemoveTargetsCommand({ EventBusName, Rule: Name, Ids: ['Target0'] }))
}

async function disconnectSome(): Promise<void> {
  for (const path of ['Shop/Disabled', 'Shop/Outbox/View'])
    await events.send(new DisableRuleCommand(ruleOf(path)))
  await removeTarget('Shop/Untargeted')
  for (const path of ['Shop/Deleted', 'Other/DeletedElsewhere']) {
    await removeTarget(path)
    await events.send(new DeleteRuleCommand(ruleOf(path)))
  }
  const subscriberOf = (path: string) => ({ SubscriberArn: cloud.physicalId(`${path}/Subscriber`) })
  await customBus.send(new DeleteSubscriberCommand(subscriberOf('Other/Unsubscribed')))
  await customBus.send(new UpdateSubscriberCommand({ ...subscriberOf('Shop/Stopped'), State: 'STOPPED' }))
}

/** The value of each alarm that is on, by the name of its consumer. */
async function firing(): Promise<Record<string, unknown>> {
  const { MetricAlarms = [] } = await cloudWatch.send(new DescribeAlarmsCommand({ StateValue: 'ALARM' }))
  return Object.fromEntries(
    MetricAlarms.map(({ AlarmName = '', StateReason = '' }) => [
      AlarmName.replace(/^\w+-|-[0-9A-F]{8}/g, ''),
      JSON.parse(/\[.*\]/.exec(StateReason)?.[0] ?? '[]')[0],
    ]),
  )
}

const received = (): string => cloud.logLines(cloud.physicalId('Shop/DisabledHandler')).join('\n')

/** The ID of the event that was published while the consumers were disconnected. */
let missedId: string

testSections(setup, CONNECTIONS, {
  'Reconnect a consumer': async (step, followDoctor) => {
    const doctor = (code: number) => step('outbox doctor --stack <stack>', { code })
    await cloud.clock.advance('16m')
    const before = await doctor(0)

    await disconnectSome()
    const missed = await setup.writeOne('missed')
    missedId = missed.eventId
    await cloud.clock.advance('32m')
    expect(await setup.rowOf(missed)).toMatchObject({ obStatus: 'PUBLISHED' })
    expect(received()).not.toContain(missed.eventId)
    const disconnected = [...IN_SHOP, ...ELSEWHERE, 'Outbox-View'].filter((name) => name !== 'DeclaredOff')
    expect(await firing()).toEqual(
      Object.fromEntries(disconnected.map((name) => [`${name}-consumer-stalled`, 4])),
    )

    const { EventBusName: bus, Name: rule } = ruleOf('Shop/Disabled')
    const problems = (report: string) => report.match(/^problem .*/gm)?.join('\n') ?? ''
    const found = problems(await doctor(1))
    expect(found).toContain(`No enabled rule on ${bus} sends events to Disabled. Disabled: ${rule}`)
    expect(found).toContain('sends events to View')
    expect(found).toContain(`${ruleOf('Shop/Untargeted').Name} on ${bus} has lost its target`)
    for (const path of ['Shop/Deleted', 'Other/DeletedElsewhere'])
      expect(found).toContain(`${ruleOf(path).Name} on ${bus} was deleted`)
    expect(found).toMatch(/Unsubscribed\S+ was deleted/)
    expect(found).toMatch(/Stopped\S+ is paused/)
    expect(found).not.toContain('DeclaredOff')
    expect(before).toMatch(/^warning +connections .* DeclaredOff/m)

    for (const name of ['Disabled', 'View']) await followDoctor(`sends events to ${name}.`)
    await cloud.clock.advance('2m')
    expect(problems(await doctor(1))).not.toContain(rule)

    // A deployment that removes the others ends their alarms.
    for (const consumers of [IN_SHOP, ELSEWHERE]) consumers.splice(1)
    await setup.deploy({})
  },

  'Send missed events': async (step) => {
    const names = { time: '2h', consumer: 'Disabled' }
    const verify = (code: number) => step('outbox verify --stack <stack> --since <time>', { names, code })
    expect(await verify(1)).toContain(missedId)
    await step('outbox verify --stack <stack> --since <time> --resend', { names })
    await cloud.clock.advance('1m')
    const after = await verify(0)
    expect(after).toMatch(/^View +1 handled$/m)

    expect(after).toMatch(/^Disabled +1 unknown$/m)
    expect(received()).not.toContain(missedId)
    expect(await step('outbox replay --stack <stack> --since <time> --to <consumer>', { names })).toContain(
      'done: 1 sent',
    )
    await cloud.clock.advance('1m')
    expect(received()).toContain(missedId)
  },
})
