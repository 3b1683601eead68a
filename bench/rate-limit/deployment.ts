import { type Duration, Stack } from 'aws-cdk-lib'
import { EventBus } from 'aws-cdk-lib/aws-events'
import {
  type CfnEventSourceMapping,
  type CfnFunction,
  Code,
  Function as LambdaFunction,
  Runtime,
} from 'aws-cdk-lib/aws-lambda'
import { type ConsumerDefinition, defineConsumer } from 'serverless-outbox'
import { OutboxConsumer, RateLimit, type RateLimitProps } from 'serverless-outbox/cdk'
import { counted } from '../handlers/counter.js'

export const mailer: ConsumerDefinition<typeof counted, 'outside'> = defineConsumer('Mailer', {
  events: [counted],
  effects: 'outside',
})

/** Stands for every name, URL and ARN that only a deployment would know. */
export const RESOURCE = 'resource'

/** What the construct has set on the function and its event source mapping. */
export interface Deployment {
  readonly variables: Readonly<Record<string, string>>
  /** Milliseconds. */
  readonly timeout: number
  readonly batchSize: number
  readonly maxConcurrency: number
}

interface DeploymentProps {
  readonly timeout: Duration
  readonly limit?: RateLimitProps
  readonly batchSize?: number
  readonly maxConcurrency?: number
}

/** Creates the real construct, so that the benchmark uses the sizes that a user would get. */
export function deployConsumer({ timeout, limit, ...sizes }: DeploymentProps): Deployment {
  const stack = new Stack()
  const handler = new LambdaFunction(stack, 'Handler', {
    runtime: Runtime.NODEJS_26_X,
    handler: 'index.handler',
    code: Code.fromInline('// The benchmark runs the consumer in its own process.'),
    timeout,
  })
  const consumer = new OutboxConsumer(stack, 'Mailer', mailer, {
    eventBus: new EventBus(stack, 'Bus'),
    source: 'bench',
    handler,
    rateLimit: limit && new RateLimit(stack, 'Provider', limit),
    monitoring: {},
    ...sizes,
  })
  const mapping = consumer.mapping.node.defaultChild as CfnEventSourceMapping
  const { variables } = stack.resolve((handler.node.defaultChild as CfnFunction).environment)
  return {
    variables: Object.fromEntries(Object.entries(variables).map(([name, value]) => [name, textOf(value)])),
    timeout: timeout.toMilliseconds(),
    batchSize: stack.resolve(mapping.batchSize),
    maxConcurrency: stack.resolve(mapping.scalingConfig).maximumConcurrency,
  }
}

function textOf(value: unknown): string {
  if (typeof value === 'string') return value
  const joined = (value as { readonly 'Fn::Join'?: readonly [string, readonly unknown[]] })['Fn::Join']
  return joined?.[1].map(textOf).join(joined[0]) ?? RESOURCE
}
