import { App, Aspects, Annotations as CdkAnnotations, Stack } from 'aws-cdk-lib'
import { Annotations, Match, Template } from 'aws-cdk-lib/assertions'
import { type Alarm, AlarmRule, CfnAlarm, CompositeAlarm, type IAlarm } from 'aws-cdk-lib/aws-cloudwatch'
import { Topic } from 'aws-cdk-lib/aws-sns'
import {
  OutboxConsumer,
  OutboxMonitoring,
  TransactionalOutbox,
  type TransactionalOutboxProps,
} from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { audit, setUpDefinedConsumer, shipping } from '../../support/cdk/defined-consumer.js'
import { messageOf, override, setUpOutboxStack, warningsOf } from '../../support/cdk/outbox-stack.js'

const ARN = 'arn:aws:sns:eu-west-1:111111111111:pager'
const action = { bind: () => ({ alarmActionArn: ARN }) }
const ID = 'serverless-outbox:alarmsNotifyNobody'

function notesOf(stack: Stack): unknown[] {
  return Annotations.fromStack(stack)
    .findInfo('*', Match.stringLikeRegexp('notify nobody'))
    .map(({ entry }) => entry.data)
}

describe('a consumer without a `monitoring` prop', () => {
  /** An outbox whose consumer `Shipping` is in a second stack, and a consumer `Audit` that knows only the bus. */
  function setUp(props: (stack: Stack) => TransactionalOutboxProps = () => ({})) {
    const app = new App()
    const [shop, team] = [new Stack(app, 'Shop'), new Stack(app, 'Team')]
    const outbox = new TransactionalOutbox(shop, 'Outbox', { source: 'orders', ...props(shop) })
    const addShipping = () => outbox.addConsumer(shipping, { handler: handlerFunction(team) })
    const addAudit = (monitoring?: false | object) =>
      new OutboxConsumer(team, 'Audit', audit, {
        eventBus: outbox.eventBus,
        source: 'orders',
        handler: handlerFunction(team, 'AuditHandler'),
        monitoring,
      })
    return { app, outbox, addShipping, addAudit, synthesise: () => Template.fromStack(team) }
  }

  it('fails synth at its outbox, with both fixes', () => {
    const { addShipping, synthesise } = setUp()
    addShipping()
    expect(messageOf(synthesise)).toMatch(
      /\[Shop\/Outbox\/Monitoring] Expected `monitoring`, because the alarms of Shipping would notify nobody.*TransactionalOutbox.*monitoring: \{ topic }.*`monitoring: \{}`/,
    )
  })

  it('fails synth if it knows only a bus, even beside an outbox that has the prop', () => {
    const { addAudit, synthesise } = setUp(() => ({ monitoring: {} }))
    addAudit()
    expect(messageOf(synthesise)).toMatch(
      /\[Team\/Audit] Expected `monitoring`.*OutboxConsumer.*monitoring: \{ topic }.*`monitoring: \{}`/,
    )
  })

  it('fails synth if the monitoring that watches it has no prop either', () => {
    const { outbox, addAudit, synthesise } = setUp()
    outbox.monitoring?.monitorConsumer(addAudit())
    expect(synthesise).toThrow('the alarms of Audit would notify nobody')
  })

  it.each<[string, (stack: Stack) => TransactionalOutboxProps]>([
    ['a topic', (stack) => ({ monitoring: { topic: new Topic(stack, 'Pager') } })],
    ['`monitoring: {}`', () => ({ monitoring: {} })],
    ['`monitoring: false`', () => ({ monitoring: false })],
  ])('synthesises if its outbox has %s', (_, props) => {
    const { addShipping, synthesise } = setUp(props)
    addShipping()
    expect(synthesise).not.toThrow()
  })

  it('synthesises if an outbox that has the prop watches it', () => {
    const { outbox, addAudit, synthesise } = setUp(() => ({ monitoring: {} }))
    outbox.monitoring?.monitorConsumer(addAudit())
    expect(synthesise).not.toThrow()
  })

  it('synthesises if an aspect gives the alarms an action', () => {
    const { app, addShipping, addAudit, synthesise } = setUp()
    addShipping()
    addAudit()
    Aspects.of(app).add({
      visit: (node) => node instanceof CfnAlarm && node.addPropertyOverride('AlarmActions', [ARN]),
    })
    expect(synthesise).not.toThrow()
  })

  it.each(['consumerDeadLetters', 'consumerStalled'] as const)(
    'fails synth with an action on only %s',
    (name) => {
      const { outbox, addShipping, synthesise } = setUp()
      outbox.monitoring?.monitorConsumer(addShipping())[name].addAlarmAction(action)
      expect(synthesise).toThrow(/the alarms of Shipping would notify nobody.*`consumer-stalled`/)
    },
  )

  it('is not one whose own prop is `{}`, whoever watches it', () => {
    const { outbox, addAudit, synthesise } = setUp()
    outbox.monitoring?.monitorConsumer(addAudit({}))
    expect(synthesise).not.toThrow()
  })
})

