// Guesses from an HTTP call whether it changes something. If in doubt, it says no, because a false alarm fails a test.

import { tableNameOf } from '../../../../core/arn.js'
import type { HttpCall } from './http-calls.js'

/** A call that changes something. */
export interface Effect {
  /** Such as `a POST to api.mail.test`. A path, a header or a body can hold a secret, so the name has none of them. */
  readonly name: string
  readonly host: string
  /** Whether a repeat would have the effect again: it is a POST without an idempotency key. */
  readonly isUnkeyed: boolean
  readonly isTableWrite: boolean
}

const READING_METHODS: readonly string[] = ['GET', 'HEAD', 'OPTIONS']
/** The ends of paths that take a POST for a read, a token or telemetry. */
const PATH_WITHOUT_EFFECT =
  /[/_](graphql(\.json)?|token|search|query|embeddings|flags|envelope|logs|traces|metrics)\/?$/i
const KEY_HEADER = /idempoten|^(paypal|repeatability)-request-id$/

// These leave out S3 and `BatchWriteItem`, which are safe to repeat, and `TransactWriteItems`, which has its own warning.
const TABLE_WRITES: readonly string[] = ['PutItem', 'UpdateItem', 'DeleteItem']
const SENDING_OPERATIONS: readonly string[] = ['PutEvents', 'SendMessage', 'SendMessageBatch']
const SENDING_SERVICES: readonly string[] = ['sns', 'ses']

/** Besides 5xx. Any other status is an answer that a handler may expect, such as 404 or 409. */
const REFUSALS: readonly number[] = [401, 403, 429]
/** These redirects ask the client to send the same call to another address. */
const REDIRECTS: readonly number[] = [307, 308]

export function findEffect(call: HttpCall): Effect | undefined {
  const { method, host, path } = call
  if (READING_METHODS.includes(method) || PATH_WITHOUT_EFFECT.test(path)) return undefined
  const name = nameEffect(call)
  if (name === undefined) return undefined
  const isUnkeyed = method === 'POST' && !hasIdempotencyKey(call)
  return { name, host, isUnkeyed, isTableWrite: TABLE_WRITES.includes(awsOperationOf(call)) }
}

/** @param status undefined if there was no response */
export function isFailure(status: number | undefined): boolean {
  return status === undefined || status >= 500 || REFUSALS.includes(status) || REDIRECTS.includes(status)
}

function nameEffect(call: HttpCall): string | undefined {
  const [, awsService] = /\/([\w-]+)\/aws4_request/.exec(call.headers.get('authorization') ?? '') ?? []
  if (awsService === undefined) return `a ${call.method} to ${call.host}`
  const operation = awsOperationOf(call)
  if (TABLE_WRITES.includes(operation)) return nameTableCall(operation, parseTableInput(call).TableName)
  if (SENDING_OPERATIONS.includes(operation)) return `\`${operation}\` to AWS`
  return SENDING_SERVICES.includes(awsService) ? `a call to ${awsService.toUpperCase()}` : undefined
}

function hasIdempotencyKey({ headers }: HttpCall): boolean {
  // Stripe's SDK makes up a key for each call that has none. That key covers only the SDK's own retries.
  return [...headers].some(
    ([name, value]) => KEY_HEADER.test(name) && !value.startsWith('stripe-node-retry-'),
  )
}

/** Empty unless the call goes to one of AWS's JSON APIs. */
export function awsOperationOf({ headers }: HttpCall): string {
  return headers.get('x-amz-target')?.split('.').at(-1) ?? ''
}

/** The input of a DynamoDB call on one item. */
export interface TableInput {
  readonly TableName?: string
  readonly Key?: Readonly<Record<string, { readonly S?: string; readonly N?: string }>>
}

export function parseTableInput({ body }: HttpCall): TableInput {
  try {
    return { ...JSON.parse(body instanceof Uint8Array ? Buffer.from(body).toString() : String(body)) }
  } catch {
    // The client has sent its body in another way.
    return {}
  }
}

export function isSameTable(one = '', other = ''): boolean {
  return tableNameOf(one) === tableNameOf(other)
}

/** Whether a transaction's item or key, in the DocumentClient's format, has a call's key. */
export function hasKey(item: Readonly<Record<string, unknown>>, key: TableInput['Key'] = {}): boolean {
  return Object.entries(key).every(([name, { S, N }]) => String(item[name]) === (S ?? N))
}

export function nameTableCall(operation: string, table: string | undefined): string {
  return `\`${operation}\` to ${table === undefined ? 'DynamoDB' : `table ${table}`}`
}
