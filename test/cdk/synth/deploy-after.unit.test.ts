import { App, CfnCondition, type CfnResource, Fn, NestedStack, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { OutboxMonitoring, TransactionalOutbox } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import { setUpConsumerStack } from '../../support/cdk/consumer-stack.js'
import { override, setUpOutboxStack } from '../../support/cdk/outbox-stack.js'

/** What the schedules and alarms wait for. `Template` throws on a cycle. */
function waits(stack: Stack): string[] {
  const template = Template.fromStack(stack)
  const short = (id: string): string => id.replace(/^(Outbox)?(Monitoring|Shipping)?|[0-9A-F]{8}$/g, '')
  return ['AWS::Scheduler::Schedule', 'AWS::CloudWatch::Alarm']
    .flatMap((type) => Object.entries(template.findResources(type)))
    .flatMap(([id, { DependsOn = [] }]) =>
      DependsOn.map((other: string) => `${short(id)} after ${short(other)}`),
    )
}

const RULE = 'SweepSchedule after HeartbeatRule'
const POLICY = 'SweepSchedule after SweepScheduleRoleDefaultPolicy'
const ALARM = 'NoHeartbeat after SweepSchedule'

it('a schedule starts once its first run can succeed and is counted, and the heartbeat alarm comes last', () => {
  const { stack } = setUpConsumerStack()
  const keeper = 'DeadLetterKeeperKeeperSchedule'
  expect(waits(stack)).toEqual([RULE, POLICY, `${keeper} after ${keeper}RoleDefaultPolicy`, ALARM])
})

it('a nested stack has the same order', () => {
  const nested = new NestedStack(new Stack(new App(), 'Shop'), 'Nested')
  new TransactionalOutbox(nested, 'Outbox')
  expect(waits(nested)).toEqual([RULE, POLICY, ALARM])
})

it.each<[string, (outbox: TransactionalOutbox, monitoring: OutboxMonitoring) => unknown, string[]]>([
  [
    'makes the sweeper refer to the alarm',
    ({ node }, { alarms }) =>
      override(node.findChild('Sweeper'), 'Description', alarms.noHeartbeat.alarmName),
    [RULE, POLICY],
  ],
  [
    'makes the rule wait for the outbox',
    (outbox, { node }) => node.findChild('HeartbeatRule').node.addDependency(outbox),
    [POLICY, ALARM],
  ],
  [
    'gives the schedule a condition',
    (outbox) => {
      const { cfnOptions } = outbox.node.findChild('SweepSchedule').node.defaultChild as CfnResource
      const expression = Fn.conditionEquals(Stack.of(outbox).region, 'eu-west-1')
      cfnOptions.condition = new CfnCondition(outbox, 'IsOn', { expression })
    },
    [RULE, POLICY],
  ],
  [
    'gives the rule a condition through an override',
    (_, { node }) =>
      (node.findChild('HeartbeatRule').node.defaultChild as CfnResource).addOverride('Condition', 'IsOn'),
    [POLICY, ALARM],
  ],
  ['removes the schedule', ({ node }) => node.tryRemoveChild('SweepSchedule'), []],
])('a dependency is left out if the app %s', (_, change, expected) => {
  const { stack, outbox } = setUpOutboxStack({ monitoring: false })
  change(outbox, new OutboxMonitoring(stack, 'Monitoring', { outbox }))
  expect(waits(stack)).toEqual(expected)
})

it('an outbox does not wait for the stack of its monitoring', () => {
  const { stack, outbox } = setUpOutboxStack({ monitoring: false })
  new OutboxMonitoring(new Stack(stack.node.root, 'Alarms'), 'Monitoring', { outbox })
  expect(waits(stack)).toEqual([POLICY])
  expect(stack.dependencies).toEqual([])
})

it.each<[string, string, unknown, boolean]>([
  ['plain text', 'Properties.Description', 'Beat', true],
  ['text in `Fn::Sub`', 'Properties.Description', { 'Fn::Sub': `Beat \${!Beat}` }, true],
  ['`Ref`', 'Properties.Description', { Ref: 'Beat' }, false],
  ['`Fn::GetAtt` with a list', 'Properties.Description', { 'Fn::GetAtt': ['Beat', 'Arn'] }, false],
  ['`Fn::GetAtt` with a dot', 'Properties.Description', { 'Fn::GetAtt': 'Beat.Arn' }, false],
  ['`Fn::Sub`', 'Properties.Description', { 'Fn::Sub': `\${AWS::Region} \${Beat.Arn}` }, false],
  ['`Fn::Sub` with variables', 'Properties.Description', { 'Fn::Sub': [`\${Beat}`, {}] }, false],
  [
    'a variable of `Fn::Sub`',
    'Properties.Description',
    { 'Fn::Sub': [`\${a}`, { a: { Ref: 'Beat' } }] },
    false,
  ],
  ['`DependsOn`', 'DependsOn', 'Beat', false],
])("only a reference stops a dependency, if the alarm's logical ID is in %s", (_, path, value, isAdded) => {
  const { stack, outbox } = setUpOutboxStack()
  const alarm = outbox.monitoring?.alarms.noHeartbeat.node.defaultChild as CfnResource
  const schedule = outbox.node.findChild('SweepSchedule').node.defaultChild as CfnResource
  alarm.overrideLogicalId('Beat')
  schedule.addOverride(path, value)
  const { Resources } = Template.fromStack(stack, { skipCyclicalDependenciesCheck: true }).toJSON()
  expect(Resources.Beat.DependsOn).toEqual(isAdded ? [stack.resolve(schedule.logicalId)] : undefined)
})
