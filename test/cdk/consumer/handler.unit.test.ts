import { type App, CfnParameter, CustomResource, Duration, Fn, Stack } from 'aws-cdk-lib'
import { Table } from 'aws-cdk-lib/aws-dynamodb'
import { Rule } from 'aws-cdk-lib/aws-events'
import {
  ApplicationLogLevel,
  Code,
  Function as LambdaFunction,
  LoggingFormat,
  Runtime,
} from 'aws-cdk-lib/aws-lambda'
import { Bucket } from 'aws-cdk-lib/aws-s3'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import { describe, expect, it } from 'vitest'
import { assertAsDeployed } from '../../../lib/consumer/setup/as-deployed.js'
import {
  consumerName,
  holdSettings,
  inboxTable,
  reportsItemFailures,
} from '../../../lib/consumer/setup/read-environment.js'
import { parseSubscribed, subscribedText } from '../../../lib/subscribed-variable.js'
import {
  type ConsumerStackProps,
  type ConsumerStackSetup,
  handlerFunction,
  ORDERED,
  setUpConsumerStack,
  setUpOlderConsumerStack,
  TRANSACTIONAL,
  type UntypedProps,
} from '../../support/cdk/consumer-stack.js'
import {
  messageOf,
  override,
  resource,
  setUpOutboxStack,
  variables,
  variablesRead,
  warningsOf,
} from '../../support/cdk/outbox-stack.js'
import { consumerErrors } from '../synth-errors.js'

const HEAD = "OutboxConsumer at 'Shop/Outbox/Shipping' cannot be built:\n- "

const handlerVariables = (props: ConsumerStackProps | ((stack: Stack) => ConsumerStackProps)) =>
  variables(setUpConsumerStack(props).template(), 'Handler')

const olderVariables = (props: UntypedProps | ((stack: Stack) => UntypedProps) = {}) =>
  variables(setUpOlderConsumerStack(props).template(), 'Handler')

const queueVariable = {
  OUTBOX_PARTIAL_RESPONSES_QUEUE_ARN: expect.stringContaining('OutboxShippingQueue'),
  OUTBOX_SUBSCRIBED: subscribedText({ eventTypes: ['OrderPaid'] }),
}

const sharedTable = (stack: Stack) => ({
  table: Table.fromTableName(stack, 'Orders', 'orders'),
  tableHas: { timeToLive: true },
})

describe("the handler's environment", () => {
  it("has the consumer's name, and the queue that accepts partial responses, in the older form", () => {
    expect(olderVariables()).toEqual({ ...queueVariable, OUTBOX_CONSUMER_NAME: 'Shipping' })
    expect(olderVariables({ consumerName: 'ship' })).toEqual({
      ...queueVariable,
      OUTBOX_CONSUMER_NAME: 'ship',
    })
  })

  it('describes the inbox table that `inbox: true` creates', () => {
    expect(olderVariables({ inbox: true })).toEqual({
      ...queueVariable,
      OUTBOX_CONSUMER_NAME: 'Shipping',
      OUTBOX_INBOX_TABLE_NAME: expect.stringContaining('OutboxShippingInbox'),
      OUTBOX_INBOX_PARTITION_KEY: 'pk',
      OUTBOX_INBOX_SORT_KEY: '',
      OUTBOX_INBOX_TTL_ATTRIBUTE: 'expiresAt',
      OUTBOX_INBOX_TTL_SECONDS: String(35 * 24 * 60 * 60),
    })
  })

  it('describes an inbox in an existing table, with default or given names', () => {
    expect(handlerVariables((stack) => ({ ...TRANSACTIONAL, inbox: sharedTable(stack) }))).toMatchObject({
      OUTBOX_INBOX_TABLE_NAME: 'orders',
      OUTBOX_INBOX_PARTITION_KEY: 'pk',
      OUTBOX_INBOX_SORT_KEY: 'sk',
      OUTBOX_INBOX_TTL_ATTRIBUTE: 'expiresAt',
      OUTBOX_INBOX_TTL_SECONDS: String(35 * 24 * 60 * 60),
    })
    const names = { keys: { partitionKey: 'id' }, ttlAttribute: 'until', ttl: Duration.days(60) }
    expect(
      handlerVariables((stack) => ({ ...TRANSACTIONAL, inbox: { ...sharedTable(stack), ...names } })),
    ).toMatchObject({
      OUTBOX_INBOX_PARTITION_KEY: 'id',
      OUTBOX_INBOX_SORT_KEY: '',
      OUTBOX_INBOX_TTL_ATTRIBUTE: 'until',
      OUTBOX_INBOX_TTL_SECONDS: String(60 * 24 * 60 * 60),
    })
  })

  it('has the settings and queues for `hold`', () => {
    const hold = { deadline: Duration.minutes(5), retryAfter: Duration.seconds(20) }
    expect(handlerVariables({ ...ORDERED, hold })).toMatchObject({
      OUTBOX_INBOX_EFFECTS: 'transaction',
      OUTBOX_HOLD_DEADLINE_SECONDS: '300',
      OUTBOX_HOLD_RETRY_SECONDS: '20',
      OUTBOX_CONSUMER_QUEUE_URL: expect.stringContaining('OutboxShippingQueue'),
      OUTBOX_CONSUMER_DEAD_LETTER_QUEUE_URL: expect.stringContaining('OutboxShippingDeadLetterQueue'),
    })
  })

  it('is set on the function when the handler is an alias', () => {
    const { template } = setUpOlderConsumerStack((stack) => ({
      handler: handlerFunction(stack).addAlias('live'),
    }))
    expect(variables(template(), 'Handler')).toEqual({ ...queueVariable, OUTBOX_CONSUMER_NAME: 'Shipping' })
    const { FunctionName } = resource(
      template(),
      'AWS::Lambda::EventSourceMapping',
      'OutboxShippingMapping',
    ).Properties
    expect(JSON.stringify(FunctionName)).toMatch(/HandlerAliaslive/)
  })

  it("also has the writer's variables after `grantWrite`", () => {
    const { outbox, consumer, template } = setUpConsumerStack()
    outbox.grantWrite(consumer.handler)
    expect(variables(template(), 'Handler')).toMatchObject({
      OUTBOX_CONSUMER_NAME: 'Shipping',
      OUTBOX_SOURCE: 'orders',
    })
  })
})

