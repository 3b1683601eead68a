/**
 * Smithy's RPC v2 CBOR protocol. Only the edge of the gateway speaks it. Interceptors, faults and the service see the same
 * values as in a JSON protocol, where a time is a number of seconds.
 * https://smithy.io/2.0/additional-specs/protocols/smithy-rpc-v2.html
 */
import { cbor, dateToTag, tagSymbol } from '@smithy/core/cbor'
import { AwsError } from '../../core/errors.js'
import { isRecord, type JsonRecord } from '../../core/json.js'
import { type GatewayRequest, type GatewayResponse, responseBody } from '../gateway-message.js'
import type { IdentifiedCall } from '../read-request.js'

const PROTOCOL = 'rpc-v2-cbor'

/** The API's timestamps, such as `CreationTime` and `StartingPoint`. */
const TIME_MEMBER = /(?:Time|Point)$/

export function isCborRequest({ headers }: GatewayRequest): boolean {
  return headers['smithy-protocol'] === PROTOCOL
}

/** @throws AwsError UnknownOperationException, SerializationException */
export function identifyCborCall({ method, url, body }: GatewayRequest): IdentifiedCall {
  const [, operation] = /^\/service\/AWSEventsV2\/operation\/(\w+)$/.exec(url.pathname) ?? []
  if (method !== 'POST' || operation === undefined) {
    throw new AwsError(
      'UnknownOperationException',
      `The local cloud does not emulate ${method} ${url.pathname}. It supports CBOR only for AWSEventsV2.`,
      404,
    )
  }
  return { service: 'eventsv2', operation, protocol: 'json-1.0', input: parseCborBody(body) }
}

/** Converts a JSON response, successful or not. */
export function cborResponse(response: GatewayResponse): GatewayResponse {
  return {
    statusCode: response.statusCode,
    headers: { 'content-type': 'application/cbor', 'smithy-protocol': PROTOCOL },
    body: Buffer.from(cbor.serialize(withTimeTags(responseBody(response), ''))),
  }
}

/** @throws AwsError SerializationException */
export function parseCborBody(body: Buffer): JsonRecord {
  let value: unknown
  try {
    value = body.length === 0 ? {} : withoutTags(cbor.deserialize(body))
  } catch {
    throw new AwsError('SerializationException', 'The request body is not valid CBOR.')
  }
  if (isRecord(value)) return value
  throw new AwsError('SerializationException', 'The request body is not a CBOR map.')
}

function withoutTags(value: unknown): unknown {
  if (typeof value === 'bigint') return Number(value)
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64')
  if (isRecord(value) && tagSymbol in value) return withoutTags(value['value'])
  return mapChildren(value, withoutTags)
}

function withTimeTags(value: unknown, member: string): unknown {
  if (typeof value === 'number' && TIME_MEMBER.test(member))
    return dateToTag(new Date(Math.round(value * 1000)))
  return mapChildren(value, withTimeTags)
}

function mapChildren(value: unknown, map: (child: unknown, member: string) => unknown): unknown {
  if (Array.isArray(value)) return value.map((element) => map(element, ''))
  if (!isRecord(value)) return value
  return Object.fromEntries(Object.entries(value).map(([member, child]) => [member, map(child, member)]))
}
