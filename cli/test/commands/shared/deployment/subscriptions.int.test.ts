import { DescribeStackEventsCommand } from '@aws-sdk/client-cloudformation'
import {
  DeleteRuleCommand,
  DescribeRuleCommand,
  PutRuleCommand,
  RemoveTargetsCommand,
} from '@aws-sdk/client-eventbridge'
import { GetFunctionConfigurationCommand, UpdateFunctionConfigurationCommand } from '@aws-sdk/client-lambda'
import { NestedStack, Stack } from 'aws-cdk-lib'
import { Rule } from 'aws-cdk-lib/aws-events'
import { defineConsumer } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { expect, it, onTestFinished } from 'vitest'
import { subscribedText } from '../../../../../lib/subscribed-variable.js'
import { setUpCliCloud } from '../../../../../test/support/cli/cli-cloud.js'
import { runInShop } from '../../../../../test/support/cli/run-cli.js'
import { orderCancelled, orderPaid } from '../../../../../test/support/events.js'
import type { Finding } from '../../../../commands/doctor/check.js'
import { awsClients } from '../../../../commands/shared/aws/clients.js'
import { findOutbox } from '../../../../commands/shared/aws/find-outbox.js'
import { createDeployment } from '../../../../commands/shared/deployment/deployment.js'
import { expectedDelivery } from '../../../../commands/shared/deployment/expected-delivery.js'
import { readSubscriptions } from '../../../../commands/shared/deployment/subscriptions.js'
import { addFunction, signIn } from '../../set-up.js'

const { cloud } = await setUpCliCloud({}, (shop, outbox) => {
  const stack = (name: string): Stack => new Stack(shop.node.root, name)
  const add = (owner: TransactionalOutbox, name: string, scope: Stack) =>
    owner.addConsumer(defineConsumer(name, { events: [orderPaid], effects: 'transaction' }), {
      handler: addFunction(scope, `${name}Handler`),
      filter: { data: { cents: [{ numeric: ['>', 5] }, 1] } },
      scope,
    })
  const cut = add(outbox, 'Cut', shop)
  add(outbox, 'Edited', stack('Far'))
  add(outbox, 'Nested', new NestedStack(stack('Parent'), 'Child'))
  new Rule(stack('Rules'), 'More', {
    eventBus: outbox.eventBus,
    eventPattern: { detailType: [orderCancelled.type] },
    targets: [{ bind: () => ({ arn: cut.queue.queueArn }) }],
  })
  const bank = new TransactionalOutbox(stack('Bank'), 'Outbox', {
    source: 'bank',
    customEventBus: true,
    monitoring: false,
  })
  add(bank, 'Subscribed', shop)
  outbox.grantOperate(addFunction(stack('Roles'), 'Operator'))
})

async function setUp(stack: string, role?: string) {
  await signIn(cloud, role)
  const clients = awsClients({ region: cloud.region, endpointUrl: cloud.endpoint })
  onTestFinished(() => clients.close())
  const outbox = await findOutbox(clients, { stack })
  const now = cloud.clock.now()
  const read = (search: object = {}) =>
    readSubscriptions(createDeployment(clients, outbox), { now, since: 0, ...search })
  const debts = async (type: string, cents: number, at: number = now) => {
    const { subscriptions, unread } = await read()
    expect(unread).toEqual([])
    const event = { source: stack.toLowerCase(), type, detail: { data: { cents } } }
    return Object.fromEntries(subscriptions.map((one) => [one.name, expectedDelivery(one, event, at).kind]))
  }
  return { ...clients, read, debts }
}

it('reads a subscriber in another stack', async () => {
  const { debts } = await setUp('Bank')
  expect(await debts('OrderPaid', 6)).toEqual({ Subscribed: 'expected' })
  expect(await debts('OrderPaid', 5)).toEqual({ Subscribed: 'unwanted' })
  expect(await debts('OrderPaid', 6, 0)).toEqual({ Subscribed: 'earlier' })
})

