import { inspect } from 'node:util'
import { HANDLER_ERROR_KIND, isOutboxError, OutboxError } from '../../errors.js'
import { isObject } from '../../util/guards.js'

/**
 * Throw this from a handler if trying again cannot help. The event becomes a dead letter at once, which has the code
 * but not the `cause`. Without `addConsumer`, this is an ordinary failure.
 *
 * You can subclass it. Don't wrap it in another error, because the consumer then treats it like any other.
 *
 * @example
 * ```ts
 * throw new PermanentError('AddressRejected', { cause: error })
 * ```
 */
export class PermanentError extends Error {
  /** The dead letter's reason if `code` is not a valid code. */
  override readonly name: string = 'PermanentError'
  /** The reason that logs and the dead letter show. */
  readonly code: string

  /** @param code A letter, then up to 63 of `A-Z a-z 0-9 _ . -`. Any other text is not shown, because it could be data. */
  constructor(code: string, options?: { readonly cause?: unknown }) {
    super(code, options)
    this.code = code
    Object.defineProperty(this, HANDLER_ERROR_KIND, { value: 'permanent' })
  }
}

/**
 * Throw this from a handler that knows how long to wait, such as from a `Retry-After` header. The next try waits
 * at least that long, but not beyond `giveUpAfter` or for more than 11 hours. Jitter adds up to the same time again,
 * and at most 15 minutes. If the usual backoff is longer, the event waits for that instead. Without
 * `addConsumer`, this is an ordinary failure.
 *
 * You can subclass it. Don't wrap it in another error, because the consumer then treats it like any other.
 *
 * @example
 * ```ts
 * throw new RetryLaterError('RateLimited', { seconds: 120 })
 * ```
 */
export class RetryLaterError extends Error {
  /** The dead letter's reason if `code` is not a valid code. */
  override readonly name: string = 'RetryLaterError'
  /** The reason that logs and the dead letter show. */
  readonly code: string
  /** The shortest wait before the next try. */
  readonly seconds: number
  /**
   * Whether the provider refuses all calls, and not only this one. No consumer of the `RateLimit` then gets a new turn for
   * `seconds`, or for 15 minutes if that is less. If the event has had only one turn, it has not failed. It can then wait for
   * days, unless it has failed before. After a second turn, the event fails as with any `RetryLaterError`. If pauses are
   * renewed for over a day, an event can take up to 11 hours to come back. Without a rate limit, this has no effect.
   * @default false
   */
  declare readonly pausesRateLimit?: boolean

  /**
   * @param code A letter, then up to 63 of `A-Z a-z 0-9 _ . -`. Any other text is not shown, because it could be data.
   * @throws OutboxError INVALID_CONFIGURATION naming `seconds`
   */
  constructor(
    code: string,
    options: { readonly seconds: number; readonly pausesRateLimit?: boolean; readonly cause?: unknown },
  ) {
    super(code, options)
    if (!Number.isFinite(options?.seconds))
      throw new OutboxError(
        'INVALID_CONFIGURATION',
        "Expected `seconds` to be a finite number: write `new RetryLaterError('RateLimited', { seconds: 60 })`",
        { path: 'seconds' },
      )
    this.code = code
    this.seconds = options.seconds
    if (options.pausesRateLimit) this.pausesRateLimit = true
    Object.defineProperty(this, HANDLER_ERROR_KIND, { value: 'later' })
  }
}

function kindOf(error: unknown): unknown {
  return isObject(error) ? Reflect.get(error, HANDLER_ERROR_KIND) : undefined
}

export function isPermanent(error: unknown): error is PermanentError {
  return kindOf(error) === 'permanent'
}

export function isRetryLater(error: unknown): error is RetryLaterError {
  return kindOf(error) === 'later'
}

/** The inbox's answer that an outside effect was first tried too long ago. Its message has no event data. */
export class RetryTooLate extends PermanentError {
  constructor() {
    super('RetryTooLate')
    this.message =
      'The handler was not run, because the first try is older than `giveUpAfter`, and the provider may have forgotten its ' +
      'idempotency key. Ask the provider whether the effect has happened. Then drop the dead letter, or redrive it with ' +
      '`--include-old`. See docs/retries.md#outside-effects'
  }
}

