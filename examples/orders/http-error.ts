import { isOutboxError } from 'serverless-outbox'
import { OrderRefusal } from './order.js'
import { OrderChanged, OrderNotFound } from './orders.js'

/** A client error and its HTTP status. */
export class HttpError extends Error {
  override readonly name: string = 'HttpError'
  readonly statusCode: number
  readonly code: string

  constructor(statusCode: number, code: string, message: string) {
    super(message)
    this.statusCode = statusCode
    this.code = code
  }
}

/** Converts any error to an HTTP response: `{ error: { code, message } }`. */
export function problem(error: unknown): { readonly statusCode: number; readonly body: object } {
  const { statusCode, code, message } = httpError(error)
  return { statusCode, body: { error: { code, message } } }
}

function httpError(error: unknown): HttpError {
  if (error instanceof HttpError) return error
  if (error instanceof OrderNotFound) return new HttpError(404, 'ORDER_NOT_FOUND', error.message)
  if (error instanceof OrderRefusal) return new HttpError(409, 'ORDER_REFUSED', error.message)
  if (error instanceof OrderChanged) return new HttpError(409, 'ORDER_CHANGED', error.message)
  if (isOutboxError(error, 'IDEMPOTENCY_KEY_REUSED')) return new HttpError(422, error.code, error.message)
  // A client can send the text `undefined` as its key.
  if (isOutboxError(error) && error.details.path === 'idempotency.key')
    return new HttpError(400, 'INVALID_REQUEST', 'The Idempotency-Key must be a random text')
  // An invalid event comes from the caller's input, for example a total that is too large.
  if (isOutboxError(error, 'INVALID_EVENT')) return new HttpError(400, 'INVALID_REQUEST', error.message)
  return new HttpError(500, 'INTERNAL_ERROR', 'Something went wrong; nothing is known to be saved')
}
