import { Annotations, Aspects, CfnParameter, Duration } from 'aws-cdk-lib'
import { CfnFunction, type FunctionProps } from 'aws-cdk-lib/aws-lambda'
import { describe, expect, it } from 'vitest'
import {
  type ConsumerStackSetup,
  handlerFunction,
  setUpConsumerStack,
  type UntypedProps,
} from '../../support/cdk/consumer-stack.js'
import { override, resource, synthErrorsOf, warningsOf } from '../../support/cdk/outbox-stack.js'

const QUEUES = ['OutboxShippingQueue', 'OutboxShippingDeadLetterQueue', 'OutboxShippingUndeliveredQueue']
const defaultTemplate = setUpConsumerStack().template()
const DAY = 24 * 60 * 60

function consumerResource(type: string, id: string, props?: Parameters<typeof setUpConsumerStack>[0]) {
  return resource(props === undefined ? defaultTemplate : setUpConsumerStack(props).template(), type, id)
}

describe.each(QUEUES)('%s', (id) => {
  it('keeps messages for 14 days, encrypts them, and outlives the stack', () => {
    const { Properties, ...rest } = consumerResource('AWS::SQS::Queue', id)
    expect(Properties).toMatchObject({ MessageRetentionPeriod: 14 * DAY, SqsManagedSseEnabled: true })
    expect(Properties).not.toHaveProperty('FifoQueue')
    expect(rest).toMatchObject({ DeletionPolicy: 'Retain', UpdateReplacePolicy: 'Retain' })
  })

  it('denies requests without TLS', () => {
    const { PolicyDocument } = consumerResource('AWS::SQS::QueuePolicy', id).Properties
    expect(PolicyDocument).toMatchObject({
      Statement: expect.arrayContaining([
        expect.objectContaining({
          Effect: 'Deny',
          Action: 'sqs:*',
          Condition: { Bool: { 'aws:SecureTransport': 'false' } },
        }),
      ]),
    })
  })
})

const queue = (props?: Parameters<typeof setUpConsumerStack>[0], id = 'OutboxShippingQueue') =>
  consumerResource('AWS::SQS::Queue', id, props).Properties

const arnOf = (id: string) => ({ 'Fn::GetAtt': [expect.stringMatching(`^${id}`), 'Arn'] })

describe('the queue', () => {
  it('moves a message to the dead-letter queue after `maxReceiveCount` tries', () => {
    expect(queue()).toMatchObject({
      RedrivePolicy: { deadLetterTargetArn: arnOf('OutboxShippingDeadLetterQueue'), maxReceiveCount: 699 },
    })
  })

  it("cannot be another queue's dead-letter queue, which would bypass its policy", () => {
    expect(queue()).toMatchObject({ RedriveAllowPolicy: { redrivePermission: 'denyAll' } })
  })

  it.each<[string, number, UntypedProps, number]>([
    ['six handler timeouts', 20, {}, 120],
    ['six handler timeouts plus the batching window', 20, { maxBatchingWindow: Duration.seconds(5) }, 125],
    ['a day divided by 900 receives, if that is longer', 3, {}, 96],
    [
      'six short timeouts, if the retries are short too',
      3,
      { retry: { giveUpAfter: Duration.hours(1) } },
      18,
    ],
    ['the given `visibilityTimeout`', 3, { visibilityTimeout: Duration.minutes(2) }, 120],
  ])('hides a message for %s', (_, timeout, props, VisibilityTimeout) => {
    const timed = { timeout: Duration.seconds(timeout) }
    expect(queue((stack) => ({ handler: handlerFunction(stack, 'Handler', timed), ...props }))).toMatchObject(
      { VisibilityTimeout },
    )
  })

  it('uses `retention`, while the dead-letter queue keeps 14 days', () => {
    const props = { retention: Duration.days(2) }
    expect(queue(props)).toMatchObject({ MessageRetentionPeriod: 2 * DAY })
    expect(queue(props, 'OutboxShippingDeadLetterQueue')).toMatchObject({ MessageRetentionPeriod: 14 * DAY })
  })

  it("lets EventBridge send only on behalf of the consumer's rule", () => {
    const { PolicyDocument } = consumerResource('AWS::SQS::QueuePolicy', 'OutboxShippingQueue').Properties
    expect(PolicyDocument).toMatchObject({
      Statement: expect.arrayContaining([
        expect.objectContaining({
          Effect: 'Allow',
          Principal: { Service: 'events.amazonaws.com' },
          Condition: { ArnEquals: { 'aws:SourceArn': arnOf('OutboxShippingRule') } },
        }),
      ]),
    })
  })
})

