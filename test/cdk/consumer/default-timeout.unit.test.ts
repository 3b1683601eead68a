import { Aspects, CfnParameter, Duration, Lazy, type Stack } from 'aws-cdk-lib'
import { CfnFunction, type Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import { CfnQueue } from 'aws-cdk-lib/aws-sqs'
import { RateLimit } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import {
  type ConsumerStackProps,
  type ConsumerStackSetup,
  handlerFunction,
  ORDERED,
  setUpConsumerStack,
} from '../../support/cdk/consumer-stack.js'
import { override, resource, warningsOf } from '../../support/cdk/outbox-stack.js'
import { setUpExistingApp } from './set-up-existing-app.js'

type Props = (stack: Stack) => ConsumerStackProps

const resourceOf = ({ consumer }: ConsumerStackSetup) => consumer.handler.node.defaultChild as CfnFunction

const addAspect = ({ consumer }: ConsumerStackSetup, change: (fn: CfnFunction) => void, priority?: number) =>
  Aspects.of(consumer.handler).add(
    { visit: (node) => node instanceof CfnFunction && change(node) },
    { priority },
  )

/** Synth must neither fail nor warn. */
function timeoutOf({ stack, template }: Pick<ConsumerStackSetup, 'stack' | 'template'>): unknown {
  const { Timeout } = resource(template(), 'AWS::Lambda::Function', 'Handler').Properties
  expect(warningsOf(stack)).toEqual([])
  return Timeout
}

/** The function, and all that the consumer calculates from its timeout. */
function resourcesOf({ template }: ConsumerStackSetup): object {
  const all = Object.entries(template().toJSON().Resources)
  return Object.fromEntries(all.filter(([id]) => /^(Handler|OutboxShipping)/.test(id)))
}

const withTimeout = (seconds: number, props: Props) =>
  setUpConsumerStack((stack) => ({
    ...props(stack),
    handler: handlerFunction(stack, 'Handler', { timeout: Duration.seconds(seconds) }),
  }))

/** Its short waits let the alarms depend on the visibility timeout, and its mapping depends on the timeout too. */
const sensitive: Props = (stack) => ({
  retry: { giveUpAfter: Duration.hours(2), backoffCap: Duration.minutes(1) },
  maxBatchingWindow: Duration.minutes(3),
  rateLimit: new RateLimit(stack, 'Provider', { events: 20, per: Duration.seconds(1) }),
})

describe("a consumer's function that sets no timeout", () => {
  it('gets 30 seconds', () => {
    expect(timeoutOf(setUpConsumerStack())).toBe(30)
  })

  it('gets them behind an alias too', () => {
    const setup = setUpConsumerStack((stack) => ({ handler: handlerFunction(stack).addAlias('live') }))
    const functions = Object.entries(setup.template().findResources('AWS::Lambda::Function'))
    expect(functions.find(([id]) => id.startsWith('Handler'))?.[1].Properties.Timeout).toBe(30)
  })

  it.each<[string, Props]>([
    ['a rate limit and short waits', sensitive],
    ['an order', () => ORDERED],
  ])('has the same resources as one that sets 30 seconds, with %s', (_, props) => {
    expect(resourcesOf(setUpConsumerStack(props))).toEqual(resourcesOf(withTimeout(30, props)))
  })

  it("keeps Lambda's default with the app's own queue", () => {
    expect(timeoutOf(setUpExistingApp({ queue: { visibilityTimeout: Duration.minutes(5) } }))).toBeUndefined()
  })

  it.each([18, 300])("keeps Lambda's default with a `visibilityTimeout` of %i seconds", (seconds) => {
    expect(timeoutOf(setUpConsumerStack({ visibilityTimeout: Duration.seconds(seconds) }))).toBeUndefined()
  })

  it("keeps Lambda's default if an override or an aspect sets the visibility timeout", () => {
    const [overridden, visited] = [setUpConsumerStack(), setUpConsumerStack()]
    override(overridden.consumer.queue, 'VisibilityTimeout', 60)
    Aspects.of(visited.consumer.queue).add({
      visit: (node) => {
        if (node instanceof CfnQueue) node.visibilityTimeout = 60
      },
    })
    expect([overridden, visited].map(timeoutOf)).toEqual([undefined, undefined])
  })

  it.each<[string, ConsumerStackProps]>([
    ['a short `retention`', { retention: Duration.hours(1) }],
    ['a short `retention` and an order', { ...ORDERED, retention: Duration.hours(4) }],
    [
      '`keepDeadLettersFor`',
      { retry: { giveUpAfter: Duration.hours(20), keepDeadLettersFor: Duration.days(1) } },
    ],
  ])('gets the longest timeout whose tries fit, with %s', (_, props) => {
    const setup = setUpConsumerStack(props)
    const { Timeout: timeout } = resource(setup.template(), 'AWS::Lambda::Function', 'Handler').Properties
    expect(timeout).toBeGreaterThan(3)
    expect(timeout).toBeLessThan(30)

    const longer = setUpConsumerStack(props)
    override(longer.consumer.handler, 'Timeout', Number(timeout) + 1)
    expect(longer.template).toThrow('no longer fit')
  })

  it("gets less if an override shortens the queue's retention", () => {
    const setup = setUpConsumerStack()
    override(setup.consumer.queue, 'MessageRetentionPeriod', 2 * 24 * 60 * 60)
    expect(timeoutOf(setup)).toBe(30)

    const retried = setUpConsumerStack({ retry: { giveUpAfter: Duration.minutes(30) } })
    override(retried.consumer.queue, 'MessageRetentionPeriod', 60 * 60)
    expect(timeoutOf(retried)).toBeLessThan(30)
  })
})

describe("the app's timeout", () => {
  it('stays, even if it is as short as the default of Lambda', () => {
    expect(timeoutOf(withTimeout(3, () => ({})))).toBe(3)
  })

  it.each<[string, (setup: ConsumerStackSetup) => void]>([
    ['an aspect', (setup) => addAspect(setup, (fn) => (fn.timeout = 600))],
    ['an aspect that only fills it in', (setup) => addAspect(setup, (fn) => (fn.timeout ??= 600))],
    ['the last aspect', (setup) => addAspect(setup, (fn) => (fn.timeout ??= 600), 100_000)],
    [
      'an aspect that overrides a missing one',
      (setup) => addAspect(setup, (fn) => fn.timeout ?? fn.addPropertyOverride('Timeout', 600)),
    ],
    ['an override', (setup) => override(setup.consumer.handler, 'Timeout', 600)],
    ['a lazy value', (setup) => (resourceOf(setup).timeout = Lazy.number({ produce: () => 600 }))],
  ])('wins if it comes from %s, and the queue, the mapping and the alarms follow it', (_, change) => {
    const setup = setUpConsumerStack(sensitive)
    change(setup)
    expect(resourcesOf(setup)).toEqual(resourcesOf(withTimeout(600, sensitive)))
  })

  it('wins if it was overridden before the consumer was added', () => {
    const overridden = (stack: Stack): LambdaFunction => {
      const handler = handlerFunction(stack)
      override(handler, 'Timeout', 7)
      return handler
    }
    expect(timeoutOf(setUpConsumerStack((stack) => ({ handler: overridden(stack) })))).toBe(7)
  })

  it('needs a `visibilityTimeout` if only the deployment knows it', () => {
    const setup = setUpConsumerStack()
    resourceOf(setup).timeout = new CfnParameter(setup.stack, 'Seconds', { type: 'Number' }).valueAsNumber
    const { Timeout } = resource(setup.template(), 'AWS::Lambda::Function', 'Handler').Properties
    expect(Timeout).toEqual({ Ref: 'Seconds' })
    expect(warningsOf(setup.stack)).toEqual([
      expect.stringContaining('Expected `visibilityTimeout` to be set'),
    ])
  })
})
