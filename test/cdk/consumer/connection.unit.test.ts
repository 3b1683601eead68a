import { Aspects, CfnCondition, CfnParameter, Duration, Fn, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { CfnRule, type IEventBus, type IRule, Rule } from 'aws-cdk-lib/aws-events'
import { SqsQueue } from 'aws-cdk-lib/aws-events-targets'
import { SqsEventSource } from 'aws-cdk-lib/aws-lambda-event-sources'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import type { OutboxConsumer } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { ENVIRONMENT } from '../../../lib/environment.js'
import { handlerFunction, setUpConsumerStack } from '../../support/cdk/consumer-stack.js'
import { shipping } from '../../support/cdk/defined-consumer.js'
import { resource, setUpOutboxStack, variables } from '../../support/cdk/outbox-stack.js'

/** The logical ID of the rule that the keeper watches, and whether `doctor` expects one. It fails on a circle. */
function expectations(stack: Stack): { watched?: string; isExpected: boolean } {
  const template = Template.fromStack(stack)
  // A consumer's own keeper has the rule in its variables, and a shared one in its schedule's input.
  const keeper = ['AWS::Lambda::Function', 'AWS::Scheduler::Schedule'].map((type) =>
    template.findResources(type),
  )
  const [, arn] = JSON.stringify(keeper).split(ENVIRONMENT.keeperRuleArn)
  return {
    watched: /"(\w+)[0-9A-F]{8}"/.exec(arn ?? '')?.[1],
    isExpected: !(ENVIRONMENT.consumerExpectsNoRule in variables(template, 'Handler')),
  }
}

const cfnRule = ({ rule }: OutboxConsumer): CfnRule => rule.node.defaultChild as CfnRule

describe("the construct's rule", () => {
  it('is watched, and the keeper may only read it', () => {
    const { stack, template } = setUpConsumerStack()
    expect(expectations(stack)).toEqual({ watched: 'OutboxShippingRule', isExpected: true })
    expect(
      JSON.stringify(resource(template(), 'AWS::IAM::Policy', 'OutboxDeadLetterKeeperKeeperRole')).match(
        /events:\w+/g,
      ),
    ).toEqual(['events:DescribeRule', 'events:ListTargetsByRule'])
  })

  it.each<[string, (consumer: OutboxConsumer, stack: Stack) => unknown]>([
    [
      'an aspect disables it',
      (_, stack) =>
        Aspects.of(stack).add({
          visit: (node) => node instanceof CfnRule && node.addPropertyOverride('State', 'DISABLED'),
        }),
    ],
    [
      'a parameter sets its state',
      (consumer, stack) =>
        cfnRule(consumer).addPropertyOverride('State', new CfnParameter(stack, 'State').valueAsString),
    ],
    [
      'it has a condition',
      (consumer, stack) => {
        cfnRule(consumer).cfnOptions.condition = new CfnCondition(stack, 'IsOn', {
          expression: Fn.conditionEquals(stack.region, 'eu-west-1'),
        })
      },
    ],
    ['the app removes its target', (consumer) => cfnRule(consumer).addPropertyOverride('Targets', [])],
  ])('is not watched if %s', (_, change) => {
    const { stack, consumer } = setUpConsumerStack()
    change(consumer, stack)
    expect(expectations(stack)).toEqual({ watched: undefined, isExpected: false })
  })
})

describe("the app's own rule", () => {
  type MakeRule = (stack: Stack, queue: Queue, eventBus: IEventBus) => IRule

  function setUp(makeRule: MakeRule, compact?: boolean) {
    const { stack, outbox } = setUpOutboxStack({ source: 'orders' })
    const deadLetterQueue = {
      queue: new Queue(stack, 'Dead', { retentionPeriod: Duration.days(14) }),
      maxReceiveCount: 1_000,
    }
    const queue = new Queue(stack, 'Work', { deadLetterQueue })
    const handler = handlerFunction(stack)
    handler.addEventSource(new SqsEventSource(queue, { reportBatchItemFailures: true }))
    const rule = makeRule(stack, queue, outbox.eventBus)
    const consumer = outbox.addConsumer(shipping, { handler, queue, rule, compact })
    return { stack, outbox, rule, consumer }
  }

  const own = (stack: Stack, queue: Queue, eventBus?: IEventBus, enabled = true): Rule =>
    new Rule(stack, 'Own', {
      eventBus,
      enabled,
      eventPattern: { source: ['orders'] },
      targets: [new SqsQueue(queue, { deadLetterQueue: new Queue(stack, 'Undelivered') })],
    })
  const imported = (stack: Stack, bus: string): IRule =>
    Rule.fromEventRuleArn(stack, 'Own', `arn:aws:events:eu-west-1:111111111111:rule/${bus}/Own`)

  it.each<[string, MakeRule, string | undefined, boolean]>([
    ['enabled', own, 'Own', true],
    ['disabled', (stack, queue, bus) => own(stack, queue, bus, false), undefined, false],
    ['on a second bus', (stack, queue) => own(stack, queue), 'Own', false],
    ["imported from the outbox's bus", (stack, _, bus) => imported(stack, bus.eventBusName), undefined, true],
    ['imported from a second bus', (stack) => imported(stack, 'second'), undefined, false],
  ])('%s', (_, makeRule, watched, isExpected) => {
    expect(expectations(setUp(makeRule).stack)).toEqual({ watched, isExpected })
  })

  it.each([
    ['the consumer, which has its own keeper', 'consumer', false, undefined],
    ['the outbox, which has the shared keeper', 'outbox', true, undefined],
    ['the consumer, which shares a keeper', 'consumer', true, 'Own'],
  ] as const)('closes no cycle if it waits for %s', (_, awaited, compact, watched) => {
    const setup = setUp(own, compact)
    setup.rule.node.addDependency(setup[awaited])
    expect(expectations(setup.stack)).toEqual({ watched, isExpected: true })
  })

  it('is not watched from another stack, which would need an export', () => {
    const { stack } = setUp((shop, queue, bus) => {
      const rule = new Rule(new Stack(shop.node.root, 'Rules'), 'Own', {
        eventBus: bus,
        eventPattern: { source: ['orders'] },
      })
      const deadLetterConfig = { arn: new Queue(Stack.of(rule), 'Undelivered').queueArn }
      rule.addTarget({ bind: () => ({ arn: queue.queueArn, deadLetterConfig }) })
      return rule
    })
    expect(expectations(stack)).toEqual({ watched: undefined, isExpected: true })
  })
})
