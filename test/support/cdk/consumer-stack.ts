import { type App, Stack, type StackProps } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { Code, type FunctionProps, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import type { Construct } from 'constructs'
import { type AddConsumerProps, OutboxConsumer, type TransactionalOutbox } from 'serverless-outbox/cdk'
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
    runtime: Runtime.NODEJS_24_X,
    handler: 'index.handler',
    code: Code.fromInline('exports.handler = async () => {}'),
    ...props,
  })
}

/** The stack `Shop` with the outbox `Outbox` (source `orders`) and the consumer `Shipping` of `OrderPaid`. */
export function setUpOlderConsumerStack(
  props: UntypedProps | ((stack: Stack) => UntypedProps) = {},
  stackProps?: StackProps,
): ConsumerStackSetup {
  const { stack, outbox } = setUpOutboxStack({ source: 'orders' }, stackProps)
  const given = typeof props === 'function' ? props(stack) : props
  // The cast lets tests reach the validation that protects apps without type checks.
  const all = {
    ...('allEventsOf' in given || 'allEvents' in given ? {} : { events: ['OrderPaid'] }),
    ...('handler' in given ? {} : { handler: handlerFunction(stack) }),
    ...given,
  } as unknown as AddConsumerProps
  const consumer = outbox.addConsumer('Shipping', all)
  return { stack, outbox, consumer, template: () => Template.fromStack(stack) }
}

/** Adds the stack `Shipping` to the app, with a consumer in it. */
export function consumerInOtherStack(
  app: App,
  props: (stack: Stack) => ConstructorParameters<typeof OutboxConsumer>[2],
  stackProps?: StackProps,
): Stack {
  const stack = new Stack(app, 'Shipping', stackProps)
  new OutboxConsumer(stack, 'Consumer', props(stack))
  return stack
}
