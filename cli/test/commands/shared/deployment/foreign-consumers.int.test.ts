import { EventBridge } from '@aws-sdk/client-eventbridge'
import { EventBridgeV2 } from '@aws-sdk/client-eventbridgev2'
import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { CfnResource, Stack } from 'aws-cdk-lib'
import { Rule } from 'aws-cdk-lib/aws-events'
import { LambdaFunction } from 'aws-cdk-lib/aws-events-targets'
import { PolicyStatement } from 'aws-cdk-lib/aws-iam'
import { OutboxConsumer } from 'serverless-outbox/cdk'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { setUpCliCloud } from '../../../../../test/support/cli/cli-cloud.js'
import { runCli } from '../../../../../test/support/cli/run-cli.js'
import { thingHappened } from '../../../../../test/support/events.js'
import type { Finding } from '../../../../commands/doctor/check.js'
import { registerRunningCloud } from '../../../../commands/running-cloud.js'
import { useShortPolls } from '../../erase/short-polls.js'
import { addFunction, defineRepeatable, signIn } from '../../set-up.js'

useShortPolls()

/** What docs/cli.md lists beyond a consumer's grants. */
const EXTRA_ACTIONS = [
  'cloudwatch:DescribeAlarms',
  'cloudwatch:GetMetricData',
  'events:ListRules',
  'events:ListSubscribers',
  'events:ListTargetsByRule',
  'lambda:ListEventSourceMappings',
]

// `Depot` has only consumers. `Shop` has an outbox, and consumes the bank's events.
const { cloud, folder, queues } = await setUpCliCloud({ monitoring: false }, (shop, outbox) => {
  const { eventBus } = outbox
  const [depot, roles] = [new Stack(shop.node.root, 'Depot'), new Stack(shop.node.root, 'Roles')]
  const propsFor = (stack: Stack, name: string) => ({
    source: 'bank',
    handler: addFunction(stack, `${name}Handler`),
  })
  const bus = new CfnResource(depot, 'Bus', { type: 'AWS::EventsV2::EventBus', properties: { Name: 'bank' } })
  const customEventBus = { eventBusArn: bus.ref }
  const consumers = [
    new OutboxConsumer(depot, 'Books', defineRepeatable('Books'), {
      monitoring: {},
      ...propsFor(depot, 'Books'),
      eventBus,
    }),
    new OutboxConsumer(depot, 'Stock', defineRepeatable('Stock'), {
      monitoring: {},
      ...propsFor(depot, 'Stock'),
      customEventBus,
    }),
    new OutboxConsumer(shop, 'Mail', defineRepeatable('Mail'), {
      monitoring: {},
      ...propsFor(shop, 'Mail'),
      eventBus,
    }),
    new OutboxConsumer(shop, 'Audit', defineRepeatable('Audit'), {
      monitoring: {},
      ...propsFor(shop, 'Audit'),
      eventBus,
    }),
  ]
  const handler = addFunction(depot, 'AuditHandler')
  consumers.push(outbox.addConsumer(defineRepeatable('Audit'), { handler, scope: depot }))
  const eventPattern = { source: ['shop', 'post'], detailType: ['ThingHappened'] }
  new Rule(depot, 'Old', { eventBus, eventPattern, targets: [new LambdaFunction(handler)] })
  const grant = (id: string) => {
    const role = addFunction(roles, id)
    for (const consumer of consumers) {
      consumer.grantOperate(role)
      consumer.grantPause(role)
    }
    return role
  }
  grant('Team')
  const rescuer = grant('Rescuer')
  outbox.grantOperate(rescuer)
  for (const consumer of consumers) consumer.grantRecover(rescuer)
  grant('Checker').addToRolePolicy(new PolicyStatement({ actions: EXTRA_ACTIONS, resources: ['*'] }))
  outbox.grantOperate(grant('Operator'))
})
const [classic, custom] = [new EventBridge(cloud.clientConfig), new EventBridgeV2(cloud.clientConfig)]
afterAll(() => {
  classic.destroy()
  custom.destroy()
})

