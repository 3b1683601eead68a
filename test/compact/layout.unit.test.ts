import { App, CfnCondition, CfnResource, Duration, Fn, NestedStack, Stack } from 'aws-cdk-lib'
import { Annotations, Match, Template } from 'aws-cdk-lib/assertions'
import { SnsAction } from 'aws-cdk-lib/aws-cloudwatch-actions'
import { Vpc } from 'aws-cdk-lib/aws-ec2'
import { Rule } from 'aws-cdk-lib/aws-events'
import { SqsQueue } from 'aws-cdk-lib/aws-events-targets'
import { Key } from 'aws-cdk-lib/aws-kms'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { type DeadLetterQueue, Queue } from 'aws-cdk-lib/aws-sqs'
import { defineConsumer } from 'serverless-outbox'
import {
  OutboxConsumer,
  OutboxMonitoring,
  TransactionalOutbox,
  type TransactionalOutboxProps,
} from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { ENVIRONMENT } from '../../lib/environment.js'
import { parseSubscribed } from '../../lib/subscribed-variable.js'
import { CONSUMER_METRIC } from '../../lib/telemetry/names.js'
import { alarmHistory } from '../support/cdk/alarm-history.js'
import { handlerFunction, type UntypedProps } from '../support/cdk/consumer-stack.js'
import { alarmsOf, descriptionText } from '../support/cdk/monitored-stack.js'
import { messageOf, override, resource, variables, warningsOf } from '../support/cdk/outbox-stack.js'
import { orderPaid } from '../support/events.js'

const definition = (name: string) => defineConsumer(name, { events: [orderPaid], effects: 'transaction' })

const retentionPeriod = Duration.days(14)
const env = { region: 'eu-west-1' }

/** The stack `Shop` with a compact outbox. */
function setUp(props: (stack: Stack) => TransactionalOutboxProps = () => ({}), app = new App()) {
  const stack = new Stack(app, 'Shop', { env })
  const topic = new Topic(stack, 'Pager')
  const given = props(stack)
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    source: 'orders',
    compact: true,
    ...given,
    monitoring: given.monitoring === false ? false : { topic, ...given.monitoring },
  })
  const add = (name: string, own: UntypedProps = {}, scope: Stack = stack) =>
    outbox.addConsumer(definition(name), {
      handler: own['handler'] ?? handlerFunction(scope, `${name}Fn`),
      ...own,
    } as never)
  return { stack, outbox, add, template: () => Template.fromStack(stack) }
}

function withConsumers(count: number, props?: (stack: Stack) => TransactionalOutboxProps): Template {
  const { add, template } = setUp(props)
  for (let place = 0; place < count; place += 1) add(`C${place}`)
  return template()
}

/** Without the app's own functions and topic. */
const ours = (template: Template): [string, { Type: string }][] =>
  Object.entries<{ Type: string }>(template.toJSON()['Resources']).filter(([id]) =>
    /^(Outbox|DeadLetterKeeper)/.test(id),
  )
const alarmsIn = (template: Template, owner: string): string[] =>
  [...alarmsOf(template).values()]
    .filter(({ AlarmName }) => AlarmName.includes(`-${owner}-`))
    .map(({ AlarmName }) => AlarmName.replace(/^.*[0-9A-F]{8}-/, ''))
const keepersIn = (template: Template): string[] =>
  Object.keys(template.findResources('AWS::Lambda::Function'))
    .filter((id) => id.includes('Keeper'))
    .map((id) => id.slice(0, -8))

/** The props of a consumer that takes over a queue and a rule of the app. */
function ownQueue(stack: Stack, deadLetterQueue: DeadLetterQueue): UntypedProps {
  const queue = new Queue(stack, 'Queue', { deadLetterQueue, visibilityTimeout: Duration.minutes(1) })
  return {
    queue,
    rule: new Rule(stack, 'Rule', { eventPattern: { source: ['orders'] }, targets: [new SqsQueue(queue)] }),
  }
}

