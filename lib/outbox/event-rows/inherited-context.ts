// An event that a handler publishes inherits the context fields that it lacks. Two things must not happen: one customer's
// user appears in another customer's event, or a tenant gets lost on the way. Only `tenant` and `tenantId` are known to
// name a customer. Without them, a changed `orgId` looks like a changed `lane`, so the handler has to say what it means.

import { asPermanent, OutboxError } from '../../errors.js'
import { CONTEXT_MAX_CHARACTERS, SECRET_NAME } from '../../event/check-input.js'
import { type Cause, tenantsIn } from '../../event/context.js'
import type { OutboxEvent } from '../../event/event-types.js'
import { shownKey } from '../../util/field-name.js'

type Context = Cause['context']

export interface Inheritance {
  /** The event's place in its transaction. */
  readonly index: number
  /** What the outbox's `requestContext` has returned. */
  readonly ofRequest: Context | undefined
  /** The outbox's option. */
  readonly contextKeys: readonly string[] | undefined
  /** Whether the outbox has a `contextSigner`. */
  readonly signs: boolean
}

/**
 * The part of a consumed event's context that an event of its handler inherits.
 *
 * @throws OutboxError INVALID_EVENT if it is neither safe to inherit that part, nor to drop it. No retry can change that.
 */
export function inheritedContext(event: OutboxEvent, cause: Cause, inheritance: Inheritance): Context {
  const { index, ofRequest, contextKeys, signs } = inheritance
  const { eventId, eventType, context: given = {} } = event
  const own = { ...ofRequest, ...given }
  const tenants = tenantsIn(cause.context)
  if (tenants.length > 0 && tenantsIn(own).some((tenant) => !tenants.includes(tenant))) return {}

  const refuse = (problem: string, path = 'context'): OutboxError =>
    asPermanent(
      new OutboxError(
        'INVALID_EVENT',
        `The event \`${eventType}\` ${problem}. To inherit nothing, pass \`cause: null\`. See docs/tracing.md#in-a-handler`,
        { path: `events[${index}].${path}`, eventId, eventType },
      ),
    )
  const missing = Object.entries(cause.context).filter(
    ([key]) => !Object.hasOwn(own, key) && (contextKeys?.includes(key) ?? true),
  )
  if (tenantsIn(Object.fromEntries(missing)).some(isTooLong))
    throw refuse(
      `cannot inherit a tenant of over ${CONTEXT_MAX_CHARACTERS} characters. Pass a shorter one to \`create\``,
    )
  // `create` refuses a credential or a long value, but another sender's event can have one.
  const inherited = missing.filter(([key, value]) => !SECRET_NAME.test(key) && !isTooLong(value))
  if (inherited.length === 0) return {}

  if (signs && !cause.isVerified)
    throw refuse(
      'would sign a context that nobody has verified. Pass the `contextSigner` to `createConsumer` too',
    )
  // A consumer that verifies contexts would refuse an unsigned copy, even after a redrive.
  if (!signs && cause.contextSignature !== undefined)
    throw refuse(
      "would inherit a signed context without a signature. Pass the `contextSigner` to the handler's `Outbox` and to `createConsumer`",
    )
  const changed = Object.keys(given).find(
    (key) => Object.hasOwn(cause.context, key) && cause.context[key] !== given[key],
  )
  if (changed !== undefined && tenants.length === 0)
    throw refuse(
      `changes \`context.${changed}\`, so the fields that it would inherit may belong to another customer. ` +
        `Pass ${inherited.map(([key]) => `\`${shownKey(key)}\``).join(' and ')} to \`create\` too: ` +
        'from `event.context` for the same customer, or with new values for another one',
      `context.${changed}`,
    )
  return Object.fromEntries(inherited)
}

function isTooLong(value: string): boolean {
  return value.length > CONTEXT_MAX_CHARACTERS
}