async function run(role: string, stack: string, words: string) {
  await signIn(cloud, `Roles/${role}`)
  const result = await runCli(
    `${words} --stack ${stack} --endpoint-url ${cloud.endpoint} --region ${cloud.region}`.split(' '),
  )
  return { ...result, text: `${result.out}${result.error}`.replace(/ +/g, ' ') }
}

async function addDeadLetter(path: string, queue = 'DeadLetterQueue'): Promise<string> {
  const event = thingHappened.create({ aggregateId: '1', data: { text: 'the payload' } })
  const MessageBody = JSON.stringify(eventBridgeEvent(event, { source: 'bank' }))
  await queues.send(new SendMessageCommand({ QueueUrl: cloud.physicalId(`${path}/${queue}`), MessageBody }))
  return event.eventId
}

function findRule(path: string) {
  const [EventBusName, Name] = cloud.physicalId(`${path}/Rule`).split('|')
  return { EventBusName, Name }
}

it('checks a healthy stack without an outbox, and names the actions that a role lacks', async () => {
  const { text } = await run('Checker', 'Depot', 'doctor')
  expect(text).toContain('0 problems, 0 unknown')
  expect(text).not.toMatch(/warning (patterns|connections)/)
  const { code, out } = await run('Team', 'Depot', 'doctor --json')
  const { outbox, findings }: { outbox: null; findings: Finding[] } = JSON.parse(out)
  expect([code, outbox]).toEqual([1, null])
  expect(
    new Set(findings.filter(({ result }) => result === 'unknown').flatMap(({ mend }) => mend ?? [])),
  ).toEqual(
    new Set(
      ['cloudwatch:DescribeAlarms', 'events:ListRules', 'events:ListSubscribers'].map(
        (action) => `add ${action} to your role`,
      ),
    ),
  )
})

describe.each([
  ['Books', 'Depot', 'Team'],
  ['Stock', 'Depot', 'Team'],
  ['Mail', 'Shop', 'Operator'],
])('the consumer %s in %s, with the grants of the %s', (name, stack, role) => {
  it('can be paused, inspected, redriven and resumed', async () => {
    const succeed = async (words: string): Promise<string> => {
      const { code, text } = await run(
        role,
        stack,
        words === 'status' ? words : `${words} --consumer ${name}`,
      )
      expect(code, text).toBe(0)
      return text
    }
    const id = await addDeadLetter(`${stack}/${name}`)
    expect((await succeed('pause --yes')).includes('lambda:ListEventSourceMappings')).toBe(role === 'Team')
    expect(await succeed('list --status dead')).toContain(id)
    expect(await succeed(`show ${id}`)).toContain('the payload')
    expect((await succeed('redrive --all --yes')).includes('leaves no record')).toBe(stack === 'Depot')
    const status = await succeed('status')
    expect(status).toContain(`paused consumer ${name}`)
    expect(status).toContain(`consumer ${name} 1 waiting, 0 dead`)
    expect(await succeed('resume --yes')).toContain(`${name} is running`)
  })

  it('can drop a dead letter, which is recorded if the stack has an outbox', async () => {
    const MessageBody = JSON.stringify({ source: 'aws.s3', 'detail-type': 'Object Created', detail: {} })
    const QueueUrl = cloud.physicalId(`${stack}/${name}/DeadLetterQueue`)
    const { MessageId: id = '' } = await queues.send(new SendMessageCommand({ QueueUrl, MessageBody }))
    const drop = () => run(role, stack, `drop ${id} --consumer ${name} --yes`)
    const { code, text } = await drop()
    expect(code, text).toBe(0)
    expect(text).toContain('its `verify` will call them missing')
    expect(text.includes('leaves no record')).toBe(stack === 'Depot')
    expect((await run('Operator', 'Shop', 'drop --history --json')).out.includes(id)).toBe(stack === 'Shop')
    expect(await drop()).toMatchObject({ code: 1, out: expect.stringContaining('not found among the dead') })
  })
})

