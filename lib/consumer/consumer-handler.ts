// The parts of a consumer that need no table. Nothing here may import DynamoDB's client, not even on demand.

import { ENVIRONMENT } from '../environment.js'
import { invalidOption } from '../errors.js'
import type { ConsumedDefinition } from '../event/event-types.js'
import { Consumer, type ConsumerParts } from './consumer.js'
import { ConsumerReport } from './consumer-report.js'
import { type QueueOf, sqsQueues } from './message/consumer-queue.js'
import type { LambdaContext } from './message/delivery.js'
import { BatchFailer } from './message/fail-batch.js'
import { Interpreter } from './message/interpreter.js'
import type { BatchResponse } from './message/queue-record.js'
import type { RetryStore } from './message/retry-schedule.js'
import { assertAsDeployed, deploymentWarnings } from './setup/as-deployed.js'
import type { ConsumerOptions, PlainConsumerOptions } from './setup/consumer-options.js'
import type { ConsumerSettings } from './setup/consumer-settings.js'
import { type ConsumerDefinition, isConsumerDefinition } from './setup/define-consumer.js'
import type { ConsumerHandlerOptions, ConsumerHandlers } from './setup/definition-handlers.js'
import { definitionSettings } from './setup/definition-settings.js'
import { olderFormSettings } from './setup/older-form.js'
import { consumerName, reportsItemFailures, retrySettings } from './setup/read-environment.js'

/** A Lambda handler that an SQS queue or EventBridge can invoke. */
export type ConsumerHandler = (event: unknown, context?: LambdaContext) => Promise<BatchResponse>

/** The parts that depend on the kind of inbox. Those that are loaded on demand come later. */
type OwnParts = Omit<ConsumerParts, 'report' | 'retry' | 'batchFailer' | 'outsideEffects'> & {
  readonly stateStore?: RetryStore
  readonly loadOutsideEffects?: () => Promise<ConsumerParts['outsideEffects']>
}

/**
 * Like `createConsumer`, for a definition with `effects: 'repeatable'`. It does the same, but starts faster, because its
 * bundle contains neither DynamoDB's client nor Powertools' idempotency utility. It cannot keep to a `rateLimit`.
 *
 * @throws OutboxError INVALID_CONFIGURATION naming the handler, the option or the variable, when the function starts
 */
export function createConsumerWithoutInbox<
  Definition extends ConsumerDefinition<ConsumedDefinition, 'repeatable'>,
>(
  definition: Definition,
  handlers: Readonly<ConsumerHandlers<Definition>>,
  options?: ConsumerHandlerOptions<'repeatable'>,
): ConsumerHandler
/**
 * The older form, without a definition.
 *
 * @deprecated Use `defineConsumer`, and pass the definition and its handlers.
 * @throws OutboxError INVALID_CONFIGURATION naming the option or the variable
 */
export function createConsumerWithoutInbox(
  options: PlainConsumerOptions & { readonly inbox?: never },
): ConsumerHandler
export function createConsumerWithoutInbox(
  consumer: ConsumerDefinition | PlainConsumerOptions,
  handlers?: unknown,
  handlerOptions?: ConsumerHandlerOptions,
): ConsumerHandler {
  const fix = 'use `createConsumer` for a consumer with an inbox'
  if (isConsumerDefinition(consumer)) {
    if (consumer.effects !== 'repeatable') throw invalidOption('effects', `be 'repeatable': ${fix}`)
  } else if (consumer?.inbox !== undefined) throw invalidOption('inbox', `be absent: ${fix}`)
  if (process.env[ENVIRONMENT.rateLimit] !== undefined)
    throw invalidOption(
      'rateLimit',
      'be absent from the construct: use `createConsumer` for a consumer with a rate limit',
    )
  const settings = readArguments(consumer, handlers, handlerOptions)
  return consumerHandler(settings, () => basicParts(settings))
}

/** Reads the arguments of `createConsumer`, in either form. @throws OutboxError INVALID_CONFIGURATION */
export function readArguments(
  consumer: ConsumerDefinition | ConsumerOptions,
  handlers: unknown,
  options: ConsumerHandlerOptions | undefined,
): ConsumerSettings {
  return isConsumerDefinition(consumer)
    ? definitionSettings(consumer, handlers, options, process.env)
    : olderFormSettings(consumer)
}

/** Checks the settings against the construct's props, and wires the parts together. @throws OutboxError INVALID_CONFIGURATION */
export function consumerHandler(
  settings: ConsumerSettings,
  partsOf: (name: string, queueOf: QueueOf) => OwnParts,
): ConsumerHandler {
  assertAsDeployed(settings, process.env)
  const name = consumerName(settings, process.env)
  const retry = retrySettings(process.env)
  const queueOf = sqsQueues()
  const { stateStore, ...own } = partsOf(name, queueOf)
  const parts = {
    ...own,
    retry: retry && {
      ...retry,
      stateStore,
      queue: queueOf(retry),
      isOwnQueue: (arn: string) => arn === retry.queueArn,
    },
    batchFailer: new BatchFailer({
      reportsItemFailures: (queueArn) => reportsItemFailures(settings, process.env, queueArn),
      hasInbox: settings.inbox !== undefined,
    }),
  }
  const queueUrl = retry?.queueUrl ?? parts.hold?.queueUrl
  const consumer = loadConsumer(name, queueUrl?.split('/').at(-1), parts, settings)
  // If loading fails, each invocation throws the error.
  consumer.catch(() => undefined)
  return async (event, context) => (await consumer).handle(event, context)
}

/**
 * Powertools is loaded only now, so that a service that just writes events does not pay for it. A module that is loaded
 * on demand must not import the DynamoDB client, or esbuild would stop trimming that client in everyone's bundle.
 */
async function loadConsumer(
  serviceName: string,
  queueName: string | undefined,
  { loadOutsideEffects, ...parts }: OwnParts & Pick<ConsumerParts, 'retry' | 'batchFailer'>,
  settings: ConsumerSettings,
): Promise<Consumer> {
  const { PowertoolsSink } = await import('../telemetry/powertools-sink.js')
  const ofQueue = queueName === undefined ? undefined : new PowertoolsSink({ serviceName: queueName })
  const telemetry = new PowertoolsSink({ serviceName })
  for (const warning of deploymentWarnings(settings, process.env)) telemetry.warn(warning, {})
  const report = new ConsumerReport(telemetry, settings.onError, {
    queueTelemetry: ofQueue,
    logErrorMessages: settings.logErrorMessages,
  })
  return new Consumer({ ...parts, report, outsideEffects: await loadOutsideEffects?.() })
}

/** The parts that every consumer has. */
export function basicParts(
  settings: ConsumerSettings,
): Omit<OwnParts, 'hold' | 'inbox' | 'loadOutsideEffects'> {
  const { clock, random, concurrency, getsAllEvents, contextSigner, tracing } = settings
  return {
    clock,
    random,
    interpreter: new Interpreter(settings),
    concurrency,
    getsAllEvents,
    verifiesContext: contextSigner !== undefined,
    tracing,
  }
}
