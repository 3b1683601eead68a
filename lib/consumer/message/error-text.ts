import { isOutboxError } from '../../errors.js'
import { isObject } from '../../util/guards.js'

/** Enough for a wrapped network error, and few enough that a circle of causes ends. */
const MAX_ERRORS = 5
/** An error's message can quote a whole response, and the log gets it at each try. */
const MAX_MESSAGE_CHARACTERS = 1_000

/**
 * Describes an error and its causes by their names and messages. Other members are left out, because HTTP clients put
 * the request there, with its body and its credentials.
 */
export function errorText(error: unknown): string {
  const errors = [error]
  for (const one of errors) if (errors.length < MAX_ERRORS) errors.push(...causesOf(one))
  return errors.slice(0, MAX_ERRORS).map(describe).join('. Caused by ')
}

/** Node reports a refused connection as an AggregateError, which has no message of its own. */
function causesOf(error: unknown): unknown[] {
  if (!isObject(error)) return []
  const { cause, errors }: { readonly cause?: unknown; readonly errors?: unknown } = error
  if (cause !== undefined) return [cause]
  return error instanceof AggregateError && Array.isArray(errors) ? errors.slice(0, MAX_ERRORS) : []
}

function describe(error: unknown): string {
  if (!isObject(error)) return shortened(String(error))
  // Such a message is this package's own, and its path can hold the keys of a payload.
  if (isOutboxError(error) && error.details.path?.startsWith('data')) return `OutboxError: ${error.code}`
  const { name, message }: { readonly name?: unknown; readonly message?: unknown } = error
  const texts = [name, message].filter((text) => typeof text === 'string' && text !== '')
  return texts.length === 0 ? 'an object that is not an Error' : shortened(texts.join(': '))
}

function shortened(text: string): string {
  return text.length > MAX_MESSAGE_CHARACTERS ? `${text.slice(0, MAX_MESSAGE_CHARACTERS)}…` : text
}
