import { App, Duration, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { EventBus, Match } from 'aws-cdk-lib/aws-events'
import { defineConsumer } from 'serverless-outbox'
import { OutboxConsumer } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import {
  type ConsumerStackProps,
  handlerFunction,
  setUpConsumerStack,
  type UntypedProps,
} from '../../support/cdk/consumer-stack.js'
import { resource, setUpOutboxStack, synthErrorsOf, warningsOf } from '../../support/cdk/outbox-stack.js'
import { orderCancelled, orderPaid } from '../../support/events.js'

const SUBSCRIBER = 'AWS::EventsV2::Subscriber'

const newStack = (): Stack => new Stack(new App(), 'Shipping')

const eventBusArn = `arn:aws:events:eu-west-1:111122223333:event-busv2/shop/${'a'.repeat(25)}`

/** Creates a consumer that is not in the same app as its outbox. */
function consumer(
  { definition, ...props }: ConsumerStackProps = {},
  stack = newStack(),
  id = 'Consumer',
): OutboxConsumer {
  const events = definition?.events ?? [orderPaid]
  return new OutboxConsumer(stack, id, defineConsumer(id, { events, effects: 'repeatable' }), {
    customEventBus: { eventBusArn },
    source: 'orders',
    handler: handlerFunction(stack, `${id}Handler`),
    monitoring: {},
    ...props,
  })
}

const allOrders = defineConsumer('Consumer', { allEventsOf: 'Order', effects: 'repeatable' })

function subscriber(props: ConsumerStackProps) {
  const [first] = Object.entries(Template.fromStack(Stack.of(consumer(props))).findResources(SUBSCRIBER))
  return { id: first?.[0], dependsOn: first?.[1]['DependsOn'], ...first?.[1]['Properties'] }
}

it('filters by system metadata, retries for a day, and waits for its permissions', () => {
  expect(subscriber({ replays: true })).toMatchObject({
    EventBusArn: eventBusArn,
    Type: 'UNORDERED',
    StartingPosition: 'LATEST',
    FilterConfiguration: {
      Filters: [
        { Scope: 'SYSTEM_METADATA', Pattern: '{"aws:Source":["orders"],"aws:DetailType":["OrderPaid"]}' },
      ],
    },
    RetryPolicy: { MaxRetryAttempts: 185, MaxEventAgeInSeconds: 86_400 },
    dependsOn: expect.arrayContaining([expect.stringContaining('RoleDefaultPolicy')]),
  })
  expect(() => consumer().rule).toThrow('Use `subscriber`')
})

it('gets a new name and logical ID if, and only if, a change replaces it', () => {
  const { id, Name } = subscriber({})
  expect(
    subscriber({ definition: { events: [orderCancelled] }, consumerName: 'other', startFrom: 'latest' }),
  ).toMatchObject({
    id,
    Name,
  })
  for (const replaced of [subscriber({ fifo: true }), subscriber({ startFrom: 'earliest' })]) {
    expect(replaced.id).not.toBe(id)
    expect(replaced.Name).not.toBe(Name)
  }
})

it('waits for every earlier subscriber of its stack, unless the app has set the opposite order', () => {
  const stack = newStack()
  consumer({}, stack, 'A')
  consumer({}, stack, 'B')
  consumer({}, stack, 'C').node.addDependency(consumer({}, stack, 'D'))
  const all = Template.fromStack(stack).findResources(SUBSCRIBER)
  const waitsFor = Object.values(all).map(({ DependsOn }) =>
    DependsOn.flatMap((id: string) => (id in all ? id[0] : [])).join(''),
  )
  expect(waitsFor).toEqual(['', 'A', 'ABD', 'AB'])
})

it('listens to both buses if it is given both', () => {
  const stack = newStack()
  consumer({ eventBus: EventBus.fromEventBusName(stack, 'Bus', 'shop') }, stack)
  const template = Template.fromStack(stack)
  for (const type of [SUBSCRIBER, 'AWS::Events::Rule']) template.resourceCountIs(type, 1)
})

it("refers to a bus in another stack, and keeps its alarms in the consumer's stack", () => {
  const { stack, outbox } = setUpOutboxStack({ customEventBus: true, monitoring: { dashboard: true } })
  const scope = new Stack(stack.node.root, 'Shipping')
  outbox.addConsumer(allOrders, { scope, handler: handlerFunction(scope) })
  const template = Template.fromStack(scope)
  expect(JSON.stringify(resource(template, SUBSCRIBER, '').Properties['EventBusArn'])).toContain(
    'CustomEventBus',
  )
  // Four for the queues, three for the retries and two for the subscriber.
  template.resourceCountIs('AWS::CloudWatch::Alarm', 9)
  expect(scope.dependencies).toEqual([stack])
})

it.each<[string, string, UntypedProps]>([
  ['a wildcard filter', 'no `wildcard`', { filter: { data: { sku: Match.wildcard('tea*') } } }],
  [
    'a wildcard inside `anything-but`',
    'no `wildcard`',
    { filter: { data: { sku: [{ 'anything-but': { wildcard: ['tea*'] } }] } } },
  ],
  ['a filter above 4,096 bytes', 'at most 4096 bytes', { filter: { data: { sku: ['ü'.repeat(2000)] } } }],
  [
    'a filter above 4,096 bytes after escaping',
    'at most 4096 bytes',
    { filter: { data: { sku: Array(700).fill('a') } } },
  ],
  ['an unknown `startFrom`', "be 'latest' or 'earliest'", { startFrom: 'yesterday' }],
  ['`customEventBus: true`', '`{ eventBusArn }`', { customEventBus: true }],
  ['a v2 bus without `source`', '`customEventBus` and `source`', { source: undefined }],
])('rejects %s', (_, message, props) => {
  expect(() => consumer(props)).toThrow(message)
})

it('accepts a field named wildcard, and a filter that is too long for a rule', () => {
  expect(() => consumer({ filter: { data: { wildcard: ['a'.repeat(3000)] } } })).not.toThrow()
})

it('cannot start from the earliest event on a classic bus', () => {
  expect(() => setUpConsumerStack({ startFrom: 'earliest' })).toThrow('a classic bus keeps no events')
})

it.each([
  [{}, false],
  [{ migration: 'listen' }, false],
  [{ strictOrder: false }, true],
  [{ relay: { parallelizationFactor: 2 } }, true],
] as const)('with %j, refuses a FIFO consumer, whose order it would break: %s', (props, isRefused) => {
  const { stack, outbox } = setUpOutboxStack({ customEventBus: true, monitoring: false, ...props })
  outbox.addConsumer(allOrders, { handler: handlerFunction(stack), fifo: true })
  expect(synthErrorsOf(stack)).toEqual(isRefused ? [expect.stringContaining('without `strictOrder`')] : [])
})

it("needs no `strictOrder` for a FIFO consumer of another service's events", () => {
  const { stack, outbox } = setUpOutboxStack({ customEventBus: true, monitoring: false, strictOrder: false })
  outbox.addConsumer(allOrders, { handler: handlerFunction(stack), fifo: true, sources: ['carrier'] })
  expect(synthErrorsOf(stack)).toEqual([])
})

it('has a bus that keeps events for longer than it retries, so that none expires behind a failing one', () => {
  setUpOutboxStack(() => ({ customEventBus: true }))
    .template()
    .hasResourceProperties('AWS::EventsV2::EventBus', { StorageConfiguration: { RetentionPeriodInDays: 3 } })
})

it.each([
  ['earliest', ['holdFromEarliest', 'inboxShorterThanBus']],
  ['latest', null],
] as const)(
  'with `startFrom: %s`, `order: fromHere` and a short inbox TTL, gives the warnings %j',
  (startFrom, expected) => {
    const { stack, outbox } = setUpOutboxStack(() => ({ customEventBus: { retention: Duration.days(90) } }))
    const handler = handlerFunction(stack, 'Handler')
    const ledger = defineConsumer('Ledger', {
      allEventsOf: 'Order',
      effects: 'transaction',
      order: 'fromHere',
    })
    outbox.addConsumer(ledger, { handler, startFrom })
    expect(JSON.stringify(warningsOf(stack)).match(/holdFromEarliest|inboxShorterThanBus/g)).toEqual(expected)
  },
)

it('warns about each consumer that listens to only one bus of a migration', () => {
  const { stack, outbox } = setUpOutboxStack(() => ({
    source: 'orders',
    customEventBus: true,
    migration: 'publish',
  }))
  const { eventBus, customEventBus } = outbox
  consumer({ eventBus, customEventBus: undefined }, stack, 'Classic')
  consumer({ customEventBus }, stack, 'Custom')
  consumer({ eventBus, customEventBus }, stack, 'Both')
  consumer({}, stack, 'AnotherBus')
  expect(JSON.stringify(warningsOf(stack)).match(/oneBusOfMigration/g)).toHaveLength(2)
})
