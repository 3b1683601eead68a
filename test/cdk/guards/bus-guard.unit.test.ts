import { App, CfnOutput, NestedStack, Stack, type StackProps, Stage } from 'aws-cdk-lib'
import { Match, Template } from 'aws-cdk-lib/assertions'
import { type CfnEventBusPolicy, EventBus } from 'aws-cdk-lib/aws-events'
import { AccountRootPrincipal, PolicyStatement } from 'aws-cdk-lib/aws-iam'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { messageOf, setUpOutboxStack } from '../../support/cdk/outbox-stack.js'

const policiesOf = (template: Template) =>
  Object.values(template.findResources('AWS::Events::EventBusPolicy')).map(({ Properties }) => Properties)

it('each outbox on a shared bus adds one statement, with a unique ID', () => {
  const { stack, outbox, template } = setUpOutboxStack((scope) => ({
    source: 'one',
    eventBus: new EventBus(scope, 'Shared'),
  }))
  const other = new TransactionalOutbox(stack, 'Other', { source: 'other', eventBus: outbox.eventBus })
  for (const guarded of [outbox, other, other]) guarded.guardEventBus()
  expect(new Set(policiesOf(template()).map(({ StatementId }) => StatementId)).size).toBe(2)
})

it('statement IDs differ between stack names, because they must be unique in an account', () => {
  const names = ['shop-dev', 'shop-prod'].map((stackName) => {
    const [{ StatementId }] = policiesOf(setUpOutboxStack({}, { stackName }).template())
    return StatementId as string
  })
  expect(new Set(names).size).toBe(2)
  for (const name of names) expect(name).toMatch(/^\w{1,64}$/)
})

it('guardEventBus rejects a bus in another account', () => {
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

it("guardEventBus needs the stack's account for a bus that is imported by ARN", () => {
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

it('rejects a second outbox with the same source on a guarded bus, which would deny its events', () => {
  const { stack, outbox, template } = setUpOutboxStack({ source: 'orders' })
  new TransactionalOutbox(stack, 'Second', { source: 'orders', eventBus: outbox.eventBus })
  expect(messageOf(template)).toContain(
    "[Shop/Second] Expected `source` to differ from the source of the outbox at 'Shop/Outbox', got `orders` twice: their shared bus only accepts that source from the other outbox. Give each its own `source`.",
  )
  const other = setUpOutboxStack({ source: 'orders' })
  new TransactionalOutbox(other.stack, 'Second', { source: 'payments', eventBus: other.outbox.eventBus })
  expect(other.template).not.toThrow()
})

it('rejects outboxes in two stacks that guard the same source on one imported bus', () => {
  const app = new App()
  for (const name of ['One', 'Other']) {
    const stack = new Stack(app, name)
    const eventBus = EventBus.fromEventBusName(stack, 'Company', 'company')
    new TransactionalOutbox(stack, 'Outbox', { source: 'orders', eventBus }).guardEventBus()
  }
  expect(messageOf(() => app.synth())).toMatch(/\[One\/Outbox\].*\[Other\/Outbox\]/s)
})

describe('the policy statements of one bus', () => {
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

  it('are deployed one after the other, including yours, but not after those of another bus', () => {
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

  it('follow the order that the app has set, so that there is no cycle', () => {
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

describe('guards of one bus in several stacks', () => {
  function addGuard(stack: Stack, busName = 'company'): TransactionalOutbox {
    const eventBus = EventBus.fromEventBusName(stack, 'Bus', busName)
    const outbox = new TransactionalOutbox(stack, 'Outbox', {
      source: stack.node.path,
      eventBus,
      monitoring: false,
    })
    outbox.guardEventBus()
    return outbox
  }

  it('fail synth for each two stacks that can deploy at the same time', () => {
    const app = new App()
    const [shop, stock, billing] = [
      new Stack(app, 'Shop'),
      new Stack(app, 'Stock'),
      new Stack(app, 'Billing'),
    ]
    const eventBus = new EventBus(shop, 'Bus', { eventBusName: 'company' })
    new TransactionalOutbox(shop, 'Outbox', { eventBus }).guardEventBus()
    addGuard(stock)
    addGuard(new NestedStack(billing, 'Inner'))
    billing.node.addDependency(shop)
    const message = messageOf(() => app.synth())
    expect(message.match(/'\w+' and '\w+'(?=, which guard the same bus)/g)).toEqual([
      "'Stock' and 'Shop'",
      "'Billing' and 'Stock'",
    ])
    expect(message).toContain('`later.addStackDependency(earlier)`')
  })

  it('pass with any order, also through another stack or a reference', () => {
    const app = new App()
    const [shop, stock, between] = [
      new Stack(app, 'Shop'),
      new Stack(app, 'Stock'),
      new Stack(app, 'Between'),
    ]
    addGuard(shop)
    new CfnOutput(between, 'Table', { value: addGuard(stock).table.tableName })
    shop.node.addDependency(new EventBus(between, 'Other'))
    expect(() => app.synth()).not.toThrow()
  })

  it('need no order for another bus, Region or stage', () => {
    const app = new App()
    const env = { account: '111122223333', region: 'eu-west-1' }
    addGuard(new Stack(app, 'Shop', { env }))
    addGuard(new Stack(app, 'Stock', { env }), 'stock')
    addGuard(new Stack(app, 'Abroad', { env: { ...env, region: 'us-east-1' } }))
    addGuard(new Stack(new Stage(app, 'Later'), 'Billing', { env }))
    expect(() => app.synth()).not.toThrow()
  })

  it("are put in order in nested stacks, and follow the app's references", () => {
    const parent = new Stack(new App(), 'Shop')
    const [first, second] = [new NestedStack(parent, 'First'), new NestedStack(parent, 'Second')]
    addGuard(first)
    addGuard(second)
    addGuard(new NestedStack(parent, 'Apart'), 'apart')
    // The first stack then waits for the parent's guard, so that guard cannot wait for either.
    const own = addGuard(parent).node.findChild('DenyForgedEvents') as CfnEventBusPolicy
    new CfnOutput(first, 'Guard', { value: own.ref })
    const resources: Record<string, { DependsOn?: string[] }> =
      Template.fromStack(parent).toJSON()['Resources']
    const waitsFor = (prefix: string) =>
      Object.entries(resources).flatMap(([id, { DependsOn = [] }]) =>
        id.startsWith(prefix) ? DependsOn : [],
      )
    expect(waitsFor('Second')).toEqual([expect.stringMatching(/^FirstNestedStack/)])
    expect(['First', 'Apart', 'OutboxDenyForgedEvents'].flatMap(waitsFor)).toEqual([])
  })

  it("wait for a nested stack's guard in its parent", () => {
    const parent = new Stack(new App(), 'Shop')
    addGuard(new NestedStack(parent, 'Inner'))
    addGuard(parent)
    Template.fromStack(parent).hasResource('AWS::Events::EventBusPolicy', {
      DependsOn: [Match.stringLikeRegexp('^InnerNestedStack')],
    })
  })
})
