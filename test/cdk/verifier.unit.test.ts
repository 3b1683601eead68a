import { App, Duration, NestedStack, Stack, type StackProps } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { Vpc } from 'aws-cdk-lib/aws-ec2'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { AccountRootPrincipal, Role } from 'aws-cdk-lib/aws-iam'
import { Key } from 'aws-cdk-lib/aws-kms'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { defineConsumer } from 'serverless-outbox'
import { OutboxConsumer, TransactionalOutbox, type TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { parseVerifierEnvironment } from '../../lib/environment.js'
import { alarmHistory } from '../support/cdk/alarm-history.js'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { alarmsOf, descriptionText } from '../support/cdk/monitored-stack.js'
import { findingsIn } from '../support/cdk/nag-findings.js'
import { override, resource, setUpOutboxStack, variables } from '../support/cdk/outbox-stack.js'
import { orderPaid } from '../support/events.js'

const POLICY = 'AWS::IAM::ManagedPolicy'
const ARCHIVED = { archive: true, verify: true }

/** Two stacks and a nested one, with customer keys and a role for each grant. */
function setUpApp(verify: boolean, stackProps?: StackProps) {
  const app = new App()
  const [shop, team] = [new Stack(app, 'Shop', stackProps), new Stack(app, 'Team', stackProps)]
  const outbox = new TransactionalOutbox(shop, 'Outbox', {
    verify,
    archive: true,
    encryptionKey: new Key(shop, 'Key'),
    vpc: new Vpc(shop, 'Vpc'),
    monitoring: {},
  })
  const createRole = (id: string) => new Role(shop, id, { assumedBy: new AccountRootPrincipal() })
  outbox.grantOnCall(createRole('OnCall'))
  outbox.grantVerify(createRole('Pipeline'))
  for (const [name, scope] of Object.entries({ Mail: team, Audit: new NestedStack(team, 'Nested') }))
    outbox.addConsumer(defineConsumer(name, { events: [orderPaid], effects: 'transaction' }), {
      scope,
      encryptionKey: outbox.encryptionKey,
      handler: handlerFunction(scope, `${name}Function`),
    })
  return { app, shop: Template.fromStack(shop), team: Template.fromStack(team) }
}

it.each<[TransactionalOutboxProps, number]>([
  [{ verify: true }, 2],
  [{ verify: { range: Duration.days(3) } }, 72],
])('sets the range and the schedule (%#)', (props, hours) => {
  const template = setUpOutboxStack(props).template()
  const environment = variables(template, 'OutboxVerifier')
  expect(parseVerifierEnvironment(environment)).toMatchObject({ rangeSeconds: hours * 3_600 })
  // The commands recognise the other functions by their variables.
  expect(Object.keys(environment).filter((name) => /^OUTBOX_(?!VERIFY_)/.test(name))).toEqual([])
  template.hasResourceProperties('AWS::Scheduler::Schedule', { ScheduleExpression: 'cron(0 * * * ? *)' })
})

it.each<[object, string]>([
  [{ verify: 'nightly' }, '`verify` to be `true`, `false` or'],
  [{ verify: Duration.days(2) }, '`verify` to be `true`, `false` or'],
  [{ verify: { range: '6d' } }, '`verify.range` to be a Duration'],
  [{ verify: { range: Duration.minutes(5) } }, '`verify.range` to be 3600 to 2592000 seconds'],
  [{ verify: { range: Duration.days(31) } }, '`verify.range` to be 3600 to 2592000 seconds'],
  [{ verify: { memorySize: 64 } }, '`verify.memorySize` to be'],
  [{ verify: { hourly: true } }, 'Expected no `verify.hourly`. Remove it'],
  [{ verify: { timeOfDay: '03:00' } }, 'Expected no `verify.timeOfDay`. Remove it'],
])('refuses %j', (props, message) => {
  expect(() => setUpOutboxStack(props)).toThrow(message)
})

it.each([
  [true, 512],
  [{ memorySize: 2_048 }, 2_048],
])('gives the function of %j %i MiB', (verify, MemorySize) => {
  const template = setUpOutboxStack({ verify }).template()
  expect(resource(template, 'AWS::Lambda::Function', 'OutboxVerifier').Properties).toMatchObject({
    MemorySize,
  })
})

describe.each<[string, StackProps]>([
  ['without', { env: { region: 'ap-southeast-1' } }],
  ['with', { env: { account: '111122223333', region: 'ap-southeast-1' } }],
])('in several stacks %s an account', (_, stackProps) => {
  const [before, after] = [setUpApp(false, stackProps), setUpApp(true, stackProps)]

  it.each(['shop', 'team'] as const)('changes no export and no on-call policy of %s', (stack) => {
    expect(after[stack].findOutputs('*')).toEqual(before[stack].findOutputs('*'))
    expect(resource(after[stack], POLICY, 'OnCallGrant1Policy1')).toEqual(
      resource(before[stack], POLICY, 'OnCallGrant1Policy1'),
    )
  })

  it("attaches the other stack's policy by the role's name", () => {
    const { RoleName } = resource(after.shop, 'AWS::IAM::Role', 'OutboxVerifierRole').Properties
    expect(resource(after.team, POLICY, 'VerifierGrant').Properties['Roles']).toEqual([RoleName])
  })

  it.each([
    ['VerifierGrant', 'shop', ['kms:Decrypt']],
    ['VerifyGrant', 'shop', ['kms:Decrypt', 'lambda:InvokeFunction', 'logs:FilterLogEvents']],
    ['VerifierGrant', 'team', ['kms:Decrypt', 'sqs:ChangeMessageVisibility', 'sqs:ReceiveMessage']],
    ['VerifyGrant', 'team', ['kms:Decrypt', 'sqs:ChangeMessageVisibility', 'sqs:ReceiveMessage']],
  ] as const)('%s in %s allows reads, and %j', (id, stack, others) => {
    const { Statement } = resource(after[stack], POLICY, id).Properties['PolicyDocument'] as {
      Statement: { Action: string | string[] }[]
    }
    const actions = new Set(Statement.flatMap(({ Action }) => Action))
    expect(
      [...actions].filter((action) => !/:(BatchGet|Describe|Get|List|Query|Scan)/.test(action)).sort(),
    ).toEqual(others)
    expect(JSON.stringify(Statement.filter(({ Action }) => Action === 'kms:Decrypt'))).toContain(
      'Key961B73FD',
    )
  })

  it('gives cdk-nag nothing to find', () => {
    expect(findingsIn(after.app).filter((finding) => /Verif/.test(finding))).toEqual([])
  })
})

it("follows a renamed role, and deploys a consumer's stack after it even without a reference", () => {
  const { stack, outbox } = setUpOutboxStack((shop) => ({
    verify: true,
    source: 'shop',
    eventBus: EventBus.fromEventBusName(shop, 'Bus', 'orders'),
  }))
  const team = new Stack(stack.node.root, 'Team')
  const eventBus = EventBus.fromEventBusName(team, 'Bus', 'orders')
  new OutboxConsumer(team, 'Mail', defineConsumer('Mail', { events: [orderPaid], effects: 'repeatable' }), {
    eventBus,
    source: 'shop',
    handler: handlerFunction(team, 'Function'),
    monitoring: {},
  })
  override(outbox.node.findChild('VerifierRole'), 'RoleName', 'company-verifier')
  Template.fromStack(team).hasResourceProperties(POLICY, { Roles: ['company-verifier'] })
  expect(team.dependencies.map(({ stackName }) => stackName)).toEqual(['Shop'])
})

describe('the alarms', () => {
  const alarms = alarmsOf(
    setUpOutboxStack((stack) => ({
      verify: true,
      monitoring: { topic: new Topic(stack, 'Topic') },
    })).template(),
  )

  it.each(['events-missing', 'verify-failing'])(
    '%s notifies the topic, and says how to start a run',
    (name) => {
      expect(alarms.get(name)?.['AlarmActions']).toEqual([{ Ref: expect.stringMatching(/^Topic/) }])
      expect(descriptionText(alarms.get(name)?.AlarmDescription ?? '')).toMatch(
        /aws lambda invoke.*OutboxVerifier/,
      )
    },
  )

  it.each<[string, TransactionalOutboxProps, string]>([
    ['events-missing', { verify: true }, '3d'],
    ['events-missing', ARCHIVED, '3d'],
    ['verify-failing', { verify: true }, '4h'],
  ])('%s with %j names its log, and no `verify` with a range of its own', (name, props, since) => {
    const alarm = alarmsOf(setUpOutboxStack(props).template()).get(name)
    const text = descriptionText(alarm?.AlarmDescription ?? '')
    expect(text).toMatch(new RegExp(`Run \`aws logs tail \\S+VerifierLogs\\S+ --since ${since}\``))
    expect(text).not.toContain('outbox verify')
    expect(text.includes('outbox replay')).toBe(name === 'events-missing' && props === ARCHIVED)
  })

  describe('events-missing with the longest names', () => {
    /** The description as CloudFormation can make it, in a stack with two outboxes. */
    function deployedDescription(logGroupName?: string): string {
      const stack = new Stack(new App(), 'S'.repeat(128))
      const outbox = new TransactionalOutbox(stack, 'Outbox', ARCHIVED)
      new TransactionalOutbox(stack, 'Other')
      if (logGroupName) override(outbox.node.findChild('VerifierLogs'), 'LogGroupName', logGroupName)
      const [, alarm] =
        [...alarmsOf(Template.fromStack(stack))].find(([key]) => key.endsWith('missing')) ?? []
      return descriptionText(alarm?.AlarmDescription ?? '')
        .replace(/\{"Ref":"(\w+Logs\w+)"\}/, logGroupName ?? `${stack.stackName}-$1-0123456789ab`)
        .replace(/\{"Ref":"\w+"\}/, 'f'.repeat(64))
    }

    it('has the log, and the replay with its conditions', () => {
      const text = deployedDescription()
      expect(text).toMatch(
        /logs tail.*with an inbox.*`inbox\.ttl`.*replay --to <consumer> --since <before their creation> --dry-run --stack S+ --outbox/,
      )
      expect(text.length).toBeLessThanOrEqual(1_024)
    })

    it('has the replay if the app has given the log group a short name', () => {
      expect(deployedDescription('/shop/verifier')).toContain('outbox replay')
    })

    it('keeps the log if nothing else fits', () => {
      const text = deployedDescription('l'.repeat(512))
      expect(text).toMatch(/logs tail l+ --since 3d`\. docs\/operations\.md#events-missing$/)
      expect(text.length).toBeLessThanOrEqual(1_024)
    })
  })

  it.each<[string, number[], number[]]>([
    ['every run succeeds after an upgrade from the nightly check', [1, 2, 3, 4, 5, 6, 7, 8], []],
    ['two runs fail', [1, 4, 5, 6, 7, 8], []],
    ['the runs stop', [1, 2], [7, 8]],
  ])('verify-failing, if %s', (_, goodHours, firing) => {
    const alarm = alarmsOf(setUpOutboxStack(ARCHIVED).template()).get('verify-failing')
    const history = alarmHistory(alarm, 8 * 60, (minute) => ({
      VerifyExpected: minute < 0 && 1,
      VerifyExpectedHourly: minute >= 0 && 1,
      VerifyCompleted: goodHours.includes(minute / 60) && 1,
    }))
    expect([0, 1, 2, 3, 4, 5, 6, 7, 8].filter((hour) => history.at(hour * 60).state === 'ALARM')).toEqual(
      firing,
    )
  })

  it('verify-failing names the prop that gives a run more time', () => {
    expect(descriptionText(alarms.get('verify-failing')?.AlarmDescription ?? '')).toContain(
      '`verify.memorySize`',
    )
  })
})