const FOUR = [
  'consumer-dead-letters',
  'consumer-undelivered',
  'consumer-stalled',
  'consumer-new-dead-letters',
]

describe('the size', () => {
  const three = withConsumers(3)

  it('is 15 resources for a further consumer, with four alarms and no function or schedule', () => {
    const types = ours(three).flatMap(([id, { Type }]) => (id.startsWith('OutboxC2') ? Type : []))
    expect(types).toHaveLength(15)
    expect(types.filter((type) => /Lambda::Function|Scheduler|IAM::Role/.test(type))).toEqual([])
    expect(alarmsIn(three, 'C2')).toEqual(FOUR)
  })

  it('is 92 resources for an outbox with three consumers, of which 21 are alarms', () => {
    expect([ours(three).length, alarmsOf(three).size]).toEqual([92, 21])
    expect(alarmsIn(three, 'DeadLetterKeeper')).toEqual(['keeper-failing'])
  })

  it('lets 24 consumers and their functions fit in a stack, with all their alarms', () => {
    const full = withConsumers(24)
    expect(alarmsOf(full).size).toBe(8 + 1 + 24 * 4)
    expect(keepersIn(full)).toEqual(['DeadLetterKeeper'])
  })

  it('keeps every resource that holds an event as it is, so that a switch moves none', () => {
    const holders = (template: Template) =>
      ours(template).filter(
        ([id, { Type }]) => /Queue$|Bucket$|Table$|Rule$/.test(Type) && !id.includes('Placeholder'),
      )
    expect(holders(three)).toEqual(holders(withConsumers(3, () => ({ compact: false }))))
  })

  it('is two more alarms for each consumer with the recommended set, so 22 fit in a stack', () => {
    const template = withConsumers(3, () => ({ monitoring: { alarms: 'recommended' } }))
    expect([ours(template).length, alarmsOf(template).size]).toEqual([98, 27])
    const ids = Object.keys(template.toJSON()['Resources'])
    const each = ids.filter((id) => /^(Outbox)?C2/.test(id)).length
    expect(3 + Math.floor((500 - ids.length) / each)).toBe(22)
  })

  it.each([undefined, 'recommended'] as const)(
    'fails in a full stack instead of leaving out an alarm of a compact consumer, with `alarms: %s`',
    (alarms) => {
      const props = () => ({ monitoring: { alarms } })
      const limit = Object.keys(withConsumers(1, props).toJSON()['Resources']).length - 3
      const { add, template } = setUp(
        props,
        new App({ context: { '@aws-cdk/core:stackResourceLimit': limit } }),
      )
      add('C0')
      expect(template).toThrow(/is greater than allowed maximum/)
    },
  )
})

