import { type CompositeAlarm, DescribeAlarmsCommand, type MetricAlarm } from '@aws-sdk/client-cloudwatch'
import { ListRulesCommand, ListTargetsByRuleCommand, type Rule } from '@aws-sdk/client-eventbridge'
import { GetFunctionConfigurationCommand, ListEventSourceMappingsCommand } from '@aws-sdk/client-lambda'
import { S3Client } from '@aws-sdk/client-s3'
import { GetQueueAttributesCommand, GetQueueUrlCommand } from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { describe, expect, it, onTestFinished } from 'vitest'
import { ENVIRONMENT } from '../../../../../lib/environment.js'
import { doctorContextOf } from '../../../../commands/doctor/context.js'
import { CHECKS, examine } from '../../../../commands/doctor/doctor.js'
import { awsClients } from '../../../../commands/shared/aws/clients.js'
import { namedError } from '../set-up.js'

const arn = (service: string, name: string) => `arn:aws:${service}:us-east-1:111111111111:${name}`
const NOTIFYING = { ActionsEnabled: true, AlarmActions: [arn('sns', 'OnCall')] }
const SILENT = { ActionsEnabled: true, AlarmActions: [] }
const DENIED = namedError('AccessDeniedException')
const ON_DEAD = [{ Name: 'QueueName', Value: 'dead' }]

const alarm = (owner: string, anchor: string, more: MetricAlarm): MetricAlarm => ({
  AlarmName: `${owner}-${anchor}`,
  AlarmDescription: `It failed. docs/operations.md#${anchor}`,
  ...more,
})
const ofMail = (dead: MetricAlarm, stalled = dead) => [
  alarm('Shop-Mail', 'consumer-dead-letters', {
    ...dead,
    Metrics: [{ Id: 'a', MetricStat: { Metric: { Dimensions: ON_DEAD }, Period: 60, Stat: 'Sum' } }],
  }),
  alarm('Shop-Mail', 'consumer-stalled', { Dimensions: [{ Name: 'QueueName', Value: 'mail' }], ...stalled }),
]
const composite = (AlarmName: string, AlarmRule: string, more: MetricAlarm = NOTIFYING): CompositeAlarm => ({
  AlarmName,
  AlarmRule,
  ActionsEnabled: more.ActionsEnabled,
  AlarmActions: more.AlarmActions,
})
const BOTH = `(ALARM("${arn('cloudwatch', 'alarm:Shop-Mail-consumer-dead-letters')}") OR ALARM(Shop-Mail-consumer-stalled))`

/** What every consumer's function has. */
const VARIABLES = {
  [ENVIRONMENT.consumerName]: 'Mail',
  [ENVIRONMENT.consumerDefinition]: 'Mail',
  [ENVIRONMENT.retryGiveUpSeconds]: '86400',
  [ENVIRONMENT.consumerDeadLetterBucket]: 'kept',
}
const inbox = (effects: string) => ({
  [ENVIRONMENT.inboxEffects]: effects,
  [ENVIRONMENT.inboxTableName]: 'inbox',
  [ENVIRONMENT.inboxTtlSeconds]: '60',
})

interface Given {
  /** More of the outbox's resources. */
  readonly resources?: object
  readonly variables?: Readonly<Record<string, string>>
  /** Null for a container image. */
  readonly runtime?: string | null
  readonly alarms?: MetricAlarm[] | Error
  readonly composites?: CompositeAlarm[]
  /** The state of Mail's rule. */
  readonly state?: Rule['State']
  /** Rules besides Mail's, each with its target. */
  readonly rules?: readonly (readonly [Rule, string | Error])[]
}