describe('the variable that says what is subscribed, in the older form', () => {
  const subscribed = ({ template }: ConsumerStackSetup) =>
    variables(template(), 'Handler')['OUTBOX_SUBSCRIBED']
  const withVariables = (environment: (stack: Stack) => Record<string, string>, props: UntypedProps = {}) =>
    setUpOlderConsumerStack((stack) => ({
      ...props,
      handler: handlerFunction(stack, 'Handler', { environment: environment(stack) }),
    }))
  const hundred = Array.from({ length: 100 }, (_, index) => `OrderStep${index}`)

  it('is set for a consumer that has every feature, writes events and uses resources of its own', () => {
    const setup = withVariables(
      (stack) => ({
        BUCKET: new Bucket(stack, 'Labels').bucketName,
        TOPIC: new Topic(stack, 'News').topicArn,
        HOST: `shop.${stack.region}.${stack.urlSuffix}`,
      }),
      { allEventsOf: 'Order', inbox: true, hold: {}, retry: true },
    )
    setup.outbox.grantWrite(setup.consumer.handler)
    expect(subscribed(setup)).toBe(subscribedText({ aggregateTypes: ['Order'] }))
  })

  it('needs five bytes for each of a hundred types', () => {
    expect(subscribed(setUpOlderConsumerStack({ events: hundred }))).toHaveLength(505)
  })

  it('has the types that the app adds to the rule', () => {
    const setup = setUpOlderConsumerStack()
    setup.consumer.rule.addEventPattern({ detailType: ['OrderLost'] })
    expect(subscribed(setup)).toBe(subscribedText({ eventTypes: ['OrderPaid', 'OrderLost'] }))
  })

  it('has the types of a subscriber on a custom event bus', () => {
    const { stack, outbox, template } = setUpOutboxStack({ customEventBus: true })
    outbox.addConsumer('Shipping', { events: ['OrderPaid'], handler: handlerFunction(stack) })
    expect(variables(template(), 'Handler')).toMatchObject(queueVariable)
  })

  it.each<[string, UntypedProps | ((stack: Stack) => UntypedProps)]>([
    ['`allEvents`', { allEvents: true }],
    [
      'a type that only the deployment knows',
      (stack) => ({ events: ['OrderPaid', new CfnParameter(stack, 'Type').valueAsString] }),
    ],
    [
      "the user's own queue and rule",
      (stack) => ({
        queue: new Queue(stack, 'Own', {
          visibilityTimeout: Duration.minutes(1),
          deadLetterQueue: { queue: new Queue(stack, 'Dead'), maxReceiveCount: 5 },
        }),
        rule: Rule.fromEventRuleArn(stack, 'OwnRule', 'arn:aws:events:eu-west-1:111122223333:rule/own'),
      }),
    ],
  ])('is left out with %s', (_, props) => {
    expect(subscribed(setUpOlderConsumerStack(props))).toBeUndefined()
  })

  it.each<[string, (stack: Stack) => string]>([
    ['is long', () => 'x'.repeat(3_200)],
    ['is long in bytes', () => '語'.repeat(1_100)],
    ['is a parameter', (stack) => new CfnParameter(stack, 'Key').valueAsString],
    ['contains an import', () => `key=${Fn.importValue('Key')}`],
    ['is a dynamic reference', () => '{{resolve:ssm:key}}'],
    [
      'comes from a custom resource',
      (stack) => new CustomResource(stack, 'Key', { serviceToken: 'arn' }).getAttString('KeyId'),
    ],
  ])('gives way to a variable that %s', (_, value) => {
    const setup = withVariables((stack) => ({ OWN: value(stack) }), { events: hundred })
    expect(subscribed(setup)).toBeUndefined()
  })

  it('gives way to a variable that an override adds later', () => {
    const setup = setUpOlderConsumerStack()
    override(setup.consumer.handler, 'Environment.Variables.OWN', 'x'.repeat(3_800))
    expect(subscribed(setup)).toBeUndefined()
  })
})

