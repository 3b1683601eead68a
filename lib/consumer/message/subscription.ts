import type { StandardSchemaV1 } from '@standard-schema/spec'
import { OutboxError } from '../../errors.js'
import type { ConsumedDefinition } from '../../event/event-types.js'
import type { Transaction } from '../../outbox/transaction.js'
import type { Metadata } from './message.js'
import type { EventOrder } from './order.js'

/** The event that a handler receives. It is validated, and upgraded to the version of the consumer's definition. */
export interface ConsumedEvent<Type extends string = string, Data = unknown>
  extends Omit<Metadata, 'eventType' | 'context' | 'contextSignature' | 'versionIndex'> {
  /** The definition's `type`: EventBridge's `detail-type`. */
  readonly eventType: Type
  /** The data, upgraded to the definition's version if it was published with an older `schemaVersion`. */
  readonly data: Data
  /** Extra information, such as the tenant. It is verified if the consumer has a `contextSigner`. */
  readonly context: Readonly<Record<string, string>>
  /**
   * How this event relates to those already handled for the same aggregate. It is only set if the consumer has a
   * transactional inbox and the event has an `aggregateVersion`.
   */
  readonly order?: EventOrder
  /**
   * Whether this delivery is a replay. Always false if the consumer only receives `$.detail`, which does not show that.
   */
  readonly isReplay: boolean
}

/**
 * The result of `on`. A `transactional` subscription takes `tx`, so its consumer needs a transactional inbox.
 *
 * @deprecated Use `ConsumerHandlers`, with a definition.
 */
export interface Subscription<Kind extends 'plain' | 'transactional' = 'plain' | 'transactional'> {
  /** Whether the handler takes a transaction. */
  readonly kind: Kind
  /** The type of event that is handled. */
  readonly definition: ConsumedDefinition
  /** Handles one event; the message is done when its promise resolves. */
  readonly handler: (event: ConsumedEvent, tx?: Transaction) => unknown
}

/**
 * Sets the handler for an event type. The type of `data` comes from the definition's schema. The message is done when
 * the handler's promise resolves, and is retried if it rejects. The handler's result is ignored.
 *
 * A handler that takes `tx` needs `inbox: { effects: 'transaction' }`, and makes its writes through `tx`. It may run
 * more than once, but only one run commits.
 *
 *     on(orderPaid, async (event, tx) => tx.put({ Item: { pk: event.data.paymentId } }))
 *
 * @deprecated Pass `createConsumer` a definition and its handlers, such as `{ OrderPaid: handle }`.
 */
export function on<
  Type extends string,
  Schema extends StandardSchemaV1,
  Handler extends (
    event: ConsumedEvent<Type, StandardSchemaV1.InferOutput<Schema>>,
    tx: Transaction,
  ) => unknown,
>(definition: ConsumedDefinition<Type, Schema>, handler: Handler): Subscription<KindOf<Handler>> {
  if (typeof definition?.type !== 'string')
    throw wrongArgument('definition', 'what `defineEvent` returns', definition)
  if (typeof handler !== 'function') throw wrongArgument('handler', 'a function', handler)
  return {
    kind: (handler.length > 1 ? 'transactional' : 'plain') as KindOf<Handler>,
    definition,
    // The consumer calls it with data that the definition's schema has validated, and with a transaction if it has one.
    handler: handler as unknown as Subscription['handler'],
  }
}

function wrongArgument(path: string, rule: string, value: unknown): OutboxError {
  return new OutboxError(
    'INVALID_CONFIGURATION',
    `Expected \`${path}\` to be ${rule}, got a value of type ${typeof value}: write \`on(definition, (event) => …)\``,
    { path },
  )
}

/** A handler that takes a second argument wants the transaction. */
type KindOf<Handler extends (...args: never) => unknown> =
  Parameters<Handler> extends readonly [unknown, unknown] ? 'transactional' : 'plain'