it("adds the app's own rule from a third stack", async () => {
  const { debts } = await setUp('Shop')
  expect(await debts('OrderCancelled', 6)).toEqual({
    Cut: 'no-handler',
    Edited: 'unwanted',
    Nested: 'unwanted',
  })
})

it("takes a filter's numbers from the live rule, because the stack's events have them as text", async () => {
  const { debts, cloudFormation } = await setUp('Shop')
  const { StackEvents = [] } = await cloudFormation.send(new DescribeStackEventsCommand({ StackName: 'Far' }))
  expect(StackEvents.map((event) => event.ResourceProperties).join()).toContain('[{"numeric":[">","5"]},"1"]')
  expect(await debts('OrderPaid', 1)).toEqual({ Cut: 'expected', Edited: 'expected', Nested: 'expected' })
})

it('names the grant for what it may not read, and reports no stack twice', async () => {
  const { read } = await setUp('Shop', 'Roles/Operator')
  const { subscriptions, unread } = await read()
  expect(subscriptions).toMatchObject([{ name: 'Cut' }])
  expect(unread.map(({ name }) => name)).toEqual(['Edited', 'Nested', 'stack Parent'])
  expect(unread[0]?.error.message).toMatch(/DescribeStackEvents.*grantOnCall/)
})

it('finds one consumer by its name and its stack', async () => {
  const { read } = await setUp('Shop')
  expect((await read({ consumer: 'Nested', consumerStack: 'Parent' })).subscriptions).toMatchObject([
    { name: 'Nested' },
  ])
  await expect(read({ consumer: 'Nested', consumerStack: 'Far' })).rejects.toThrow('Found: Edited')
})

async function patternFindings(): Promise<Finding[]> {
  const findings: Finding[] = JSON.parse((await runInShop(cloud, ['doctor', '--json'])).out).findings
  return findings.filter(({ check }) => check === 'patterns')
}

it('lets doctor warn only about the function that was updated without its rule', async () => {
  const { lambda } = await setUp('Shop')
  const FunctionName = cloud.physicalId('Far/EditedHandler')
  const { Environment } = await lambda.send(new GetFunctionConfigurationCommand({ FunctionName }))
  const OUTBOX_SUBSCRIBED = subscribedText({ eventTypes: ['OrderPaid', 'OrderCancelled'] }) ?? ''
  const Variables = { ...Environment?.Variables, OUTBOX_SUBSCRIBED }
  await lambda.send(new UpdateFunctionConfigurationCommand({ FunctionName, Environment: { Variables } }))

  expect(await patternFindings()).toMatchObject([
    { isWarning: true, mend: expect.stringMatching(/cdk deploy.*verify --consumer Edited/) },
  ])
})

it('knows what was deployed after a rule was edited or deleted', async () => {
  const { events, debts } = await setUp('Shop')
  const EventBusName = cloud.physicalId('Shop/Outbox/EventBus')
  for (const consumer of ['Shop/Cut', 'Parent/Child/Nested']) {
    const [, Name] = cloud.physicalId(`${consumer}/Rule`).split('|')
    await events.send(new RemoveTargetsCommand({ EventBusName, Rule: Name, Ids: ['Target0'] }))
    await events.send(new DeleteRuleCommand({ EventBusName, Name }))
  }
  const edited = { EventBusName, Name: cloud.physicalId('Far/Edited/Rule').split('|')[1] }
  const { Description } = await events.send(new DescribeRuleCommand(edited))
  await events.send(new PutRuleCommand({ ...edited, Description, EventPattern: '{"source":["typo"]}' }))

  expect(await debts('OrderPaid', 6)).toEqual({ Cut: 'expected', Edited: 'expected', Nested: 'expected' })
  expect(await patternFindings()).toMatchObject([
    { isWarning: true, mend: expect.stringMatching(/cdk drift Far.*verify --resend/) },
  ])
})

it('lists the same consumers in `status`', async () => {
  await signIn(cloud)
  const { consumers } = JSON.parse((await runInShop(cloud, ['status', '--json'])).out)
  expect(consumers).toMatchObject([{ name: 'Cut' }, { name: 'Edited' }, { name: 'Nested' }])
})