it.each([
  ['Books', 'Depot'],
  ['Mail', 'Shop'],
])('recovers what the rule of %s could not deliver', async (name, stack) => {
  await addDeadLetter(`${stack}/${name}`, 'UndeliveredQueue')
  const { code, out, text } = await run('Rescuer', stack, `recover ${name} --yes --json`)
  expect(code, text).toBe(0)
  expect(JSON.parse(out)).toMatchObject({ sent: 1, kept: 0 })
})

it("sends a subscriber's team to the publisher's stack to recover", async () => {
  expect(await run('Rescuer', 'Depot', 'recover Stock --yes')).toMatchObject({
    code: 1,
    error: expect.stringContaining("publisher's stack"),
  })
})

it.each(['verify', 'drop --all --yes', 'list', 'pause --yes', 'doctor --outbox Orders'])(
  "says that `%s` needs the outbox's table",
  async (words) => {
    expect(await run('Team', 'Depot', words)).toMatchObject({
      code: 1,
      error: expect.stringContaining("needs the outbox's table"),
    })
  },
)

it('works with --local', async () => {
  onTestFinished(await registerRunningCloud(folder, cloud))
  const { out } = await runCli(['status', '--json', '--stack', 'Depot', '--local', folder])
  expect(JSON.parse(out)).toEqual({
    outbox: null,
    stack: 'Depot',
    region: cloud.region,
    consumers: ['Audit', 'Books', 'Stock'].map((name) => expect.objectContaining({ name, error: null })),
    consumersError: null,
  })
})

it('does not pass a stack whose outbox the role cannot read', async () => {
  expect(await run('Checker', 'Shop', 'doctor')).toMatchObject({
    code: 1,
    error: expect.stringContaining('outbox.grantOperate'),
  })
})

it("fails for the outbox's stack's consumers of other events, and warns about an old rule's other sources", async () => {
  await classic.disableRule(findRule('Shop/Mail'))
  await addDeadLetter('Shop/Mail')
  await addDeadLetter('Shop/Audit')
  await cloud.clock.advance('6m')
  const { code, text } = await run('Operator', 'Shop', 'doctor')
  expect(code, text).toBe(1)
  expect(text).toMatch(/^warning firing alarms \S*Audit\S* is firing/)
  expect(text).toMatch(/^warning firing alarms \S*Mail\S* is firing/m)
  expect(text).toMatch(
    /problem connections No enabled rule .* to Mail.*\n.*`outbox verify --resend --since <[^>]+>` on the publisher's/,
  )
  expect(text).toContain('problem consumers Mail has 1 dead letter')
  // The name alone would choose the outbox's own `Audit`.
  expect(text).toContain('redrive --consumer Audit --consumer-stack Shop --all')
  expect(text).toContain('Unlike the consumer Audit, it also takes events with the source post\n')
})

it('reports each way in which a consumer without an outbox stops getting events', async () => {
  const expectFindings = async (...lines: RegExp[]): Promise<void> => {
    const { code, text } = await run('Checker', 'Depot', 'doctor')
    for (const line of lines) expect(text).toMatch(line)
    expect(text).not.toContain('Mail')
    expect(code).toBe(1)
  }
  const rule = findRule('Depot/Books')
  const SubscriberArn = (await custom.listSubscribers({})).Subscribers?.[0]?.SubscriberArn
  await classic.putRule({ ...rule, EventPattern: '{"source":["post"]}', State: 'DISABLED' })
  await custom.updateSubscriber({ SubscriberArn, State: 'STOPPED' })
  await expectFindings(
    /problem connections No enabled rule .* to Books/,
    /warning patterns The live pattern of Books/,
    /problem subscribers .* is paused/,
  )

  await classic.removeTargets({ EventBusName: rule.EventBusName, Rule: rule.Name, Ids: ['Target0'] })
  await custom.deleteSubscriber({ SubscriberArn })
  await expectFindings(/problem connections .* has lost its target/, /problem subscribers .* was deleted/)

  await classic.deleteRule(rule)
  await expectFindings(/problem connections .* was deleted/)
})