describe('the prop', () => {
  it("on a consumer wins over the outbox's, in both directions", () => {
    const compact = setUp()
    compact.add('Large', { compact: false })
    expect(keepersIn(compact.template())).toEqual(['OutboxLargeKeeper'])
    expect(alarmsIn(compact.template(), 'Large')).toEqual([
      ...FOUR,
      'consumer-failing',
      'consumer-crashing',
      'keeper-failing',
    ])

    const large = setUp(() => ({ compact: undefined }))
    large.add('Small', { compact: true })
    expect(keepersIn(large.template())).toEqual(['DeadLetterKeeper'])
    expect(alarmsIn(large.template(), 'Small')).toEqual(FOUR)
    expect(alarmsOf(large.template()).has('iterator-age')).toBe(true)
  })

  it("leaves all alarms to `alarms: 'all'`, which still share the keeper's", () => {
    const template = withConsumers(2, () => ({ monitoring: { alarms: 'all' } }))
    expect(alarmsIn(template, 'C1')).toEqual([...FOUR, 'consumer-failing', 'consumer-crashing'])
    expect(alarmsIn(template, 'DeadLetterKeeper')).toEqual(['keeper-failing'])
    expect(alarmsOf(template).has('iterator-age')).toBe(true)
  })

  it("with `alarms: 'recommended'`, has the outbox's essential alarms and all of a consumer's", () => {
    const [recommended, essential, all] = (['recommended', 'essential', 'all'] as const).map((alarms) =>
      ours(withConsumers(1, () => ({ monitoring: { alarms } }))),
    )
    const isConsumers = ([id]: [string, unknown]) => id.startsWith('OutboxC0')
    const isOutboxs = (entry: [string, unknown]) => !isConsumers(entry)
    expect(recommended?.filter(isConsumers)).toEqual(all?.filter(isConsumers))
    expect(recommended?.filter(isOutboxs)).toEqual(essential?.filter(isOutboxs))
  })

  it.each<[TransactionalOutboxProps, number]>([
    [{}, 1],
    [{ monitoring: { alarms: 'essential' } }, 0],
    [{ monitoring: { alarms: 'recommended' } }, 0],
    [{ compact: false }, 0],
  ])('with %j, gives an app %i note about the recommended alarms', (props, count) => {
    const { stack, add } = setUp(() => props)
    for (const name of ['Books', 'Mail']) add(name)
    const notes = Annotations.fromStack(stack).findInfo('*', Match.stringLikeRegexp("alarms: 'recommended'"))
    expect(notes).toHaveLength(count)
    expect(warningsOf(stack)).toEqual([])
  })

  it('also gives a monitoring of your own the essential alarms', () => {
    const { stack, outbox, template } = setUp(() => ({ monitoring: false }))
    new OutboxMonitoring(stack, 'Watch', { outbox })
    expect(alarmsOf(template()).size).toBe(8)
  })

  it('must be true or false', () => {
    expect(messageOf(() => setUp(() => ({ compact: 'false' as never })))).toMatch(
      /`compact`.*`true` or `false`/,
    )
    expect(messageOf(() => setUp().add('Mail', { compact: 'false' }))).toMatch(/`compact`.*`true` or `false`/)
  })
})

