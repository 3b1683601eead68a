import { isOutboxError, OutboxError } from '../errors.js'
import { isPlainObject } from '../util/json.js'
import { assertEventInput } from './check-input.js'
import type { OutboxEvent } from './event-types.js'
import { eventWith } from './validated-event.js'

/** What the current request adds to its events. The outbox's `requestContext` function returns it. */
export interface RequestContext {
  /** Extra information for consumers, such as the tenant. The rules of `create` apply to it. @default - none */
  readonly context?: Readonly<Record<string, string>> | undefined
  /** An ID shared by a whole chain of events, such as the request's ID. @default - the transaction assigns one */
  readonly correlationId?: string | undefined
}

/** The request and the trace in which a transaction or a batch started. */
export interface CurrentRequest extends RequestContext {
  readonly traceparent?: string
}

/**
 * Calls the outbox's `requestContext`. The result is copied, because the function may return an object that the next
 * request changes.
 *
 * @throws whatever the function throws, and OutboxError INVALID_CONFIGURATION if it returns anything else
 */
export function readRequestContext(read: (() => RequestContext | undefined) | undefined): RequestContext {
  const request: unknown = read?.()
  if (request === undefined) return {}
  if (!isPlainObject(request))
    throw wrongResult(request instanceof Promise ? 'a promise: it must not be `async`' : 'another value')
  const { context, correlationId, ...others } = request
  const [other] = Object.keys(others)
  if (other !== undefined) throw wrongResult(`the member \`${other}\`: put it inside \`context\``)
  // `withRequestContext` validates the values.
  return { context: isPlainObject(context) ? { ...context } : context, correlationId } as RequestContext
}

function wrongResult(found: string): OutboxError {
  return new OutboxError(
    'INVALID_CONFIGURATION',
    `Expected \`requestContext\` to return \`{ context, correlationId }\` or \`undefined\`, got ${found}`,
    { path: 'requestContext' },
  )
}

/**
 * Fills in the values that the event does not have yet. The context is merged key by key.
 *
 * @throws OutboxError INVALID_EVENT if `create` would have refused one of the request's values
 */
export function withRequestContext(
  event: OutboxEvent,
  { context, correlationId }: RequestContext,
): OutboxEvent {
  if (context === undefined && correlationId === undefined) return event
  const { eventType, aggregateId, data } = event
  try {
    assertEventInput(eventType, { aggregateId, data, context, correlationId })
  } catch (error) {
    if (!isOutboxError(error)) throw error
    throw new OutboxError(error.code, `${error.message}. It comes from \`requestContext\``, error.details)
  }
  const merged = { ...context, ...event.context }
  return eventWith(event, {
    correlationId: event.correlationId ?? correlationId,
    context: Object.keys(merged).length === 0 ? event.context : merged,
  })
}
