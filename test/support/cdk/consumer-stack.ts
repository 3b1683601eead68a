import { type App, Stack, type StackProps } from 'aws-cdk-lib'
import type { Template } from 'aws-cdk-lib/assertions'
import { Code, type FunctionProps, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { Topic } from 'aws-cdk-lib/aws-sns'
import type { Construct } from 'constructs'
import { OutboxConsumer, type TransactionalOutbox } from 'serverless-outbox/cdk'
import {
  type ConsumerDefinition,
  type ConsumerDefinitionOptions,
  defineConsumer,
} from '../../../lib/consumer/setup/define-consumer.js'
import { orderPaid } from '../events.js'
import { setUpOutboxStack } from './outbox-stack.js'

export interface ConsumerStackSetup {
  readonly stack: Stack
  readonly outbox: TransactionalOutbox
  readonly consumer: OutboxConsumer
  /** Synthesises the stack. */
  readonly template: () => Template
}

/** A consumer's props without type checks, so that a test can leave some out or pass invalid ones. */
export type UntypedProps = Readonly<Record<string, unknown>>

export function handlerFunction(
  scope: Construct,
  id = 'Handler',
  props: Partial<FunctionProps> = {},
): LambdaFunction {
  return new LambdaFunction(scope, id, {
    runtime: Runtime.NODEJS_26_X,
    handler: 'index.handler',
    code: Code.fromInline('exports.handler = async () => {}'),
    ...props,
  })
}

/** The props of `addConsumer`, and in `definition` the options of `defineConsumer` that differ from the fixture's. */
export type ConsumerStackProps = UntypedProps & {
  readonly definition?: Partial<Omit<ConsumerDefinitionOptions, 'batch'> & Pick<ConsumerDefinition, 'batch'>>
}

/** The props of a consumer that has an inbox. */
export const TRANSACTIONAL = { definition: { effects: 'transaction' } } as const

/** The props of a consumer whose early events wait. */
export const ORDERED = { definition: { effects: 'transaction', order: 'fromFirst' } } as const

/**
 * The stack `Shop` with the outbox `Outbox` (source `orders`) and the consumer `Shipping`. By default, its definition has
 * `events: [orderPaid]` and `effects: 'repeatable'`. The alarms notify a topic, so synth has nothing to warn about.
 */
export function setUpConsumerStack(
  props: ConsumerStackProps | ((stack: Stack) => ConsumerStackProps) = {},
  stackProps?: StackProps,
): ConsumerStackSetup {
  const { stack, outbox, template } = setUpOutboxStack(
    (scope) => ({ source: 'orders', monitoring: { topic: new Topic(scope, 'Pager') } }),
    stackProps,
  )
  const { definition, ...given } = typeof props === 'function' ? props(stack) : props
  // The casts let tests reach the validation that protects apps without type checks.
  const options = { events: [orderPaid], effects: 'repeatable', ...definition }
  const consumer = outbox.addConsumer(defineConsumer('Shipping', options as never), {
    ...('handler' in given ? {} : { handler: handlerFunction(stack) }),
    ...given,
  } as never)
  return { stack, outbox, consumer, template }
}

/** Adds the stack `Shipping` to the app, with a consumer in it. */
export function consumerInOtherStack(
  app: App,
  definition: ConsumerDefinition,
  props: (stack: Stack) => ConstructorParameters<typeof OutboxConsumer>[3],
  stackProps?: StackProps,
): Stack {
  const stack = new Stack(app, 'Shipping', stackProps)
  new OutboxConsumer(stack, 'Consumer', definition, props(stack))
  return stack
}
