import { App, Stack, type StackProps } from 'aws-cdk-lib'
import { Annotations as Found, Match, Template } from 'aws-cdk-lib/assertions'
import { AttributeType, StreamViewType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { AccountRootPrincipal, ArnPrincipal, Group, type IGrantable, ManagedPolicy, PolicyStatement, Role, User } from 'aws-cdk-lib/aws-iam'
import { OUTBOX_INDEX, TransactionalOutbox, type TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { messageOf, setUpOutboxStack } from '../../support/cdk/outbox-stack.js'

const policiesOf = (template: ReturnType<ReturnType<typeof setUpOutboxStack>['template']>) =>
  Object.values(template.findResources('AWS::Events::EventBusPolicy')).map(({ Properties }) => Properties)

it('outboxes that share a bus of yours guard it with statements of different names, each once', () => {
  const { stack, outbox, template } = setUpOutboxStack((scope) => ({
    source: 'one',
    eventBus: new EventBus(scope, 'Shared'),
  }))
  const other = new TransactionalOutbox(stack, 'Other', { source: 'other', eventBus: outbox.eventBus })
  for (const guarded of [outbox, other, other]) guarded.guardEventBus()
  expect(new Set(policiesOf(template()).map(({ StatementId }) => StatementId)).size).toBe(2)
})

it('the same outbox deployed twice, under other stack names, has other statements: they are unique in an account', () => {
  const names = ['shop-dev', 'shop-prod'].map((stackName) => {
    const [{ StatementId }] = policiesOf(setUpOutboxStack({}, { stackName }).template())
    return StatementId as string
  })
  expect(new Set(names).size).toBe(2)
  for (const name of names) expect(name).toMatch(/^\w{1,64}$/)
})

it('a bus of another account cannot be guarded from here', () => {
  const { outbox } = setUpOutboxStack(
    (scope) => ({
      eventBus: EventBus.fromEventBusArn(
        scope,
        'Theirs',
        'arn:aws:events:eu-west-1:444455556666:event-bus/theirs',
      ),
    }),
    { env: { account: '111122223333', region: 'eu-west-1' } },
  )
  expect(messageOf(() => outbox.guardEventBus())).toContain(
    'to be in the account 111122223333 so that it can be guarded',
  )
})

it('a bus of an account that may be another is guarded only once that is known', () => {
  const guarded = (stackProps?: StackProps) => {
    const { outbox } = setUpOutboxStack(
      (scope) => ({
        eventBus: EventBus.fromEventBusArn(
          scope,
          'Company',
          'arn:aws:events:eu-west-1:111122223333:event-bus/company',
        ),
      }),
      stackProps,
    )
    return () => outbox.guardEventBus()
  }
  expect(messageOf(guarded())).toContain("Set `env: { account: '…' }` on the stack")
  expect(guarded({ env: { account: '111122223333', region: 'eu-west-1' } })).not.toThrow()
})

it('another outbox of the same source on a guarded bus is refused: its events would wait for ever', () => {
  const { stack, outbox, template } = setUpOutboxStack({ source: 'orders' })
  new TransactionalOutbox(stack, 'Second', { source: 'orders', eventBus: outbox.eventBus })
  expect(messageOf(template)).toContain(
    "[Shop/Second] Expected `source` to differ from the source of the outbox at 'Shop/Outbox', got `orders` twice: their shared bus only accepts that source from the other outbox. Give each its own `source`.",
  )
  const other = setUpOutboxStack({ source: 'orders' })
  new TransactionalOutbox(other.stack, 'Second', { source: 'payments', eventBus: other.outbox.eventBus })
  expect(other.template).not.toThrow()
})

it('so are two of two stacks that each import the bus and guard it', () => {
  const app = new App()
  for (const name of ['One', 'Other']) {
    const stack = new Stack(app, name)
    const eventBus = EventBus.fromEventBusName(stack, 'Company', 'company')
    new TransactionalOutbox(stack, 'Outbox', { source: 'orders', eventBus }).guardEventBus()
  }
  expect(messageOf(() => app.synth())).toMatch(/\[One\/Outbox\].*\[Other\/Outbox\]/s)
})

describe('a table of yours', () => {
  const shopTable = (scope: Stack) =>
    new TableV2(scope, 'Orders', {
      partitionKey: { name: 'pk', type: AttributeType.STRING },
      sortKey: { name: 'sk', type: AttributeType.STRING },
      dynamoStream: StreamViewType.NEW_IMAGE,
      timeToLiveAttribute: 'expiresAt',
      globalSecondaryIndexes: [OUTBOX_INDEX],
    })

  it('is guarded when it is asked for, once', () => {
    const statements = (times: number): unknown[] => {
      const { outbox, template } = setUpOutboxStack((stack) => ({ table: shopTable(stack) }))
      for (let time = 0; time < times; time += 1) outbox.guardTable()
      const [table] = Object.values(template().findResources('AWS::DynamoDB::GlobalTable'))
      return table?.['Properties'].Replicas[0].ResourcePolicy?.PolicyDocument.Statement ?? []
    }
    expect([0, 1, 2].map((times) => statements(times).length)).toEqual([0, 2, 2])
  })

  it.each<[string, (stack: Stack) => TransactionalOutboxProps]>([
    ['of another stack', (stack) => ({ table: shopTable(new Stack(stack.node.root, 'There')) })],
    [
      'that was imported',
      (stack) => ({
        table: TableV2.fromTableAttributes(stack, 'Orders', {
          tableName: 'orders',
          tableStreamArn:
            'arn:aws:dynamodb:eu-west-1:111122223333:table/orders/stream/2026-01-01T00:00:00.000',
        }),
        tableHas: { newImages: true, ownerIndex: true, timeToLive: true },
      }),
    ],
  ])('%s has a policy that cannot name the functions', (_, props) => {
    expect(messageOf(() => setUpOutboxStack(props).outbox.guardTable())).toContain(
      "- Expected `table` to be created in the outbox's stack 'Shop' so that it can be guarded",
    )
  })
})

describe("a replica of the outbox's own table", () => {
  const withReplica = (context: Record<string, unknown>) => {
    const stack = new Stack(new App({ context }), 'Shop', { env: { region: 'eu-west-1' } })
    const { table } = new TransactionalOutbox(stack, 'Outbox')
    if (!(table instanceof TableV2)) throw new Error('Expected a TableV2')
    table.addReplica({ region: 'us-east-1' })
    return () => Template.fromStack(stack)
  }

  it('must not get the policy that names the roles of this Region: it would refuse an outbox there', () => {
    expect(messageOf(withReplica({}))).toContain(
      "[Shop/Outbox/Table] Expected the table's policy to be only on its replica in eu-west-1, but it is also in us-east-1",
    )
  })

  it('has none where each replica has its own', () => {
    expect(withReplica({ '@aws-cdk/aws-dynamodb:resourcePolicyPerReplica': true })).not.toThrow()
  })
})

describe('who may operate', () => {
  const warnings = (grantee: (stack: Stack) => IGrantable): string[] => {
    const { stack, outbox } = setUpOutboxStack()
    outbox.grantOperate(grantee(stack))
    return Found.fromStack(stack)
      .findWarning('*', Match.stringLikeRegexp('tagOperator'))
      .map(({ id }) => id)
  }

  it.each<[string, (stack: Stack) => IGrantable, string]>([
    ['a policy', (stack) => new ManagedPolicy(stack, 'Operators'), '/Shop/Outbox'],
    [
      'an imported role',
      (stack) => Role.fromRoleArn(stack, 'Operator', 'arn:aws:iam::111122223333:role/Operator'),
      '/Shop/Operator',
    ],
  ])('by %s must be tagged by hand, and synth says so', (_, grantee, where) => {
    expect(warnings(grantee)).toEqual([where])
  })

  it.each<[string, (stack: Stack) => IGrantable]>([
    ['a user', (stack) => new User(stack, 'Operator')],
    ['a group', (stack) => new Group(stack, 'Operators')],
    ['a role', (stack) => new Role(stack, 'Operator', { assumedBy: new AccountRootPrincipal() })],
  ])('%s needs no more', (_, grantee) => {
    expect(warnings(grantee)).toEqual([])
  })

  it('cannot be one without a policy: nothing would be granted', () => {
    const { outbox } = setUpOutboxStack()
    const role = new ArnPrincipal('arn:aws:iam::111122223333:role/Operator')
    expect(messageOf(() => outbox.grantOperate(role))).toContain('could not be added')
  })
})

it("the outbox's own bus refuses what is not TLS", () => {
  setUpOutboxStack()
    .template()
    .hasResourceProperties('AWS::Events::EventBusPolicy', {
      Statement: Match.objectLike({
        Effect: 'Deny',
        Principal: { AWS: '*' },
        Action: 'events:PutEvents',
        Condition: { Bool: { 'aws:SecureTransport': 'false' } },
      }),
    })
})

describe('every guard spares', () => {
  it.each([
    ["roles of AWS's services: DynamoDB gives a replica up whose role is denied", ':role/aws-service-role/*'],
    ['people of Identity Center', ':role/aws-reserved/sso.amazonaws.com/*'],
  ])('%s', (_, spared) => {
    const text = JSON.stringify(setUpOutboxStack({ archive: true }).template().toJSON())
    const guards = text.match(/"ArnNotLike"/g) ?? []
    // Two of the table, one of the bus, two queues, the bucket.
    expect(guards).toHaveLength(6)
    expect(text.split(`${spared}"`)).toHaveLength(guards.length + 1)
  })
})

describe('statements of one bus are deployed one after the other', () => {
  /** For each statement, the statements that it waits for. IDs are without their hashes. */
  function order(template: Template): Record<string, string[]> {
    const policies = template.findResources('AWS::Events::EventBusPolicy')
    const short = (id: string): string => id.slice(0, -8)
    return Object.fromEntries(
      Object.entries(policies).map(([id, { DependsOn = [] }]) => [
        short(id),
        DependsOn.filter((other: string) => other in policies).map(short),
      ]),
    )
  }

  it('those of several outboxes and your own, but not those of another bus', () => {
    const { stack, outbox, template } = setUpOutboxStack()
    const eventBus = EventBus.fromEventBusName(stack, 'ByName', outbox.outboxName)
    new TransactionalOutbox(stack, 'Other', { eventBus }).guardEventBus()
    new TransactionalOutbox(stack, 'Apart')
    const bus = outbox.eventBus as EventBus
    bus.addToResourcePolicy(
      new PolicyStatement({
        sid: 'Mine',
        principals: [new AccountRootPrincipal()],
        actions: ['events:PutEvents'],
        resources: [bus.eventBusArn],
      }),
    )
    expect(order(template())).toEqual({
      OutboxDenyForgedEvents: [],
      OutboxDenyUnencrypted: ['OutboxDenyForgedEvents'],
      OtherDenyForgedEvents: ['OutboxDenyUnencrypted'],
      OutboxEventBuscdkMine: ['OtherDenyForgedEvents'],
      ApartDenyForgedEvents: [],
      ApartDenyUnencrypted: ['ApartDenyForgedEvents'],
    })
  })

  it('in the order that the app has set, so that there is no cycle', () => {
    const { stack, outbox, template } = setUpOutboxStack((scope) => ({
      eventBus: new EventBus(scope, 'Shared'),
    }))
    const other = new TransactionalOutbox(stack, 'Other', { eventBus: outbox.eventBus })
    for (const guarded of [outbox, other]) guarded.guardEventBus()
    outbox.node.addDependency(other)
    expect(order(template())).toEqual({
      OtherDenyForgedEvents: [],
      OutboxDenyForgedEvents: ['OtherDenyForgedEvents'],
    })
  })
})
