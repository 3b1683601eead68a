// When an outbox gets the scheduled check without asking, and when synth asks instead.

import { App, Aspects, CfnOutput, Stack } from 'aws-cdk-lib'
import { Annotations, Match, Template } from 'aws-cdk-lib/assertions'
import { SnsAction } from 'aws-cdk-lib/aws-cloudwatch-actions'
import {
  AttributeType,
  Billing,
  BillingMode,
  Capacity,
  StreamViewType,
  Table,
  TableV2,
} from 'aws-cdk-lib/aws-dynamodb'
import { Vpc } from 'aws-cdk-lib/aws-ec2'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { AccountRootPrincipal, Role } from 'aws-cdk-lib/aws-iam'
import { Key } from 'aws-cdk-lib/aws-kms'
import { CfnFunction } from 'aws-cdk-lib/aws-lambda'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { defineConsumer } from 'serverless-outbox'
import {
  OUTBOX_INDEX,
  OutboxConsumer,
  OutboxMonitoring,
  TransactionalOutbox,
  type TransactionalOutboxProps,
} from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { alarmsOf } from '../support/cdk/monitored-stack.js'
import { findingsIn } from '../support/cdk/nag-findings.js'
import { resource, variables } from '../support/cdk/outbox-stack.js'
import { orderPaid } from '../support/events.js'

const POLICY = 'AWS::IAM::ManagedPolicy'
const env = { account: '111122223333', region: 'eu-west-1' }

function setUp(propsOf: (stack: Stack) => TransactionalOutboxProps = () => ({})) {
  const app = new App({ context: { '@aws-cdk/aws-dynamodb:resourcePolicyPerReplica': true } })
  const stack = new Stack(app, 'Shop', { env })
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    source: 'shop',
    monitoring: {},
    ...propsOf(stack),
  })
  const addConsumer = (name = 'Mail', { effects = 'outside', scope = stack, ...props } = {}) =>
    outbox.addConsumer(defineConsumer(name, { events: [orderPaid], effects }), {
      handler: handlerFunction(scope, `${name}Function`, props),
    })
  return { app, stack, outbox, addConsumer, template: () => Template.fromStack(stack) }
}

/** A consumer that knows the bus only by its name, so that no reference orders the stacks. */
function addByName(scope: Stack): OutboxConsumer {
  return new OutboxConsumer(
    scope,
    'Mail',
    defineConsumer('Mail', { events: [orderPaid], effects: 'outside' }),
    {
      eventBus: EventBus.fromEventBusName(scope, 'Bus', 'orders'),
      source: 'shop',
      handler: handlerFunction(scope, 'Function'),
      monitoring: {},
    },
  )
}

const onNamedBus = (stack: Stack) => ({ eventBus: EventBus.fromEventBusName(stack, 'Bus', 'orders') })

describe('without the prop', () => {
  it('the first consumer with an inbox brings the check, also for the parts that existed before', () => {
    const { app, stack, outbox, addConsumer, template } = setUp((scope) => ({
      monitoring: { topic: new Topic(scope, 'Topic'), dashboard: true },
    }))
    outbox.grantWrite(handlerFunction(stack, 'Writer'))
    outbox.grantVerify(new Role(stack, 'Pipeline', { assumedBy: new AccountRootPrincipal() }))
    addConsumer('Search', { effects: 'repeatable' })
    expect(outbox.verifierFunction).toBeUndefined()
    addConsumer('Mail')
    addConsumer('Books', { effects: 'transaction' })

    const result = template()
    const textOf = (type: string, id: string) => JSON.stringify(resource(result, type, id))
    expect(resource(result, 'AWS::Lambda::Function', 'OutboxVerifier').Properties).toMatchObject({
      MemorySize: 512,
    })
    for (const publisher of ['OutboxRelay', 'OutboxSweeper'])
      expect(variables(result, publisher)).toMatchObject({ OUTBOX_HAS_VERIFIER: 'hourly' })
    for (const name of ['events-missing', 'verify-failing'])
      expect(alarmsOf(result).get(name)?.['AlarmActions']).toHaveLength(1)
    expect(textOf('AWS::IAM::Policy', 'Writer')).toContain('OUTBOX-VERIFY#*')
    expect(textOf('AWS::DynamoDB::GlobalTable', 'OutboxTable')).toContain('OUTBOX-VERIFY#*')
    expect(textOf(POLICY, 'VerifyGrant1Policy1')).toContain('lambda:InvokeFunction')
    expect(textOf('AWS::CloudWatch::Dashboard', 'Outbox')).toContain('EventsMissing')
    expect(findingsIn(app).filter((finding) => /Verif/.test(finding))).toEqual([])
  })

  it('a consumer that the app has made before the outbox brings it too', () => {
    const app = new App()
    addByName(new Stack(app, 'Team'))
    const shop = new Stack(app, 'Shop')
    const outbox = new TransactionalOutbox(shop, 'Outbox', { source: 'shop', ...onNamedBus(shop) })
    expect(outbox.verifierFunction).toBeDefined()
  })

  it("a monitoring of the app's own gets the alarms", () => {
    const { stack, outbox, addConsumer, template } = setUp(() => ({ monitoring: false }))
    new OutboxMonitoring(stack, 'Own', { outbox, topic: new Topic(stack, 'Topic') })
    addConsumer()
    expect(alarmsOf(template()).get('events-missing')?.['AlarmActions']).toHaveLength(1)
  })

  it('synth warns if the app has added its actions before events-missing existed', () => {
    const { stack, outbox, addConsumer } = setUp()
    const action = new SnsAction(new Topic(stack, 'Topic'))
    const early = Object.values(outbox.monitoring.alarms)
    const ofConsumer = Object.values(outbox.monitoring.monitorConsumer(addConsumer()))
    for (const alarm of [...early, ...ofConsumer]) alarm.addAlarmAction(action)
    Annotations.fromStack(stack).hasWarning(
      '*',
      Match.stringLikeRegexp('the outbox notify nobody.*`events-missing`'),
    )
  })

  it.each<[string, (given: ReturnType<typeof setUp>) => unknown]>([
    ['no consumer', () => undefined],
    ['no consumer with an inbox', ({ addConsumer }) => addConsumer('Search', { effects: 'repeatable' })],
    [
      'only a consumer in another account',
      ({ app }) => addByName(new Stack(app, 'Team', { env: { ...env, account: '444455556666' } })),
    ],
  ])('an outbox with %s gets nothing, and no question', (_, add) => {
    const given = setUp((stack) => ({ ...onNamedBus(stack), keys: { partitionKey: 'id' } }))
    given.outbox.grantWrite(handlerFunction(given.stack, 'Writer'))
    add(given)
    expect(JSON.stringify(given.template())).not.toMatch(/verif/i)
  })
})