describe('a handler that cannot run `createConsumer`', () => {
  const warningsFor = (runtime: string | undefined, { stack, consumer }: ConsumerStackSetup): string[] => {
    override(consumer.handler, 'Runtime', runtime)
    if (runtime === undefined) override(consumer.handler, 'PackageType', 'Image')
    return warningsOf(stack).filter((text) => text.includes('handlerRuntime'))
  }

  it('gets a warning that says which parts of `retry` still work', () => {
    const { stack } = setUpOlderConsumerStack((scope) => ({
      retry: true,
      handler: handlerFunction(scope, 'Handler', {
        runtime: Runtime.PYTHON_3_13,
        code: Code.fromInline('pass'),
        timeout: Duration.seconds(10),
      }),
    }))
    const [warning, ...others] = warningsOf(stack)
    expect(warning).toMatch(
      /runs python3\.13.*`consumer-failing` never fires.* \d{3} times, 60 s apart.*in S3.*handlerRuntime]/,
    )
    expect(warning).not.toMatch(/uplicates|order/)
    expect(others).toEqual([])
  })

  it.each([
    ['java21', TRANSACTIONAL, /runs java21.*Duplicates are not skipped.*handlerRuntime]/],
    ['dotnet8', ORDERED, /not put in order.*handlerRuntime]/],
    ['provided.al2023', TRANSACTIONAL, /custom runtime.* If it does not.*handlerRuntimeUnknown]/],
    [undefined, TRANSACTIONAL, /container image.* If it does not.*handlerRuntimeUnknown]/],
  ])('is warned about with the runtime %s', (runtime, props, text) => {
    expect(warningsFor(runtime, setUpConsumerStack(props))).toEqual([expect.stringMatching(text)])
  })

  it('is fine without `retry`, `inbox` and `hold`', () => {
    expect(warningsFor('ruby3.4', setUpOlderConsumerStack())).toEqual([])
  })
})

it.each([
  [
    ApplicationLogLevel.WARN,
    [expect.stringMatching(/'Shop\/Handler' has the application log level WARN.*logLevelDropsMetrics/)],
  ],
  [ApplicationLogLevel.INFO, []],
])('a handler with the log level %s is warned about if that drops its metrics', (level, warnings) => {
  const { stack } = setUpConsumerStack((scope) => ({
    handler: handlerFunction(scope, 'Handler', {
      loggingFormat: LoggingFormat.JSON,
      applicationLogLevelV2: level,
    }),
  }))
  expect(warningsOf(stack)).toEqual(warnings)
})