/** A handler has returned, and its `save` can never commit. The `cause` says why. The message has no event data. */
export class SaveRefused extends PermanentError {
  constructor(cause: unknown) {
    super('SaveRefused', { cause })
    this.message =
      `The handler has made its call, but its \`save\` was refused with ${reasonOf(cause)}, so nothing was saved. A redrive ` +
      'repeats the call, unless the handler looks for its earlier result. See docs/retries.md#a-refused-save'
  }
}

/** The inbox's answer that another delivery of the event is running its effect. */
export class AlreadyInProgress extends Error {
  override readonly name: string = 'IdempotencyAlreadyInProgressError'

  constructor() {
    super('Another delivery of the event is running its handler')
  }
}

const CODE = /^[A-Za-z][\w.-]{0,63}$/
/**
 * Anyone can put anything into `code`, so it must look like a constant: `ECONNRESET`, `card_declined` or `NotSent`. Only
 * Node's own codes may have digits.
 */
const CONSTANT = /^(?:ERR_[A-Z\d_]+|[A-Z][A-Z_]+|[a-z][a-z_]+|(?:[A-Z][a-z]+)+)$/
/** A minifier leaves shorter names. */
const CLASS_NAME = /^[A-Z]\w{3,}$/
/** Names that say next to nothing, the least vague one first. `fetch` throws a TypeError whatever went wrong. */
const VAGUE_REASONS: readonly string[] = ['TypeError', 'AggregateError', 'Error']
/** Enough for a wrapped network error, and few enough that a circle of causes ends. */
const MAX_ERRORS = 5

/**
 * The most specific code of the error, or else of its causes, or else the name of a class. Whatever looks like free text
 * is skipped, because it could contain event data.
 *
 * @param body the message that the error is about. Data can look like a code, so a text that occurs in it is skipped
 * too. Without it, only the error's own name and our codes count.
 */
export function reasonOf(error: unknown, body?: unknown): string {
  const errors = withCauses(error)
  const label = isError(error) ? labelOf(error) : undefined
  if (body === undefined || isOurs(error) || isSpecific(label)) return label ?? 'UnknownError'
  const classes = errors
    .filter(({ name }) => VAGUE_REASONS.includes(name))
    .map((one) => matching(CLASS_NAME, one.constructor?.name))
  const guesses = [...errors.flatMap((one) => [labelOf(one), foreignCode(one)]), ...classes]
  return (
    guesses.find((text) => isSpecific(text) && !quotes(body, text)) ??
    VAGUE_REASONS.find((vague) => errors.some(({ name }) => name === vague)) ??
    'UnknownError'
  )
}

function isOurs(error: unknown): error is PermanentError | RetryLaterError | OutboxError {
  return isPermanent(error) || isRetryLater(error) || isOutboxError(error)
}

function isSpecific(text: string | undefined): text is string {
  return text !== undefined && CODE.test(text) && !VAGUE_REASONS.includes(text)
}

/** What its thrower has chosen to be shown. */
function labelOf(error: Error): string | undefined {
  return (isOurs(error) ? matching(CODE, error.code) : undefined) ?? matching(CODE, error.name)
}

function foreignCode(error: Error): string | undefined {
  return matching(CONSTANT, Reflect.get(error, 'code'))
}

/** It ignores case and separators, so that it also finds `ADA_LOVELACE` in "Ada Lovelace". */
function quotes(body: unknown, code: string): boolean {
  const letters = (text: string): string => text.toLowerCase().replaceAll(/[^a-z\d]/g, '')
  // A middleware may have parsed the body.
  const text = typeof body === 'string' ? body : inspect(body, WHOLE)
  return letters(text).includes(letters(code))
}

const WHOLE = { depth: null, maxArrayLength: null, maxStringLength: null } as const

/** Only real errors count, because any other cause may be a response or a payload. */
function withCauses(error: unknown): Error[] {
  const errors: Error[] = []
  for (let one = error; isError(one) && errors.length < MAX_ERRORS;) {
    errors.push(one)
    one = one.cause ?? (one instanceof AggregateError ? one.errors?.[0] : undefined)
  }
  return errors
}

function isError(value: unknown): value is Error {
  return value instanceof Error || kindOf(value) !== undefined
}

function matching(pattern: RegExp, text: unknown): string | undefined {
  return typeof text === 'string' && pattern.test(text) ? text : undefined
}
