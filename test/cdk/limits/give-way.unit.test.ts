import {
  Annotations,
  App,
  Aspects,
  attachCustomSynthesis,
  CfnOutput,
  CfnResource,
  NestedStack,
  Stack,
} from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import {
  AlarmRule,
  AlarmStatusWidget,
  CompositeAlarm,
  Dashboard,
  type IAlarm,
} from 'aws-cdk-lib/aws-cloudwatch'
import { Policy } from 'aws-cdk-lib/aws-iam'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { giveWay } from '../../../lib/cdk/limits/give-way.js'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { messageOf, warningsOf } from '../../support/cdk/outbox-stack.js'

function stackWithLimit(limit: number): Stack {
  return new Stack(new App({ context: { '@aws-cdk/core:stackResourceLimit': limit } }), 'Shop')
}

function add(stack: Stack, id: string): CfnResource {
  return new CfnResource(stack, id, { type: 'AWS::SNS::Topic' })
}

/** A stack with an alarm, two placeholders, and a resource that the app adds afterwards. */
function setUp(stack: Stack) {
  const [alarm, old, young] = [add(stack, 'Alarm'), add(stack, 'Old'), add(stack, 'Young')]
  giveWay(old, 'placeholder')
  giveWay(young, 'placeholder')
  giveWay(alarm, 'stalled')
  return { stack, young, own: add(stack, 'Own') }
}

const idsOf = (stack: Stack): string[] => Object.keys(Template.fromStack(stack).toJSON()['Resources'])

it.each([
  [4, ['Alarm', 'Old', 'Young', 'Own'], 0],
  [3, ['Alarm', 'Old', 'Own'], 1],
  [2, ['Alarm', 'Own'], 1],
  [1, ['Own'], 2],
])('with room for %i resources, keeps %j', (limit, kept, warnings) => {
  const { stack } = setUp(stackWithLimit(limit))
  expect(idsOf(stack)).toEqual(kept)
  expect(warningsOf(stack)).toHaveLength(warnings)
})

it('says what is left out, and what that means', () => {
  expect(warningsOf(setUp(stackWithLimit(1)).stack)).toEqual([
    expect.stringMatching(
      /have 4 resources, and the limit is 1\. .*'Shop\/Young', 'Shop\/Old', 'Shop\/Alarm'\. .*undelivered queue.*notifies nobody.*resourceLimit/,
    ),
    expect.stringContaining('[ack: serverless-outbox:stalledAlarmLeftOut]'),
  ])
})

describe('acknowledging one loss hides no other', () => {
  const IDS = {
    newDeadLetters: 'newDeadLettersAlarmLeftOut',
    stalled: 'stalledAlarmLeftOut',
    heartbeatTarget: 'heartbeatQueueLeftOut',
  } as const
  const kinds = Object.keys(IDS) as (keyof typeof IDS)[]

  it.each(kinds)('%s', (kind) => {
    const stack = stackWithLimit(1)
    add(stack, 'Own')
    for (const each of ['placeholder', ...kinds] as const) giveWay(add(stack, each), each)
    for (const id of ['resourceLimit', ...Object.values(IDS)])
      if (id !== IDS[kind]) Annotations.of(stack).acknowledgeWarning(`serverless-outbox:${id}`)
    expect(warningsOf(stack)).toEqual([expect.stringMatching(`'Shop/${kind}'.*:${IDS[kind]}]`)])
  })
})

it("counts the resources of aspects, and the CDK's own", () => {
  const context = { '@aws-cdk/core:stackResourceLimit': 4 }
  const { stack } = setUp(new Stack(new App({ context, analyticsReporting: true }), 'Shop'))
  Aspects.of(stack).add({ visit: (node) => node === stack && add(stack, 'Late') })
  expect(idsOf(stack)).toEqual(['Alarm', 'Own', 'Late', 'CDKMetadata'])
})

it('does not count a policy that the CDK leaves out itself', () => {
  const { stack } = setUp(stackWithLimit(4))
  new Policy(stack, 'Empty')
  expect(idsOf(stack)).toHaveLength(4)
  expect(warningsOf(stack)).toEqual([])
})

it('keeps a resource that the app refers to', () => {
  const { stack, young } = setUp(stackWithLimit(3))
  new CfnOutput(stack, 'Output', { value: young.ref })
  expect(idsOf(stack)).toEqual(['Alarm', 'Young', 'Own'])
})

it('says which reference to remove if the stack cannot fit with it', () => {
  const { stack, young, own } = setUp(stackWithLimit(1))
  own.addPropertyOverride('TopicName', young.ref)
  expect(messageOf(() => idsOf(stack))).toMatch(
    /2 is greater than allowed maximum of 1.*'Shop\/Young' \(used by Own\).*`node\.id` is 'Young'/s,
  )
})

it('makes room without validation, too', () => {
  const { stack } = setUp(stackWithLimit(3))
  const { template } = (stack.node.root as App).synth({ skipValidation: true }).getStackByName('Shop')
  expect(Object.keys(template.Resources)).toEqual(['Alarm', 'Old', 'Own'])
})