describe('createConsumer', () => {
  const environment = olderVariables({ allEventsOf: 'Order', inbox: true, hold: {} })

  it("reads the consumer's name and inbox from the handler's environment", () => {
    expect(consumerName({}, environment)).toBe('Shipping')
    expect(inboxTable({ effects: 'transaction' }, environment)).toEqual({
      tableName: environment['OUTBOX_INBOX_TABLE_NAME'],
      keys: { partitionKey: 'pk' },
      ttlAttribute: 'expiresAt',
      ttlSeconds: 35 * 24 * 60 * 60,
    })
  })

  it("reads the default `hold` settings from the handler's environment", () => {
    expect(holdSettings({}, environment)).toMatchObject({
      deadlineSeconds: 91 * 60,
      retrySeconds: 10,
    })
  })

  it('reads every variable that the construct sets', () => {
    const read = variablesRead((variables) => {
      consumerName({}, variables)
      inboxTable({ effects: 'transaction' }, variables)
      holdSettings({}, variables)
      parseSubscribed(variables)
      reportsItemFailures({ reportBatchItemFailures: true }, variables, 'arn')
      assertAsDeployed({ inbox: { effects: 'transaction' }, hold: { from: { kind: 'here' } } }, variables)
    }, environment)
    expect(read.toSorted()).toEqual(Object.keys(environment).toSorted())
  })
})

describe('validating the handler', () => {
  it('rejects an imported function', () => {
    const run = () =>
      setUpConsumerStack((stack) => ({
        handler: LambdaFunction.fromFunctionName(stack, 'Imported', 'ship'),
      }))
    expect(messageOf(run)).toContain(`${HEAD}Expected \`handler\` to be a function of this app`)
  })

  it('rejects a function in another stack than `scope`, because the stacks would depend on each other', () => {
    const elsewhere = (stack: Stack) => new Stack(stack.node.root as App, 'Services')
    expect(
      messageOf(() =>
        setUpConsumerStack((stack) => ({
          scope: stack.node.findChild('Outbox'),
          handler: handlerFunction(elsewhere(stack)),
        })),
      ),
    ).toBe(
      `${HEAD}Expected \`handler\` to be in the consumer's stack 'Shop', got one in 'Services'. Create the consumer there, as \`addConsumer\` does if you leave out \`scope\`.`,
    )
  })

  it('rejects a second consumer on the same function, because it would replace the environment', () => {
    const { outbox, consumer } = setUpConsumerStack()
    const run = () => outbox.addConsumer('Billing', { events: ['OrderPaid'], handler: consumer.handler })
    expect(messageOf(run)).toBe(
      "OutboxConsumer at 'Shop/Outbox/Billing' cannot be built:\n- Expected `handler` to serve one consumer, got the function at 'Shop/Handler', which already serves the one at 'Shop/Outbox/Shipping'. Create a function for each; they can share their code.",
    )
  })

  it("needs `visibilityTimeout` if the function's timeout is only known at deployment", () => {
    const handler = (stack: Stack) =>
      handlerFunction(stack, 'Slow', {
        timeout: Duration.seconds(new CfnParameter(stack, 'Seconds', { type: 'Number' }).valueAsNumber),
      })
    expect(messageOf(() => setUpConsumerStack((stack) => ({ handler: handler(stack) })))).toBe(
      `${HEAD}Expected \`visibilityTimeout\` to be set, because the handler's timeout is only known at deployment. Use at least six times that timeout.`,
    )
    const visibilityTimeout = Duration.minutes(6)
    expect(() =>
      setUpConsumerStack((stack) => ({ handler: handler(stack), visibilityTimeout })).template(),
    ).not.toThrow()
  })

  it('rejects a missing handler', () => {
    expect(consumerErrors({ handler: undefined })).toEqual([
      'Expected `handler` to be a function of this app, or an alias or version of one: an imported function cannot be given environment variables or permissions. Create the function in this app.',
    ])
  })
})

it.each([
  [600, undefined, [expect.stringMatching(/run for 600 s, .* only 180 s.*durableHandler/)]],
  [600, 660, []],
  [120, undefined, []],
])(
  'a durable handler of %i s, with a visibility timeout of %s, is judged by its whole execution',
  (runs, hidden, warnings) => {
    const { stack } = setUpConsumerStack((scope) => ({
      handler: handlerFunction(scope, 'Handler', {
        timeout: Duration.seconds(30),
        durableConfig: { executionTimeout: Duration.seconds(runs) },
      }).addAlias('live'),
      visibilityTimeout: hidden && Duration.seconds(hidden),
    }))
    expect(warningsOf(stack)).toEqual(warnings)
  },
)
