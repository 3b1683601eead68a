import { defaultClient, documentClient } from '../aws/clients.js'
import { systemClock } from '../util/clock.js'
import {
  assertAsDeployed,
  assertConsumerOptions,
  consumerName,
  type Environment,
  holdSettings,
  inboxTable,
  reportsItemFailures,
  retrySettings,
} from './check-options.js'
import { Consumer, type ConsumerParts } from './consumer.js'
import type {
  ConsumerOptions,
  HoldSettings,
  PlainConsumerOptions,
  TransactionalConsumerOptions,
  TransactionalInboxSettings,
} from './consumer-options.js'
import { sqsQueue } from './consumer-queue.js'
import { ConsumerReport } from './consumer-report.js'
import type { LambdaContext } from './delivery.js'
import { EffectRecords } from './effect-records.js'
import { BatchFailer } from './fail-batch.js'
import { HeldCopies } from './held-copies.js'
import { InboxStore } from './inbox-store.js'
import { Interpreter, type InterpreterOptions } from './interpreter.js'
import type { BatchResponse } from './message.js'
import type { Start } from './order.js'
import { effectTransactions, TransactionalInbox } from './transactional-inbox.js'
import type { Hold } from './unhandled.js'

/** A Lambda handler that an SQS queue or EventBridge can invoke. */
export type ConsumerHandler = (event: unknown, context?: LambdaContext) => Promise<BatchResponse>

const DEFAULT_CONCURRENCY = 10

/**
 * Creates a Lambda handler that consumes outbox events. It unwraps EventBridge's envelope (or a `$.detail` input),
 * validates the event, upgrades old versions, skips duplicates, and reports failures per message.
 *
 *     export const handler = createConsumer({
 *       inbox: { effects: 'transaction' },
 *       events: [on(orderPaid, async (event, tx) => tx.put({ Item: shipmentOf(event) }))],
 *     })
 *
 * A message fails if it is not a valid event (INVALID_EVENT), its type has no handler (UNKNOWN_EVENT), its version is
 * too new (UNSUPPORTED_VERSION), or its handler throws. SQS retries it up to the queue's `maxReceiveCount`, and then
 * moves it to the dead-letter queue. With the construct's `retry` prop, the waits grow, and a dead letter has a reason.
 * If you connect the queue yourself, see the option `reportBatchItemFailures`.
 * https://docs.aws.amazon.com/lambda/latest/dg/services-sqs-errorhandling.html
 *
 * @throws OutboxError INVALID_CONFIGURATION naming the option or the variable, when the function starts
 */
export function createConsumer(options: PlainConsumerOptions): ConsumerHandler
export function createConsumer(options: TransactionalConsumerOptions): ConsumerHandler
export function createConsumer(options: ConsumerOptions): ConsumerHandler {
  assertConsumerOptions(options)
  assertAsDeployed(options, process.env)
  const { inbox, hold, onError } = options
  const name = consumerName(options, process.env)
  const retry = retrySettings(process.env)
  const parts = {
    ...consumerParts(name, options, process.env),
    effectRecords:
      inbox?.effects === 'outside'
        ? new EffectRecords(inbox.client ?? defaultClient(), name, inboxTable(inbox, process.env))
        : undefined,
    hold: hold === undefined ? undefined : holdOf(name, hold, options, process.env),
    retry: retry && { ...retry, queue: sqsQueue(retry), isOwnQueue: (arn: string) => arn === retry.queueArn },
    batchFailer: new BatchFailer((queueArn) => reportsItemFailures(options, process.env, queueArn)),
  }
  const consumer = loadConsumer(name, retry?.queueUrl.split('/').at(-1), parts, onError)
  // If loading fails, each invocation throws the error.
  consumer.catch(() => undefined)
  return async (event, context) => (await consumer).handle(event, context)
}

function holdOf(
  consumer: string,
  hold: HoldSettings,
  { inbox, clock = systemClock, random = Math.random }: ConsumerOptions,
  environment: Environment,
): Hold {
  const settings = holdSettings(hold, environment)
  const queue = sqsQueue(settings)
  const copies =
    inbox?.effects === 'transaction'
      ? new HeldCopies({
          client: documentClient(inbox.client),
          consumer,
          table: inboxTable(inbox, environment),
          clock,
          random,
        })
      : undefined
  return { ...settings, queue, limits: queue.limits, copies }
}

/**
 * Powertools is loaded only now, so that a service that just writes events does not pay for it. These two modules must
 * not import the DynamoDB client, or esbuild would stop trimming that client in everyone's bundle.
 */
async function loadConsumer(
  serviceName: string,
  queueName: string | undefined,
  { effectRecords, ...parts }: Omit<ConsumerParts, 'report'> & { readonly effectRecords?: EffectRecords },
  onError: ConsumerOptions['onError'],
): Promise<Consumer> {
  const { PowertoolsSink } = await import('../telemetry/powertools-sink.js')
  const ofQueue = queueName === undefined ? undefined : new PowertoolsSink({ serviceName: queueName })
  const report = new ConsumerReport(new PowertoolsSink({ serviceName }), onError, ofQueue)
  if (effectRecords === undefined) return new Consumer({ ...parts, report })
  const { OutsideEffects } = await import('./outside-effects.js')
  return new Consumer({ ...parts, report, outsideEffects: new OutsideEffects(effectRecords) })
}

/** The parts that a deployed consumer and `recordConsumer` have in common. */
export function consumerParts(
  name: string,
  options: ConsumerOptions,
  environment: Environment,
): Omit<ConsumerParts, 'report' | 'hold' | 'retry' | 'outsideEffects'> {
  const { events, inbox, contextSigner, clock = systemClock, random = Math.random } = options
  return {
    clock,
    random,
    interpreter: new Interpreter({
      subscriptions: events,
      onUnknown: unknownTypes(options),
      onReplay: options.onReplay ?? 'handle',
      contextSigner,
    }),
    concurrency: options.concurrency ?? DEFAULT_CONCURRENCY,
    getsAllEvents: options.allEventsOf !== undefined,
    verifiesContext: contextSigner !== undefined,
    inbox:
      inbox?.effects === 'transaction' ? transactionalInbox(name, inbox, options, environment) : undefined,
  }
}

function unknownTypes({ onUnknown, allEventsOf }: ConsumerOptions): InterpreterOptions['onUnknown'] {
  // With `allEventsOf`, types without a handler are expected. They only need to be recorded as seen.
  if (onUnknown === undefined) return allEventsOf === undefined ? 'fail' : 'ignore'
  // Validation has already rejected a handler that takes `tx` without a transactional inbox.
  return onUnknown as InterpreterOptions['onUnknown']
}

function transactionalInbox(
  name: string,
  inbox: TransactionalInboxSettings,
  { hold, clock = systemClock, random = Math.random }: ConsumerOptions,
  environment: Environment,
): TransactionalInbox {
  const table = inboxTable(inbox, environment)
  const client = documentClient(inbox.client)
  const { outbox } = inbox
  return new TransactionalInbox({
    store: new InboxStore(client, name, table),
    transact:
      outbox === undefined
        ? effectTransactions({ ...table, client, clock, random })
        : (work) => outbox.transact(work),
    clock,
    random,
    holdFrom: hold === undefined ? undefined : startOf(hold),
  })
}

function startOf({ start, firstVersion = 1 }: HoldSettings): Start {
  return start === 'first' ? { kind: 'first', version: firstVersion } : { kind: 'here' }
}