it("leaves each resource's custom synthesis to the app", () => {
  const { stack } = setUp(stackWithLimit(3))
  const seen: string[] = []
  for (const resource of stack.node.findAll().filter(CfnResource.isCfnResource))
    attachCustomSynthesis(resource, { onSynthesize: () => seen.push(resource.node.id) })
  expect(idsOf(stack)).toEqual(['Alarm', 'Old', 'Own'])
  expect(seen).toEqual(expect.arrayContaining(['Alarm', 'Old', 'Own']))
})

it('leaves no dependency on a resource that is gone', () => {
  const { stack, own, young } = setUp(stackWithLimit(3))
  own.node.addDependency(young, stack.node.findChild('Old'))
  expect(Template.fromStack(stack).toJSON()['Resources']['Own']['DependsOn']).toEqual(['Old'])
})

it('counts a nested stack by itself', () => {
  const parent = stackWithLimit(3)
  const { stack } = setUp(new NestedStack(parent, 'Nested'))
  giveWay(add(parent, 'Spare'), 'stalled')
  expect(idsOf(stack)).toEqual(['Alarm', 'Old', 'Own'])
  expect(idsOf(parent)).toContain('Spare')
})

it("leaves a stack that is still too large to the CDK's error", () => {
  const { stack } = setUp(stackWithLimit(1))
  add(stack, 'Another')
  expect(messageOf(() => idsOf(stack))).toContain('2 is greater than allowed maximum of 1')
})

it('a consumer gives up its placeholder queue and the policy of that queue, and nothing else', () => {
  const consumerIds = (limit: number): string[] => {
    const stack = stackWithLimit(limit)
    const outbox = new TransactionalOutbox(stack, 'Outbox', { monitoring: false })
    outbox.addConsumer('Mail', { events: ['OrderPaid'], handler: handlerFunction(stack), inbox: true })
    return idsOf(stack)
  }
  const all = consumerIds(500)
  const needed = all.filter((id) => !id.includes('Placeholder'))
  expect(needed).toHaveLength(all.length - 2)
  expect(consumerIds(needed.length)).toEqual(needed)
  expect(messageOf(() => consumerIds(needed.length - 1))).toContain('greater than allowed maximum')
})

it("the heartbeat's queue goes last, and its rule stays without a target", () => {
  const resources = (limit: number) => {
    const stack = stackWithLimit(limit)
    const outbox = new TransactionalOutbox(stack, 'Outbox')
    outbox.addConsumer('Mail', { events: ['OrderPaid'], handler: handlerFunction(stack) })
    return Template.fromStack(stack).toJSON()['Resources']
  }
  const needed = Object.keys(resources(500)).filter(
    (id) => !/Placeholder|Stalled|NewDeadLetters|HeartbeatQueue/.test(id),
  )
  expect(JSON.stringify(resources(needed.length + 2))).toContain('HeartbeatQueue')
  const fewest = resources(needed.length)
  expect(Object.keys(fewest)).toEqual(needed)
  expect(JSON.stringify(fewest)).not.toContain('HeartbeatQueue')
})

describe('the alarms that earlier releases did not have', () => {
  /** Two consumers, in a stack that has `excess` resources too many. */
  function templateOf(excess: number, use: (stack: Stack, alarms: Record<string, IAlarm>) => void): string {
    const build = (stack: Stack): Stack => {
      const outbox = new TransactionalOutbox(stack, 'Outbox')
      for (const name of ['Mail', 'Audit']) {
        const consumer = outbox.addConsumer(name, { allEvents: true, handler: handlerFunction(stack, name) })
        if (name === 'Audit')
          use(stack, { ...outbox.monitoring?.alarms, ...outbox.monitoring?.monitorConsumer(consumer) })
      }
      return stack
    }
    const limit = idsOf(build(stackWithLimit(500))).length - excess
    return JSON.stringify(Template.fromStack(build(stackWithLimit(limit))))
  }

  it('give way so that `consumer-stalled` goes last', () => {
    const template = templateOf(7, () => undefined)
    expect(template).not.toContain('NewDeadLetters')
    expect(template.match(/-consumer-stalled/g)).toHaveLength(2)
  })

  it("also give way if the app's composite alarm and dashboard list all alarms", () => {
    const template = templateOf(9, (stack, alarms) => {
      const all = Object.values(alarms)
      new CompositeAlarm(stack, 'Any', { alarmRule: AlarmRule.anyOf(...all) })
      new Dashboard(stack, 'Board').addWidgets(new AlarmStatusWidget({ alarms: all }))
    })
    expect(template).not.toMatch(/NewDeadLetters|ConsumerStalled/)
  })

  it('stay if a composite alarm has picked them', () => {
    const template = templateOf(8, (stack, { consumerStalled }) => {
      new CompositeAlarm(stack, 'Any', { alarmRule: consumerStalled as IAlarm })
    })
    expect(template).toContain('"OutboxAuditAlarmsConsumerStalled')
    expect(template).not.toContain('OutboxMailAlarmsConsumerStalled')
  })
})