/** Runs one check on an outbox with the consumer Mail. */
async function run(check: string, given: Given) {
  const {
    variables = inbox('transaction'),
    runtime = 'nodejs26.x',
    alarms = ofMail(NOTIFYING),
    rules = [],
  } = given
  const clients = awsClients({ region: 'us-east-1', credentials: { accessKeyId: 'a', secretAccessKey: 'b' } })
  onTestFinished(clients.close)
  const s3 = mockClient(S3Client).resolves({})
  onTestFinished(() => s3.restore())
  const all = [
    [
      { Name: 'mail', Description: 'Events for the consumer Mail', State: given.state },
      arn('sqs', 'mail'),
    ] as const,
    ...rules,
  ]
  const events = mockClient(clients.events)
  events
    .on(ListRulesCommand)
    .resolves({ Rules: all.map(([rule]) => ({ EventPattern: '{"source":["shop"]}', ...rule })) })
  events.on(ListTargetsByRuleCommand).callsFake(async ({ Rule: name }) => {
    const Arn = all.find(([rule]) => rule.Name === name)?.[1]
    return Arn instanceof Error ? Promise.reject(Arn) : { Targets: [{ Id: 'Target0', Arn }] }
  })
  const RedrivePolicy = JSON.stringify({ deadLetterTargetArn: arn('sqs', 'dead'), maxReceiveCount: 5 })
  mockClient(clients.sqs)
    .on(GetQueueUrlCommand)
    .callsFake(({ QueueName }) => ({ QueueUrl: `111111111111/${QueueName}` }))
    .on(GetQueueAttributesCommand)
    .resolves({ Attributes: { RedrivePolicy, VisibilityTimeout: '180' } })
  mockClient(clients.lambda)
    .on(ListEventSourceMappingsCommand)
    .resolves({ EventSourceMappings: [{ FunctionArn: 'mailer' }] })
    .on(GetFunctionConfigurationCommand)
    .callsFake(async () => ({
      Runtime: runtime ?? undefined,
      Environment: { Variables: { ...VARIABLES, ...variables } },
    }))
  mockClient(clients.cloudWatch)
    .on(DescribeAlarmsCommand)
    .callsFake(async ({ NextToken }) => {
      if (alarms instanceof Error) throw alarms
      return NextToken ? { MetricAlarms: alarms } : { CompositeAlarms: given.composites, NextToken: 'more' }
    })
  const context = await doctorContextOf(clients, {
    ...given.resources,
    name: 'Shop',
    tableName: 'table',
    keys: { partitionKey: 'pk' },
    ttlAttribute: 'ttl',
    eventBusArn: arn('events', 'event-bus/bus'),
    environment: {
      [ENVIRONMENT.source]: 'shop',
      [ENVIRONMENT.additionalSources]: '["post"]',
      [ENVIRONMENT.name]: 'Shop',
    },
  })
  const findings = await examine(
    CHECKS.filter(({ name }) => name === check),
    context,
    {},
  )
  if (check !== 'connections') expect(findings.map(({ result }) => result)).not.toContain('problem')
  const lines = findings.map(
    ({ isWarning, result, what, mend }) =>
      `${isWarning ? 'warning' : result} ${what}${mend ? ` → ${mend}` : ''}`,
  )
  return { text: lines.join('\n'), calls: events.calls().length }
}