const mapping = (props?: UntypedProps) =>
  consumerResource('AWS::Lambda::EventSourceMapping', 'OutboxShippingMapping', props).Properties

describe('the mapping', () => {
  it('reports failures per message, in batches of 10 by default', () => {
    expect(mapping()).toMatchObject({
      EventSourceArn: arnOf('OutboxShippingQueue'),
      BatchSize: 10,
      FunctionResponseTypes: ['ReportBatchItemFailures'],
      Enabled: true,
    })
    expect(mapping()).not.toHaveProperty('MaximumBatchingWindowInSeconds')
    expect(mapping()).not.toHaveProperty('ScalingConfig')
  })

  it('uses `batchSize`, `maxBatchingWindow` and `maxConcurrency`', () => {
    expect(
      mapping({ batchSize: 100, maxBatchingWindow: Duration.seconds(5), maxConcurrency: 3 }),
    ).toMatchObject({
      BatchSize: 100,
      MaximumBatchingWindowInSeconds: 5,
      ScalingConfig: { MaximumConcurrency: 3 },
    })
  })
})

const target = (props?: UntypedProps): unknown => {
  const { Targets } = consumerResource('AWS::Events::Rule', 'OutboxShippingRule', props).Properties
  return Array.isArray(Targets) ? Targets[0] : undefined
}

describe("the rule's target", () => {
  it('gets the whole event, and sends failures to the undelivered queue', () => {
    expect(target()).toEqual({
      Id: 'Target0',
      Arn: arnOf('OutboxShippingQueue'),
      DeadLetterConfig: { Arn: arnOf('OutboxShippingUndeliveredQueue') },
    })
  })

  it('gets only the detail, grouped by aggregate, with `fifo`', () => {
    expect(target({ fifo: true })).toEqual({
      Id: 'Target0',
      Arn: arnOf('OutboxShippingQueue'),
      DeadLetterConfig: { Arn: arnOf('OutboxShippingUndeliveredQueue') },
      InputPath: '$.detail',
      SqsParameters: { MessageGroupId: '$.detail.metadata.aggregateId' },
    })
  })
})

describe('a FIFO queue', () => {
  it('deduplicates by body within each message group', () => {
    expect(queue({ fifo: true })).toMatchObject({
      FifoQueue: true,
      ContentBasedDeduplication: true,
      DeduplicationScope: 'messageGroup',
      FifoThroughputLimit: 'perMessageGroupId',
    })
  })

  it('has a FIFO dead-letter queue, but a standard undelivered queue, as EventBridge requires', () => {
    expect(queue({ fifo: true }, 'OutboxShippingDeadLetterQueue')).toMatchObject({ FifoQueue: true })
    expect(queue({ fifo: true }, 'OutboxShippingUndeliveredQueue')).not.toHaveProperty('FifoQueue')
  })
})

describe('reading a dead letter never moves it', () => {
  it.each([{}, { fifo: true }])('with %j, no queue of failed messages has a redrive policy', (props) => {
    const queues = setUpConsumerStack(props).template().findResources('AWS::SQS::Queue')
    const failureQueues = Object.entries(queues).filter(([id]) =>
      /(DeadLetter|Undelivered|Failure)Queue[0-9A-F]{8}$/.test(id),
    )
    expect(failureQueues).toHaveLength(4)
    // A message keeps its receive count from the first queue, so the first read could reach any limit here.
    expect(failureQueues.filter(([, { Properties }]) => 'RedrivePolicy' in Properties)).toEqual([])
  })
})

function deployedSettings({ stack, template: synthesise }: ConsumerStackSetup) {
  const template = synthesise()
  const queue = resource(template, 'AWS::SQS::Queue', 'OutboxShippingQueue').Properties
  const mapping = resource(template, 'AWS::Lambda::EventSourceMapping', 'OutboxShippingMapping').Properties
  return {
    visibility: Number(queue['VisibilityTimeout']),
    scaling: mapping['ScalingConfig'],
    warnings: warningsOf(stack),
  }
}

