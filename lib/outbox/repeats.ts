import type { RequestContext } from '../event/request-context.js'
import { warnOnce } from '../util/warn-once.js'
import type { Idempotency } from './transact-options.js'

/** A call of `transact` with an idempotency key that has got its result. */
interface Call {
  /** The hash of the key. */
  readonly id: string
  readonly work: unknown
  readonly isRepeat: boolean
}

const TENANT_FIELD = /^tenant[-_]?(?:id)?$/i
const REMEMBERED_KEYS = 100

/** Warns of new requests that count as repeats, because their key is not theirs alone. It knows one outbox's calls. */
export class Repeats {
  readonly #lastCalls = new WeakMap<Idempotency, Call>()
  /** The tenants of the latest keys, oldest first. */
  readonly #tenants = new Map<string, string>()

  note(idempotency: Idempotency, call: Call, { context }: RequestContext): void {
    this.#noteWork(idempotency, call)
    // Other fields, such as a request's ID, can differ between true repeats.
    const tenant = Object.entries(context ?? {}).find(([name]) => TENANT_FIELD.test(name))?.[1]
    if (tenant !== undefined) this.#noteTenant(call.id, tenant)
  }

  /** A client's repeat builds a new `idempotency` object. The same object means that the same request goes on. */
  #noteWork(idempotency: Idempotency, call: Call): void {
    const last = this.#lastCalls.get(idempotency)
    this.#lastCalls.set(idempotency, call)
    // If two calls overlap, the repeat can end first.
    if (last?.id === call.id && last.work !== call.work && (last.isRepeat || call.isRepeat))
      warnOnce(
        'OUTBOX_KEY_FOR_TWO_TRANSACTIONS',
        'One `idempotency` object was passed to `transact` with two different callbacks. Only one of them committed. ' +
          "The other call counted as a repeat: it wrote nothing, and returned the first one's result. Give each " +
          "transaction its own key, for example by adding the step's number. For a true repeat, pass a new object",
      )
  }

  #noteTenant(id: string, tenant: string): void {
    if ((this.#tenants.get(id) ?? tenant) !== tenant)
      warnOnce(
        'OUTBOX_KEY_OF_TWO_TENANTS',
        'Two tenants used the same idempotency key, according to `requestContext`. So one of them can get the ' +
          "other's result, while its own request writes nothing. Add the tenant to the key",
      )
    this.#tenants.set(id, tenant)
    const [oldest = id] = this.#tenants.keys()
    if (this.#tenants.size > REMEMBERED_KEYS) this.#tenants.delete(oldest)
  }
}