it('`verify: false` adds nothing', () => {
  const { stack, outbox, addConsumer, template } = setUp(() => ({ verify: false }))
  outbox.grantWrite(handlerFunction(stack, 'Writer'))
  addConsumer()
  expect(JSON.stringify(template())).not.toMatch(/verif/i)
})

const KEYS = {
  partitionKey: { name: 'pk', type: AttributeType.STRING },
  sortKey: { name: 'sk', type: AttributeType.STRING },
  timeToLiveAttribute: 'expiresAt',
}

const tableV2 = (stack: Stack, props = {}) => ({
  table: new TableV2(stack, 'Table', {
    ...KEYS,
    dynamoStream: StreamViewType.NEW_IMAGE,
    globalSecondaryIndexes: [OUTBOX_INDEX],
    ...props,
  }),
})

function tableV1(stack: Stack, props = {}) {
  const table = new Table(stack, 'Table', { ...KEYS, stream: StreamViewType.NEW_AND_OLD_IMAGES, ...props })
  table.addGlobalSecondaryIndex(OUTBOX_INDEX)
  return { table }
}

const ON_DEMAND = { billingMode: BillingMode.PAY_PER_REQUEST }
const QUESTION = 'Expected `verify: true` or `verify: false`'

describe.each<[string, (stack: Stack) => TransactionalOutboxProps]>([
  ['In a VPC', (stack) => ({ vpc: new Vpc(stack, 'Vpc') })],
  ['The table has no sort key', () => ({ keys: { partitionKey: 'id' } })],
  ['The table is provisioned', (stack) => tableV1(stack)],
  [
    'The table is provisioned',
    (stack) =>
      tableV2(stack, {
        billing: Billing.provisioned({
          readCapacity: Capacity.fixed(5),
          writeCapacity: Capacity.autoscaled({ maxCapacity: 5 }),
        }),
      }),
  ],
  ['The table is replicated', (stack) => tableV2(stack, { replicas: [{ region: 'us-east-1' }] })],
  ['The table is replicated', (stack) => tableV1(stack, { ...ON_DEMAND, replicationRegions: ['us-east-1'] })],
  [
    'The table is imported',
    (stack) => ({
      table: Table.fromTableAttributes(stack, 'Table', {
        tableName: 'orders',
        tableStreamArn: 'arn:aws:dynamodb:eu-west-1:111122223333:table/orders/stream/2026-01-01T00:00:00.000',
      }),
      tableHas: { ownerIndex: true, timeToLive: true, newImages: true },
    }),
  ],
])('%s (%#), so synth', (reason, propsOf) => {
  it('asks, and says why', () => {
    const { addConsumer, template } = setUp(propsOf)
    addConsumer()
    expect(template).toThrow(new RegExp(`${QUESTION}.*decision\\. ${reason}[^.]*\\. See`))
  })

  it('takes `true` for an answer', () => {
    const { addConsumer, template } = setUp((stack) => ({ ...propsOf(stack), verify: true }))
    addConsumer()
    expect(alarmsOf(template()).has('events-missing')).toBe(true)
  })
})