describe('guarantee', () => {
  it('has one line for a consumer with the whole guarantee', async () => {
    expect((await run('guarantee', {})).text).toBe(
      'ok Mail: writes through `tx` happen once; retried for 1 day; failures become dead letters; alarms go to OnCall',
    )
  })

  // biome-ignore format: one case per line is easier to scan
  it.each<[string, Given, RegExp]>([
    ['outside effects', { variables: inbox('outside') }, /^ok Mail: an effect repeats only after a crash, an error or a timeout; /],
    ['a repeatable consumer', { variables: {} }, /^ok Mail: effects can repeat \(no inbox\); retried for 1 day;[^→]+$/],
    ['Python', { runtime: 'python3.13' }, /^warning Mail: effects can repeat \(python3.13 gets no inbox .*; tried at most 5 times.* → .*Node.js/],
    ['a container image', { runtime: null }, /^unknown .* only if its runtime runs `createConsumer`/],
    ['no alarms', { alarms: [alarm('Shop', 'dead-letters', NOTIFYING)] }, /^warning .*it has no alarms → set `monitoring: \{ topic \}`/],
    ['alarms without an action', { alarms: ofMail(SILENT) }, /^warning .*alarms notify nobody → set `monitoring/],
    ['one alarm without an action', { alarms: ofMail(NOTIFYING, SILENT) }, /^warning .*1 of 2 alarms → add an action to Shop-Mail-consumer-stalled,/],
    ['disabled actions', { alarms: ofMail({ ...NOTIFYING, ActionsEnabled: false }) }, /^warning .*notify nobody → aws cloudwatch enable-alarm-actions/],
    ["the user's own alarm", { alarms: [{ ...NOTIFYING, Dimensions: ON_DEAD }, { ...SILENT, Dimensions: ON_DEAD }] }, /^ok .*alarms go to OnCall$/],
    ['nested composite alarms', { alarms: ofMail(SILENT), composites: [composite('top', 'ALARM(any)'), composite('any', `${BOTH} OR ALARM(top)`, SILENT)] }, /^ok .*alarms go to OnCall$/],
    ['a composite alarm without an action', { alarms: ofMail(SILENT), composites: [composite('any', BOTH, SILENT)] }, /^warning .*notify nobody/],
    ['a composite alarm with a condition', { alarms: ofMail(SILENT), composites: [composite('any', `${BOTH} AND NOT ALARM(deploying)`)] }, /^unknown .*composite/],
    ['a role that may not read alarms', { alarms: DENIED }, /^unknown Mail: writes through `tx` happen once; .*; alarms cannot be read$/],
  ])('describes %s', async (_, given, line) => {
    expect((await run('guarantee', given)).text).toMatch(line)
  })
})

it("judges the outbox's alarms apart from its consumers'", async () => {
  const alarms = [alarm('Shop', 'dead-letters', NOTIFYING), ...ofMail(SILENT)]
  expect((await run('alarms', { alarms })).text).toBe('ok The outbox: alarms go to OnCall')
  expect((await run('alarms', { alarms: DENIED })).text).toMatch(/^unknown You lack permission/)
})

it.each([
  [{}, '; no `verify` is scheduled in its stack'],
  [{ [ENVIRONMENT.hasVerifier]: 'true' }, ''],
  [{ [ENVIRONMENT.hasVerifier]: 'hourly' }, ''],
])('says without a warning if no `verify` is scheduled: %j', async (variables, clause) => {
  const resources = { stack: 'Shop', sweeperFunctionName: 'sweeper' }
  const { text } = await run('alarms', {
    resources,
    variables,
    alarms: [alarm('Shop', 'dead-letters', NOTIFYING)],
  })
  expect(text).toBe(`ok The outbox: alarms go to OnCall${clause}`)
})

describe("connections, if the construct's rule is disabled", () => {
  const own = (State: Rule['State'], target: string | Error = arn('sqs', 'mail')) => ({
    rules: [[{ Name: 'own', State }, target] as const],
  })

  it.each<[string, Given, RegExp]>([
    ["the app's own rule fills the queue", own('ENABLED'), /^$/],
    ['that rule is disabled too', own('DISABLED'), /^problem No enabled rule .* Disabled: own, mail/],
    ['that rule has lost the queue', own('ENABLED', arn('sqs', 'other')), /^problem No enabled rule/],
    ['the role may not read that rule', own('ENABLED', DENIED), /^unknown No enabled rule/],
    ['the app declares that', { variables: { [ENVIRONMENT.consumerExpectsNoRule]: 'true' } }, /^warning /],
  ])('and %s', async (_, given, line) => {
    expect((await run('connections', { ...given, state: 'DISABLED' })).text).toMatch(line)
  })
})

describe('other rules', () => {
  const fn = arn('lambda', 'function:audit')

  it("leaves out a consumer's own rule, and rules that get none of these events, with no call to spare", async () => {
    const rules = [
      [{ Name: 'own' }, arn('sqs', 'mail')],
      [{ Name: 'off', State: 'DISABLED' }, fn],
      [{ Name: 'bank', EventPattern: '{"source":["bank"]}' }, fn],
      [{ Name: 'schedule', EventPattern: undefined }, fn],
    ] as const
    // The disabled rule is read too, because it can lead to another source's consumer that has our dead letters.
    expect(await run('other rules', { rules })).toEqual({ text: 'ok none', calls: 4 })
  })

  it.each<[string | Error, RegExp]>([
    [
      arn('events', 'event-bus/company'),
      /^warning off is disabled, so it forwards no events to .*company → /,
    ],
    [arn('events', 'api-destination/crm/1'), /^ok none$/],
    [DENIED, /^unknown Cannot list the targets of off\./],
  ])('reports a disabled rule with the target %s only if it may forward to a bus', async (target, line) => {
    const rules = [[{ Name: 'off', State: 'DISABLED' }, target]] as const
    expect((await run('other rules', { rules })).text).toMatch(line)
  })

  it("lists a rule that takes only one of the outbox's further sources, and does not call that source foreign", async () => {
    const rules = [[{ Name: 'old', EventPattern: '{"source":["post"]}' }, fn]] as const
    expect((await run('other rules', { rules })).text).toMatch(/^warning old [^→]*destination → /)
  })

  it("names only the sources that are not the outbox's", async () => {
    const rules = [[{ Name: 'old', EventPattern: '{"source":["post","bank"]}' }, fn]] as const
    expect((await run('other rules', { rules })).text).toMatch(/takes events with the source bank →/)
  })

  it.each<[string | Error, RegExp]>([
    [fn, /^warning old invokes audit directly: .*lost after Lambda's 3 tries.* → declare a consumer/],
    [arn('sqs', 'audit'), /^ok old can send events to audit \(sqs\), which is not a consumer[^→]+$/],
    [
      arn('logs', 'log-group:all'),
      /^ok old can send events to log-group:all \(logs\), which is not a consumer[^→]+$/,
    ],
    [fn, /Unlike a consumer of shop and post, it also takes events with any other source → .*but only once/],
    [arn('states', 'stateMachine:Flow'), /^warning old starts Flow directly: .* → .*execution's name/],
    [DENIED, /^unknown Cannot list the targets of old\./],
  ])('describes the target %s', async (target, line) => {
    const rules = [[{ Name: 'old', EventPattern: '{"detail-type":["OrderPaid"]}' }, target]] as const
    expect((await run('other rules', { rules })).text).toMatch(line)
  })
})
