import { warnOnce } from '../../util/warn-once.js'
import type { Idempotency } from './idempotency-options.js'

/** A call of `transact` with an idempotency key that has got its result. */
interface Call {
  /** The hash of the key. */
  readonly id: string
  readonly work: unknown
  readonly isRepeat: boolean
}

/** Warns of new requests that count as repeats, because their key is not theirs alone. It knows one outbox's calls. */
export class Repeats {
  readonly #lastCalls = new WeakMap<Idempotency, Call>()

  /** A client's repeat builds a new `idempotency` object. The same object means that the same request goes on. */
  note(idempotency: Idempotency, call: Call): void {
    const last = this.#lastCalls.get(idempotency)
    this.#lastCalls.set(idempotency, call)
    // If two calls overlap, the repeat can end first.
    if (last?.id === call.id && last.work !== call.work && (last.isRepeat || call.isRepeat))
      warnOnce(
        'HINT_KEY_FOR_TWO_TRANSACTIONS',
        'One `idempotency` object was passed to `transact` with two different callbacks. Only one of them committed. ' +
          "The other call counted as a repeat: it wrote nothing, and returned the first one's result. Give each " +
          "transaction its own key, for example by adding the step's number. For a true repeat, pass a new object",
      )
  }
}