it.each<[string, (stack: Stack) => TransactionalOutboxProps]>([
  ["the app's on-demand TableV2", tableV2],
  ["the app's on-demand Table", (stack) => tableV1(stack, ON_DEMAND)],
  ['a customer key', (stack) => ({ encryptionKey: new Key(stack, 'Key') })],
  ['the v2 bus', () => ({ customEventBus: true })],
])('with %s and a consumer in another stack, it asks nothing and adds no export', (_, propsOf) => {
  const [without, withCheck] = [false, undefined].map((verify) => {
    const { app, addConsumer, template } = setUp((stack) => ({ ...propsOf(stack), verify }))
    addConsumer('Mail', { scope: new Stack(app, 'Team', { env }) })
    return template()
  })
  expect(alarmsOf(withCheck).has('events-missing')).toBe(true)
  expect(withCheck.findOutputs('*')).toEqual(without.findOutputs('*'))
})

describe("with a customer's key on a handler's variables", () => {
  it('the check may decrypt them', () => {
    const { stack, addConsumer, template } = setUp()
    addConsumer('Mail', { environmentEncryption: new Key(stack, 'Variables') })
    const { Statement } = resource(template(), POLICY, 'VerifierGrant').Properties['PolicyDocument']
    expect(Statement).toContainEqual({
      Action: 'kms:Decrypt',
      Effect: 'Allow',
      Resource: { 'Fn::GetAtt': [expect.stringMatching(/^Variables/), 'Arn'] },
    })
  })

  it('synth asks if an aspect sets the key, which comes too late for the policy', () => {
    const { stack, addConsumer, template } = setUp()
    addConsumer()
    const { keyArn } = new Key(stack, 'Variables')
    Aspects.of(stack).add({
      visit: (construct) => {
        if (construct instanceof CfnFunction) construct.kmsKeyArn = keyArn
      },
    })
    expect(template).toThrow(new RegExp(`${QUESTION}.*An aspect or an override encrypts the variables`))
  })
})

it("synth asks if the consumers' stacks would take the role over IAM's quota", () => {
  const { app, addConsumer, template } = setUp()
  for (let team = 0; team < 20; team += 1)
    addConsumer(`Mail${team}`, { scope: new Stack(app, `Team${team}`, { env }) })
  expect(template).toThrow(new RegExp(`${QUESTION}.*needs 21 managed policies`))
})

it.each([true, false])('asks only if `Role.customizeRoles` prevents new roles (%s)', (preventSynthesis) => {
  const app = new App()
  Role.customizeRoles(app, { preventSynthesis })
  const shop = new Stack(app, 'Shop')
  new TransactionalOutbox(shop, 'Outbox', { source: 'shop', monitoring: {}, ...onNamedBus(shop) })
  addByName(new Stack(app, 'Team'))
  if (preventSynthesis) expect(() => app.synth()).toThrow(new RegExp(`${QUESTION}.*customizeRoles.*two more`))
  else expect(alarmsOf(Template.fromStack(shop)).has('events-missing')).toBe(true)
})

describe('with a copy of the service on a bus of the same name', () => {
  function synth(envOfCopy?: typeof env, verify?: boolean): Template {
    const { app, addConsumer, template } = setUp((stack) => ({ ...onNamedBus(stack), verify }))
    addConsumer()
    const copy = new Stack(app, 'Dev', { env: envOfCopy })
    const eventBus = EventBus.fromEventBusName(copy, 'OutboxBus', 'orders')
    new TransactionalOutbox(copy, 'Outbox', { source: 'shop', monitoring: {}, verify, eventBus })
    addByName(copy)
    return template()
  }

  it('synth asks if only one has `env`, because the copy may be for another account', () => {
    expect(() => synth()).toThrow(new RegExp(`${QUESTION}.*'Dev/Mail' also fits another outbox.*Set \`env\``))
  })

  it('takes `true` for an answer', () => {
    expect(Object.keys(synth(undefined, true).findResources(POLICY))).toHaveLength(2)
  })

  it("asks nothing once both have `env`, and has no policy for the other account's role", () => {
    expect(Object.keys(synth({ ...env, account: '444455556666' }).findResources(POLICY))).toHaveLength(1)
  })
})

it.each(['Shop', 'Team'])(
  "keeps the order of an outbox's stack that refers to its consumer's (%s first)",
  (first) => {
    const app = new App()
    const stacks = Object.fromEntries(
      [...new Set([first, 'Shop', 'Team'])].map((id) => [id, new Stack(app, id)]),
    )
    const { Shop: shop, Team: team } = stacks
    new TransactionalOutbox(shop, 'Outbox', { source: 'shop', monitoring: {}, ...onNamedBus(shop) })
    new CfnOutput(shop, 'Queue', { value: addByName(team).queue.queueUrl })

    const policy = resource(Template.fromStack(team), POLICY, 'VerifierGrant').Properties
    const role = resource(Template.fromStack(shop), 'AWS::IAM::Role', 'OutboxVerifierRole').Properties
    expect([shop, team].map(({ dependencies }) => dependencies.map(({ stackName }) => stackName))).toEqual([
      ['Team'],
      [],
    ])
    expect(policy).not.toHaveProperty('Roles')
    const [prefix, region] = policy['ManagedPolicyName']['Fn::Join'][1]
    expect(role['ManagedPolicyArns']).toEqual([
      { 'Fn::Join': ['', expect.arrayContaining([`:policy/${prefix}`, region])] },
    ])
  },
)