const oneWarningWith = (text: string): unknown[] => [expect.stringContaining(text)]

it("synth fails if an override shortens the queue's retention below the retries", () => {
  const { stack, consumer } = setUpConsumerStack()
  override(consumer.queue, 'MessageRetentionPeriod', 600)
  expect(synthErrorsOf(stack)).toEqual([
    expect.stringMatching(/An aspect or an override .*`retry.giveUpAfter`/),
  ])
})

describe("changing the handler's timeout after addConsumer", () => {
  it('updates the visibility timeout, if an aspect makes the change', () => {
    const setup = setUpConsumerStack()
    Aspects.of(setup.consumer.handler).add({
      visit: (node) => {
        if (node instanceof CfnFunction) node.timeout = 60
      },
    })
    expect(deployedSettings(setup)).toMatchObject({ visibility: 360, warnings: [] })
  })

  it('updates the visibility timeout, if overrides change the timeout and the batching window', () => {
    const setup = setUpConsumerStack()
    override(setup.consumer.handler, 'Timeout', 60)
    override(setup.consumer.mapping, 'MaximumBatchingWindowInSeconds', 5)
    expect(deployedSettings(setup)).toMatchObject({ visibility: 365, warnings: [] })
  })

  it.each<[string, Duration]>([
    ['visibilityTimeout', Duration.seconds(100)],
    ['retention', Duration.hours(1)],
  ])('fails when the given %s no longer fits', (prop, value) => {
    const { stack, consumer } = setUpConsumerStack({ [prop]: value })
    override(consumer.handler, 'Timeout', 60)
    expect(synthErrorsOf(stack)).toEqual([expect.stringContaining(`\`${prop}\``)])
  })

  it('warns when the new timeout is only known at deployment', () => {
    const setup = setUpConsumerStack()
    const { valueAsNumber } = new CfnParameter(setup.stack, 'Seconds', { type: 'Number' })
    override(setup.consumer.handler, 'Timeout', valueAsNumber)
    expect(deployedSettings(setup)).toMatchObject({
      visibility: 96,
      warnings: oneWarningWith('`visibilityTimeout`'),
    })
  })
})

function setUpWithHandler(handler: Partial<FunctionProps>, props: UntypedProps = {}): ConsumerStackSetup {
  return setUpConsumerStack((stack) => ({
    handler: handlerFunction(stack, 'Handler', handler),
    ...props,
  }))
}

describe('a handler with reserved concurrency', () => {
  it.each<[number, number | undefined, number | undefined, unknown[]]>([
    [5, undefined, 5, []],
    [5, 3, 3, []],
    [1100, undefined, 1000, []],
    [2000, undefined, undefined, []],
    [5, 6, 6, oneWarningWith('`maxConcurrency`')],
    [1, undefined, 2, oneWarningWith('`maxConcurrency`')],
    [0, undefined, 2, oneWarningWith('disable the event source mapping')],
  ])(
    'with %s reserved and `maxConcurrency: %s`, gets a mapping limit of %s',
    (reserved, maxConcurrency, limit, warnings) => {
      const scaling = limit === undefined ? undefined : { MaximumConcurrency: limit }
      const setup = setUpWithHandler({ reservedConcurrentExecutions: reserved }, { maxConcurrency })
      expect(deployedSettings(setup)).toMatchObject({ scaling, warnings })
    },
  )

  it('gets a mapping limit after an override too, and the warning can be acknowledged', () => {
    const setup = setUpConsumerStack()
    override(setup.consumer.handler, 'ReservedConcurrentExecutions', 1)
    Annotations.of(setup.consumer).acknowledgeWarning('serverless-outbox:reservedConcurrency')
    expect(deployedSettings(setup)).toMatchObject({ scaling: { MaximumConcurrency: 2 }, warnings: [] })
  })

  it('gets no mapping limit with provisioned pollers, because Lambda would reject it', () => {
    const setup = setUpWithHandler({ reservedConcurrentExecutions: 50 })
    override(setup.consumer.mapping, 'ProvisionedPollerConfig.MaximumPollers', 2)
    expect(deployedSettings(setup)).toMatchObject({ scaling: undefined, warnings: [] })
  })
})