describe("an outbox's alarms without an action", () => {
  it('are only a note for an app without a consumer, even without a `monitoring` prop', () => {
    const { stack } = setUpOutboxStack({ monitoring: undefined })
    expect(warningsOf(stack)).toEqual([])
    expect(notesOf(stack)).toEqual([expect.stringContaining('Alarms of the outbox notify nobody')])
  })

  it('are one warning with the fix for an app with consumers', () => {
    const { stack, outbox } = setUpOutboxStack()
    for (const definition of [shipping, audit])
      outbox.addConsumer(definition, { handler: handlerFunction(stack, definition.name) })

    const [warning, ...others] = warningsOf(stack)
    expect(warning).toContain('Alarms of the outbox, Shipping, Audit notify nobody')
    expect(warning).toContain('`new TransactionalOutbox(this, id, { monitoring: { topic } })`')
    expect([...others, ...notesOf(stack)]).toEqual([])
  })

  it('can be acknowledged on the outbox', () => {
    const { stack, outbox } = setUpOutboxStack()
    outbox.addConsumer(audit, { handler: handlerFunction(stack) })
    CdkAnnotations.of(outbox).acknowledgeWarning(ID)
    expect(warningsOf(stack)).toEqual([])
  })

  it.each([
    [
      'all but the dead-letter alarms',
      /(?<!deadLetters)$/i,
      [expect.stringContaining('of the outbox, Audit notify nobody')],
    ],
    ['only the dead-letter alarms', /deadLetters$/i, [expect.stringContaining('of Audit notify nobody')]],
    ['those and `consumer-stalled`', /deadLetters$|stalled/i, []],
  ])('are judged by those that report a loss, with an action on %s', (_, heard, warnings) => {
    const { stack, outbox } = setUpOutboxStack()
    const consumer = outbox.addConsumer(audit, { handler: handlerFunction(stack) })
    const alarms = { ...outbox.monitoring?.alarms, ...outbox.monitoring?.monitorConsumer(consumer) }
    for (const [name, alarm] of Object.entries(alarms)) if (heard.test(name)) alarm.addAlarmAction(action)
    expect(warningsOf(stack)).toEqual(warnings)
  })

  it("are reported if only the outbox's own alarms got actions", () => {
    const { stack, outbox } = setUpOutboxStack({ monitoring: false })
    const monitoring = new OutboxMonitoring(stack, 'Monitoring', { outbox })
    monitoring.monitorConsumer(outbox.addConsumer(audit, { handler: handlerFunction(stack) }))
    for (const alarm of Object.values(monitoring.alarms)) alarm.addAlarmAction(action)

    expect(warningsOf(stack)).toEqual([
      expect.stringMatching(/^Alarms of Audit notify.*new OutboxMonitoring/),
    ])
  })
})

describe("a standalone consumer's alarms", () => {
  const composite = (stack: Stack, id: string, alarm: IAlarm): CompositeAlarm =>
    new CompositeAlarm(stack, id, { alarmRule: AlarmRule.anyOf(alarm) })
  const everyAlarm = (stack: Stack, change: (alarm: CfnAlarm) => void): void =>
    Aspects.of(stack).add({ visit: (node) => (node instanceof CfnAlarm ? change(node) : undefined) })

  function warningsAfter(change: (stack: Stack, alarm: Alarm) => unknown): string[] {
    const { stack, consumer } = setUpDefinedConsumer(audit)
    consumer.ownAlarms?.consumerStalled.addAlarmAction(action)
    change(stack, consumer.ownAlarms?.consumerDeadLetters as Alarm)
    return warningsOf(stack)
  }

  it.each<readonly [string, (stack: Stack, alarm: Alarm) => unknown]>([
    ['no action', () => undefined],
    ['only an action for OK', (_, alarm) => alarm.addOkAction(action)],
    ['a composite alarm without an action', (stack, alarm) => composite(stack, 'Any', alarm)],
    [
      'actions that an aspect disables',
      (stack, alarm) => {
        alarm.addAlarmAction(action)
        everyAlarm(stack, (each) => each.addPropertyOverride('ActionsEnabled', false))
      },
    ],
  ])('are silent with %s', (_, change) => {
    expect(warningsAfter(change)).toEqual([expect.stringMatching(`^Alarms of Audit notify nobody.*${ID}`)])
  })

  it.each<readonly [string, (stack: Stack, alarm: Alarm) => unknown]>([
    ['`addAlarmAction`', (_, alarm) => alarm.addAlarmAction(action)],
    ['an override', (_, alarm) => override(alarm, 'AlarmActions', [ARN])],
    ['an aspect', (stack) => everyAlarm(stack, (each) => Object.assign(each, { alarmActions: [ARN] }))],
    [
      'composite alarms in another stack',
      (stack, alarm) => {
        const other = new Stack(stack.node.root as App, 'Other')
        composite(other, 'Outer', composite(other, 'Inner', alarm)).addAlarmAction(action)
      },
    ],
  ])('are heard through %s', (_, change) => {
    expect(warningsAfter(change)).toEqual([])
  })

  it('are heard through a topic that has no subscription in the template', () => {
    const { stack } = setUpDefinedConsumer(audit, (stack) => ({
      monitoring: { topic: new Topic(stack, 'T') },
    }))
    expect([...warningsOf(stack), ...notesOf(stack)]).toEqual([])
  })
})
