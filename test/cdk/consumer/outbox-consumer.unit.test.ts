import { App, NestedStack, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { Alias } from 'aws-cdk-lib/aws-lambda'
import { defineConsumer } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { consumerInOtherStack, handlerFunction } from '../../support/cdk/consumer-stack.js'
import { override, resource } from '../../support/cdk/outbox-stack.js'
import { orderPaid } from '../../support/events.js'

const definition = defineConsumer('Consumer', { events: [orderPaid], effects: 'outside' })

interface ShopSetup {
  readonly app: App
  readonly shop: Stack
  readonly outbox: TransactionalOutbox
}

function setUpShop(eventBus?: (stack: Stack) => EventBus, verify?: boolean): ShopSetup {
  const app = new App()
  const stack = new Stack(app, 'Shop')
  const props = {
    source: 'orders',
    monitoring: {},
    verify,
    ...(eventBus === undefined ? {} : { eventBus: eventBus(stack) }),
  }
  return { app, shop: stack, outbox: new TransactionalOutbox(stack, 'Outbox', props) }
}

const busOf = (stack: Stack): unknown =>
  resource(Template.fromStack(stack), 'AWS::Events::Rule', 'ConsumerRule').Properties['EventBusName']

const json = (stack: Stack): string => JSON.stringify(Template.fromStack(stack).toJSON())

describe('a consumer in another stack', () => {
  // The scheduled check's role must exist before the consumer's stack gives it a policy.
  it.each([
    [false, []],
    [undefined, ['Shop']],
  ])(
    'needs no export if it imports the bus by name, and with `verify` %s comes after %j',
    (verify, earlier) => {
      const { app, shop: producer } = setUpShop(
        (stack) => new EventBus(stack, 'Bus', { eventBusName: 'company' }),
        verify,
      )
      const consumer = consumerInOtherStack(app, definition, (stack) => ({
        eventBus: EventBus.fromEventBusName(stack, 'Bus', 'company'),
        source: 'orders',
        monitoring: {},
        handler: handlerFunction(stack),
      }))
      expect(busOf(consumer)).toBe('company')
      expect(json(consumer)).not.toContain('Fn::ImportValue')
      expect(Template.fromStack(producer).toJSON()).not.toHaveProperty('Outputs')
      expect(consumer.dependencies.map(({ stackName }) => stackName)).toEqual(earlier)
    },
  )

  it.each<[string, ((stack: Stack) => EventBus) | undefined]>([
    ['that the outbox creates', undefined],
    ['with a generated name', (stack) => new EventBus(stack, 'Bus')],
    ['with a given name', (stack) => new EventBus(stack, 'Bus', { eventBusName: 'company' })],
  ])('uses a bus %s without an export, and is deployed after the outbox', (_, eventBus) => {
    const { app, shop: producer, outbox } = setUpShop(eventBus)
    const consumer = consumerInOtherStack(app, definition, (stack) => ({
      outbox,
      handler: handlerFunction(stack),
    }))
    const [{ Properties: bus } = { Properties: {} }] = Object.values(
      Template.fromStack(producer).findResources('AWS::Events::EventBus'),
    )
    expect(busOf(consumer)).toBe(bus.Name)
    expect(bus.Name).toMatch(/^[\w-]+$/)
    expect(json(consumer)).not.toContain('Fn::ImportValue')
    expect(Template.fromStack(producer).toJSON()).not.toHaveProperty('Outputs')
    expect(consumer.dependencies).toEqual([producer])
  })

  it('follows a bus that is renamed later', () => {
    const { app, outbox } = setUpShop()
    const consumer = consumerInOtherStack(app, definition, (stack) => ({
      outbox,
      handler: handlerFunction(stack),
    }))
    override(outbox.eventBus, 'Name', 'team-orders')
    expect(busOf(consumer)).toBe('team-orders')
  })

  it("is put into its function's stack, as if that were its `scope`", () => {
    const templates = (hasScope: boolean): string[] => {
      const { app, shop, outbox } = setUpShop()
      const stack = new Stack(app, 'Shipping')
      const props = { handler: handlerFunction(stack), ...(hasScope && { scope: stack }) }
      expect(outbox.addConsumer(definition, props).node.path).toBe('Shipping/Consumer')
      return [shop, stack].map(json)
    }
    expect(templates(false)).toEqual(templates(true))
  })

  it.each([
    ['Shop', 'Shop/Outbox/Consumer'],
    ['Shipping', 'Shipping/Consumer'],
  ])('follows a function in %s, and not its alias in a nested stack', (name, path) => {
    const { app, shop, outbox } = setUpShop()
    const stack = name === 'Shop' ? shop : new Stack(app, name)
    const version = handlerFunction(stack).currentVersion
    const handler = new Alias(new NestedStack(stack, 'Releases'), 'Live', { aliasName: 'live', version })
    expect(outbox.addConsumer(definition, { handler }).node.path).toBe(path)
    expect(() => app.synth()).not.toThrow()
  })

  it('can be created by addConsumer with `scope`', () => {
    const { app, outbox } = setUpShop()
    const stack = new Stack(app, 'Shipping')
    const consumer = outbox.addConsumer(definition, {
      scope: stack,
      handler: handlerFunction(stack),
    })
    expect(consumer.node.path).toBe('Shipping/Consumer')
    expect(json(stack)).not.toContain('Fn::ImportValue')
  })
})

it("a consumer in the outbox's stack refers to the bus with Ref", () => {
  const { shop: stack, outbox } = setUpShop()
  outbox.addConsumer(definition, { handler: handlerFunction(stack) })
  expect(
    resource(Template.fromStack(stack), 'AWS::Events::Rule', 'OutboxConsumerRule').Properties['EventBusName'],
  ).toEqual({ Ref: expect.stringMatching(/^OutboxEventBus/) })
})
