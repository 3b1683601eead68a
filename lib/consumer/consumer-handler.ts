// The parts of a consumer that need no table. Nothing here may import DynamoDB's client, not even on demand.

import { invalidOption } from '../errors.js'
import type { ConsumedDefinition } from '../event/define-event.js'
import { systemClock } from '../util/clock.js'
import { Consumer, type ConsumerParts } from './consumer.js'
import { ConsumerReport } from './consumer-report.js'
import type { RetryStateStore } from './inbox/retry-state-store.js'
import { type QueueOf, sqsQueues } from './message/consumer-queue.js'
import type { LambdaContext } from './message/delivery.js'
import { BatchFailer } from './message/fail-batch.js'
import { Interpreter, type InterpreterOptions } from './message/interpreter.js'
import type { BatchResponse } from './message/message.js'
import { assertAsDeployed, deploymentWarnings } from './setup/as-deployed.js'
import type { PlainConsumerOptions } from './setup/consumer-options.js'
import { type ConsumerDefinition, isConsumerDefinition } from './setup/define-consumer.js'
import type { ConsumerHandlerOptions, ConsumerHandlers } from './setup/definition-handlers.js'
import { type ConsumerSetup, consumerSetup } from './setup/definition-settings.js'
import { consumerName, reportsItemFailures, retrySettings } from './setup/read-environment.js'

/** A Lambda handler that an SQS queue or EventBridge can invoke. */
export type ConsumerHandler = (event: unknown, context?: LambdaContext) => Promise<BatchResponse>

const DEFAULT_CONCURRENCY = 10

/** The parts that depend on the kind of inbox. Those that are loaded on demand come later. */
type OwnParts = Omit<ConsumerParts, 'report' | 'retry' | 'batchFailer' | 'outsideEffects'> & {
  readonly stateStore?: RetryStateStore
  readonly loadOutsideEffects?: () => Promise<ConsumerParts['outsideEffects']>
}

/**
 * Like `createConsumer`, for a definition with `effects: 'repeatable'`. It does the same, but starts faster, because its
 * bundle contains neither DynamoDB's client nor Powertools' idempotency utility.
 *
 * @throws OutboxError INVALID_CONFIGURATION naming the handler, the option or the variable, when the function starts
 */
export function createConsumerWithoutInbox<
  Definition extends ConsumerDefinition<ConsumedDefinition, 'repeatable'>,
>(
  definition: Definition,
  handlers: ConsumerHandlers<Definition>,
  options?: ConsumerHandlerOptions<'repeatable'>,
): ConsumerHandler
/** The older form, without a definition. @throws OutboxError INVALID_CONFIGURATION naming the option or the variable */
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
  const options = consumerSetup(consumer, handlers, handlerOptions, process.env)
  return consumerHandler(options, () => basicParts(options))
}

/** Checks the options against the construct's, and wires the parts together. @throws OutboxError INVALID_CONFIGURATION */
export function consumerHandler(
  options: ConsumerSetup,
  partsOf: (name: string, queueOf: QueueOf) => OwnParts,
): ConsumerHandler {
  assertAsDeployed(options, process.env)
  const name = consumerName(options, process.env)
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
      reportsItemFailures: (queueArn) => reportsItemFailures(options, process.env, queueArn),
      hasInbox: options.inbox !== undefined,
    }),
  }
  const queueUrl = retry?.queueUrl ?? parts.hold?.queueUrl
  const consumer = loadConsumer(name, queueUrl?.split('/').at(-1), parts, options)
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
  options: ConsumerSetup,
): Promise<Consumer> {
  const { PowertoolsSink } = await import('../telemetry/powertools-sink.js')
  const ofQueue = queueName === undefined ? undefined : new PowertoolsSink({ serviceName: queueName })
  const telemetry = new PowertoolsSink({ serviceName })
  for (const warning of deploymentWarnings(options, process.env)) telemetry.warn(warning, {})
  const report = new ConsumerReport(telemetry, options.onError, {
    queueTelemetry: ofQueue,
    logErrorMessages: options.logErrorMessages,
  })
  return new Consumer({ ...parts, report, outsideEffects: await loadOutsideEffects?.() })
}

/** The parts that every consumer has. */
export function basicParts(options: ConsumerSetup): Omit<OwnParts, 'hold' | 'inbox' | 'loadOutsideEffects'> {
  const { events, contextSigner, clock = systemClock, random = Math.random } = options
  return {
    clock,
    random,
    interpreter: new Interpreter({
      subscriptions: events,
      onUnknown: unknownTypes(options),
      isOnUnknownChosen: options.onUnknown !== undefined,
      onReplay: options.onReplay ?? 'handle',
      contextSigner,
      onGuessedTransform: options.definition === undefined ? 'warn' : 'fail',
    }),
    concurrency: options.concurrency ?? DEFAULT_CONCURRENCY,
    getsAllEvents: options.allEventsOf !== undefined,
    verifiesContext: contextSigner !== undefined,
    tracing: options.tracing,
  }
}

function unknownTypes({
  onUnknown,
  allEventsOf,
  definition,
}: ConsumerSetup): InterpreterOptions['onUnknown'] {
  // Validation has already rejected a handler that takes `tx` without a transactional inbox.
  if (onUnknown !== undefined) return onUnknown as InterpreterOptions['onUnknown']
  if (allEventsOf === undefined) return 'fail'
  // With `allEventsOf`, types without a handler are expected. Only the older form records them as handled.
  return definition === undefined ? 'ignore' : 'leaveForReplay'
}
