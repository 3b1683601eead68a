import type { IncomingMessage, ServerResponse } from 'node:http'
import { AwsError } from '../core/errors.js'
import type { GatewayRequest } from './gateway-message.js'
import { readBody } from './http-server.js'

/** DynamoDB's limit for a request as it is sent. */
export const MAX_DYNAMODB_BYTES: number = 16 * 1024 * 1024

/** The gateway holds each request in memory, so it has a limit of its own for all services. */
export const MAX_BODY_BYTES: number = 64 * 1024 * 1024

/** @throws AwsError if the request is too large */
export async function readRequest(
  incoming: IncomingMessage,
  outgoing: ServerResponse,
): Promise<GatewayRequest> {
  const aborted = new AbortController()
  outgoing.once('close', () => {
    if (!outgoing.writableFinished) aborted.abort()
  })
  const { method = 'GET', headers } = incoming
  const url = new URL(incoming.url ?? '/', 'http://gateway')
  const body = await readBody(incoming, MAX_BODY_BYTES)
  if (body === 'too-large') throw requestTooLarge(credentialScope({ headers, url })?.service)
  return { method, url, headers, body, signal: aborted.signal }
}

export function requestTooLarge(service: string | undefined): AwsError {
  return service === 'dynamodb'
    ? new AwsError('ValidationException', 'The request is larger than 16 MB. Send fewer or smaller items.')
    : new AwsError(
        'RequestEntityTooLargeException',
        `The request is larger than ${MAX_BODY_BYTES} bytes.`,
        413,
      )
}

/** Who a request claims to be signed by, and for which service. The gateway does not verify signatures. */
export interface CredentialScope {
  readonly accessKeyId: string
  readonly region: string
  /** The service's signing name: `s3`, `lambda`. */
  readonly service: string
}

const CREDENTIAL = /([^/\s=,]+)\/\d{8}\/([^/]+)\/([^/]+)\/aws4_request/

/**
 * Reads the scope from the `Authorization` header, or from the query of a presigned URL. Returns undefined for an
 * unsigned request.
 * https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_sigv-create-signed-request.html
 */
export function credentialScope(
  request: Pick<GatewayRequest, 'headers' | 'url'>,
): CredentialScope | undefined {
  const signed = request.headers.authorization ?? request.url.searchParams.get('X-Amz-Credential')
  const [, accessKeyId, region, service] = CREDENTIAL.exec(signed ?? '') ?? []
  if (accessKeyId === undefined || region === undefined || service === undefined) return undefined
  return { accessKeyId, region, service }
}

/**
 * Percent-decodes part of a path.
 * @param code the error code to use if decoding fails
 * @throws AwsError with status 400, because retrying the same request would not help
 */
export function decodeUri(text: string, code: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    throw new AwsError(code, `Expected \`${text}\` to be percent-encoded UTF-8`)
  }
}

/**
 * The wire protocols of the services behind the gateway.
 * https://smithy.io/2.0/aws/protocols/index.html
 */
export type Protocol = 'json-1.0' | 'json-1.1' | 'rest-json' | 'rest-xml' | 'query'

export interface IdentifiedCall {
  readonly service: string
  readonly operation: string
  readonly protocol: Protocol
  readonly input: Readonly<Record<string, unknown>>
}