describe('the shared keeper', () => {
  it('exists once in each stack, nested or not', () => {
    const { stack, add } = setUp()
    const stacks = [
      stack,
      new Stack(stack.node.root as App, 'Other', { env }),
      new NestedStack(stack, 'Nested'),
    ]
    for (const [place, scope] of stacks.entries())
      for (const name of ['A', 'B']) add(`${name}${place}`, {}, scope)
    expect(stacks.map((one) => keepersIn(Template.fromStack(one)))).toEqual(
      Array(3).fill(['DeadLetterKeeper']),
    )
  })

  it('gets each consumer in its input, with the rule if that is enabled', () => {
    const { add, template } = setUp()
    add('First')
    override(add('Second').rule, 'State', 'DISABLED')
    const { Target } = resource(template(), 'AWS::Scheduler::Schedule', 'DeadLetterKeeper').Properties
    expect(
      JSON.stringify(Target).match(/Outbox(First|Second)[A-Za-z]+?(Queue|Bucket)|Outbox\w+Rule/g),
    ).toEqual([
      'OutboxFirstDeadLetterQueue',
      'OutboxFirstDeadLetterBucket',
      'OutboxFirstRule',
      'OutboxSecondDeadLetterQueue',
      'OutboxSecondDeadLetterBucket',
    ])
  })

  it('lets one consumer depend on another, in either order', () => {
    const { add, template } = setUp()
    const [first, second, third] = [add('First'), add('Second'), add('Third')]
    first.node.addDependency(second)
    third.node.addDependency(first)
    expect(template).not.toThrow()
  })

  it('is not given a dead-letter queue with a redrive policy, which would hold its alarm on', () => {
    const { stack, add, template } = setUp()
    const onward = { queue: new Queue(stack, 'Last'), maxReceiveCount: 5 }
    const deadLetterQueue = {
      queue: new Queue(stack, 'Dead', { retentionPeriod, deadLetterQueue: onward }),
      maxReceiveCount: 500,
    }
    add('Own', ownQueue(stack, deadLetterQueue))
    expect(keepersIn(template())).toEqual(['OutboxOwnKeeper'])
  })

  it('warns of a consumer whose key or network it does not have', () => {
    const { stack, outbox, add } = setUp((scope) => ({ vpc: new Vpc(scope, 'Vpc') }))
    add('First')
    add('Same')
    add('Secret', { encryptionKey: new Key(stack, 'Key') })
    const handler = handlerFunction(stack)
    new OutboxConsumer(stack, 'Far', definition('Far'), {
      eventBus: outbox.eventBus,
      source: 'far',
      handler,
      compact: true,
    })
    expect(
      warningsOf(stack)
        .filter((text) => text.includes('sharedKeeperDiffers'))
        .sort()
        .reverse(),
    ).toEqual([
      expect.stringMatching(
        /Secret shares .* set up for First\. So its log does not use this consumer's key\./,
      ),
      expect.stringMatching(/Far shares .* another network/),
    ])
  })

  it("has one alarm, which takes each consumer's actions once, and warns above five", () => {
    const { stack, outbox, add, template } = setUp()
    const teams = Array.from({ length: 5 }, (_, place) => new Topic(stack, `Team${place}`))
    const watch = (name: string, topic: Topic) => {
      for (const alarm of Object.values(outbox.monitoring?.monitorConsumer(add(name)) ?? {}))
        alarm.addAlarmAction(new SnsAction(topic))
    }
    for (const [place, topic] of [teams[0], teams[0], ...teams].entries()) watch(`C${place}`, topic as Topic)
    const { AlarmActions } = resource(template(), 'AWS::CloudWatch::Alarm', 'DeadLetterKeeper').Properties
    expect(JSON.stringify(AlarmActions).match(/Pager|Team\d/g)).toEqual([
      'Pager',
      'Team0',
      'Team1',
      'Team2',
      'Team3',
    ])
    expect(warningsOf(stack)).toEqual([expect.stringMatching(/more than 5 actions.*sharedAlarmActions/)])
  })

  it('takes a topic once that each consumer imports by itself', () => {
    const { stack, outbox, add, template } = setUp()
    for (const name of ['A', 'B']) {
      const topic = Topic.fromTopicArn(stack, name, Fn.importValue('OnCall'))
      outbox.monitoring?.monitorConsumer(add(name)).keeperFailing?.addAlarmAction(new SnsAction(topic))
    }
    const { AlarmActions } = resource(template(), 'AWS::CloudWatch::Alarm', 'DeadLetterKeeper').Properties
    expect(JSON.stringify(AlarmActions).match(/Pager|OnCall/g)).toEqual(['Pager', 'OnCall'])
  })

  it.each<[string, (part: CfnResource, condition: CfnCondition) => unknown]>([
    ['an option', (part, condition) => Object.assign(part.cfnOptions, { condition })],
    ['an override', (part, condition) => part.addOverride('Condition', condition.logicalId)],
  ])('refuses a consumer that has a condition, set by %s', (_how, set) => {
    const { stack, add, template } = setUp()
    const condition = new CfnCondition(stack, 'IsProduction', { expression: Fn.conditionEquals('a', 'b') })
    for (const part of add('Mail').node.findAll()) if (CfnResource.isCfnResource(part)) set(part, condition)
    expect(template).toThrow(/no condition on a compact consumer.*`compact: false`/)
  })

  it("leaves the handled types to the consumer's function, even with its own queue or little room", () => {
    const { stack, add, template } = setUp()
    const deadLetterQueue = { queue: new Queue(stack, 'Dead', { retentionPeriod }), maxReceiveCount: 500 }
    add('Own', ownQueue(stack, deadLetterQueue))
    add('Full', { handler: handlerFunction(stack, 'FullFn', { environment: { OWN: 'x'.repeat(2_800) } }) })
    for (const id of ['OwnFn', 'FullFn']) {
      const { hasHandler } = parseSubscribed(variables(template(), id))
      expect([hasHandler?.('OrderPaid'), hasHandler?.('OrderMoved')], id).toEqual([true, false])
    }
  })
})

