import type { IncomingHttpHeaders } from 'node:http'
import { asRecord, type JsonRecord, parseJson } from '../core/json.js'
import type { ApiCall } from '../core/service.js'

/** A signed HTTP request as the gateway read it, including the whole body. */
export interface GatewayRequest {
  readonly method: string
  /** The URL as received, including the query string. */
  readonly url: URL
  readonly headers: IncomingHttpHeaders
  readonly body: Buffer
  /** Aborted if the client disconnects before the response is sent. */
  readonly signal: AbortSignal
}

/** A raw HTTP response. */
export interface GatewayResponse {
  /** HTTP status. */
  readonly statusCode: number
  /** HTTP headers, names in lower case. */
  readonly headers: Readonly<Record<string, string>>
  /** JSON or XML, depending on the service's protocol. */
  readonly body: Buffer
}

/** Builds a JSON response. An interceptor uses it to respond instead of the service. */
export function jsonResponse(
  value: unknown,
  statusCode = 200,
  headers: Readonly<Record<string, string>> = { 'content-type': 'application/x-amz-json-1.0' },
): GatewayResponse {
  return { statusCode, headers, body: Buffer.from(JSON.stringify(value)) }
}

/** Passes the call on to the service. If the service uses a JSON protocol, you can pass a different input. */
export type Next = (input?: JsonRecord) => Promise<GatewayResponse>

/**
 * Sees each call before the service does, and each response before the caller does. That includes calls to services
 * that are not emulated. It can wait, respond itself, or throw. An `AwsError` becomes an AWS error response. A
 * `ConnectionReset` drops the connection without a response.
 */
export type Interceptor = (
  call: ApiCall,
  next: Next,
  /** Aborted when the caller hangs up. */
  signal: AbortSignal,
) => Promise<GatewayResponse>

/**
 * Checks what an interceptor returned. Plain JavaScript can leave out the headers, or have text as the body.
 *
 * @throws TypeError if it is not a response
 */
export function checkedResponse(response: GatewayResponse): GatewayResponse {
  const { statusCode, headers, body } = asRecord(response)
  if (!Number.isInteger(statusCode) || !(typeof body === 'string' || ArrayBuffer.isView(body)))
    throw new TypeError(
      'An interceptor must return a response. Return `next()` to pass the call on, or `jsonResponse(value)` to answer it.',
    )
  return headers ? response : { ...response, headers: {} }
}

/**
 * Throw this from an interceptor or from `outsideApis` to drop the caller's connection. If an interceptor throws it after
 * `next()`, the call has taken effect.
 */
export class ConnectionReset extends Error {
  /** Identifies this kind of error. */
  override readonly name: string = 'ConnectionReset'

  constructor() {
    super('The connection was dropped.')
  }
}

/** Parses the body of a JSON response. Returns an empty object if the body is not a JSON object. */
export function responseBody({ body }: GatewayResponse): JsonRecord {
  return asRecord(parseJson(body.toString('utf8')))
}
