import { AwsError } from '../../core/errors.js'
import { asRecord, type JsonRecord, parseJson } from '../../core/json.js'
import type { GatewayRequest } from '../gateway-message.js'
import type { IdentifiedCall } from '../read-request.js'
import { isCborRequest, parseCborBody } from './cbor-rpc.js'
import { isQueryRequest, queryInput } from './query.js'

/**
 * Reads a call that the local cloud has no model for, so that an interceptor can answer it. A REST protocol does not
 * name its operations, so such a call is named by its method and path.
 * @throws AwsError SerializationException, MalformedQueryString
 */
export function readUnknownCall(request: GatewayRequest): Pick<IdentifiedCall, 'operation' | 'input'> {
  const { method, url, headers, body } = request
  if (isCborRequest(request))
    return { operation: url.pathname.replace(/.*\//, ''), input: parseCborBody(body) }
  const json = (): JsonRecord => asRecord(parseJson(body.toString()))
  const target = headers['x-amz-target']
  if (typeof target === 'string') return { operation: target.replace(/.*\./, ''), input: json() }
  if (isQueryRequest(request)) {
    const { Action, Version: _, ...input } = queryInput(new URLSearchParams(body.toString()))
    if (typeof Action === 'string') return { operation: Action, input }
  }
  return {
    operation: `${method} ${url.pathname}`,
    input: { ...json(), ...Object.fromEntries(url.searchParams) },
  }
}

/** Adds the two ways to answer a service that the local cloud lacks. */
export function withMockAdvice(error: AwsError, { headers }: GatewayRequest, service: string): AwsError {
  // The SDK names the variable after its service ID, which can differ from the name in the signature.
  const [, serviceId = service] = /\bapi\/([\w-]+)#/.exec(headers['user-agent'] ?? '') ?? []
  const variable = `AWS_ENDPOINT_URL_${serviceId.toUpperCase().replaceAll('-', '_')}`
  return new AwsError(
    error.code,
    `${error.message} Answer the call with \`cloud.intercept\`, or set \`${variable}\` in the function's environment to the URL of your own mock.`,
    error.statusCode,
  )
}