describe('idle metrics', () => {
  const quietIn = (template: Template) => variables(template, 'OutboxSweeper')[ENVIRONMENT.quietGauges]

  it('are left out', () => {
    const template = withConsumers(0)
    expect(quietIn(template)).toBe('EventsPending,EventsScheduled,NoticesWaiting')
    const { Properties } = resource(template, 'AWS::Lambda::EventSourceMapping', 'OutboxRelayMapping')
    expect(Properties['MetricsConfig']).toEqual({ Metrics: [] })
  })

  it("stay if an alarm reads them, ours or the app's, because it could not end without a 0", () => {
    const { stack, outbox, template } = setUp(() => ({ monitoring: { alarms: 'all' } }))
    const elsewhere = new Stack(stack.node.root as App, 'Alarms', { env })
    outbox.metricPending().createAlarm(elsewhere, 'Backlog', { threshold: 100, evaluationPeriods: 1 })
    expect(quietIn(template())).toBe('EventsScheduled')
  })
})

describe('consumer-stalled', () => {
  const alarmOf = (props: UntypedProps = {}) => {
    const { add, template } = setUp()
    add('Shipping', props)
    return alarmsOf(template()).get('consumer-stalled')
  }
  const [usual, slow] = [alarmOf(), alarmOf({ retry: { backoffCap: Duration.hours(2) } })]
  /** Other events succeed all the time. One is tried at this interval for ten hours. */
  const tried = (alarm: typeof usual, every: number, report: (minute: number) => object) =>
    alarmHistory(alarm, 900, (minute) => ({
      NumberOfMessagesReceived: 10,
      NumberOfMessagesDeleted: 10,
      ...(minute >= 0 && minute <= 600 && minute % every === 0 && report(minute)),
    }))
  const failure = (minute: number) => ({ [CONSUMER_METRIC.retryAge]: minute * 60 })
  const crash = () => ({ Errors: 1 })

  it.each([
    ['failing', 6, 15, usual, failure, 32],
    ['crashing', 5, 15, usual, crash, 32],
    ['failing', 6, 120, slow, failure, 122],
    ['crashing', 5, 120, slow, crash, 2],
  ])(
    'reports an event that keeps %s with the value %i, and stays on between tries that are %i minutes apart',
    (_what, value, every, alarm, report, within) => {
      const history = tried(alarm, every, report)
      expect(history.at(600)).toMatchObject({ state: 'ALARM', value })
      expect(history.at(600).since).toBeLessThanOrEqual(within)
      expect(history.at(900).state).toBe('OK')
    },
  )

  it('with the recommended alarms, stays free for a disconnection while an event keeps failing', () => {
    const { add, template } = setUp(() => ({ monitoring: { alarms: 'recommended' } }))
    add('Shipping')
    const alarms = alarmsOf(template())
    const report = (minute: number) => ({
      ...failure(minute),
      ...(minute >= 300 && { ...crash(), [CONSUMER_METRIC.disconnected]: 1 }),
    })
    const states = ['failing', 'crashing', 'stalled'].map((name) => {
      const { at } = tried(alarms.get(`consumer-${name}`), 5, report)
      return `${name}: ${at(290).state}, ${at(360).state}`
    })
    expect(states).toEqual(['failing: ALARM, ALARM', 'crashing: OK, ALARM', 'stalled: OK, ALARM'])
  })

  it('ignores two crashes, and a failure that a retry cures', () => {
    expect(
      tried(usual, 5, (minute) => (minute < 10 ? { ...crash(), ...failure(minute) } : {})).isQuiet(),
    ).toBe(true)
  })

  it('names each cause, and the log lines of a failing event', () => {
    expect(descriptionText(usual?.AlarmDescription ?? '')).toMatch(
      /The value says why: 1 = it makes no progress; .*5 = it keeps crashing; 6 = it keeps failing for an event, or has lost a write to a missing await\..*\$\.outcome = "failed"/,
    )
  })
})
