// Converts between the HTTP messages of a function's connection, and the fake's `Request` and `Response`.

import type { IncomingMessage, ServerResponse } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { inspect } from 'node:util'
import { ConnectionReset } from '../../../gateway/gateway-message.js'

/** These describe one connection. `fetch` refuses some of them. */
const CONNECTION_HEADERS = ['connection', 'keep-alive', 'content-length', 'transfer-encoding']

const UNPASSED_REQUEST_HEADERS = new Set([...CONNECTION_HEADERS, 'host', 'expect', 'accept-encoding'])

/** `fetch` decodes a response's body, but keeps its `content-encoding`. */
const UNPASSED_RESPONSE_HEADERS = new Set([...CONNECTION_HEADERS, 'content-encoding'])

/** @param origin the scheme, host and port that the function connected to */
export async function readRequest(
  incoming: IncomingMessage,
  origin: string,
  signal: AbortSignal,
): Promise<Request> {
  const { method = 'GET', url = '/', headersDistinct } = incoming
  const body = await buffer(incoming)
  // A request to a proxy has the whole URL.
  return new Request(url.startsWith('/') ? origin + url : url, {
    method,
    headers: Object.entries(headersDistinct)
      .filter(([name]) => !UNPASSED_REQUEST_HEADERS.has(name))
      .flatMap(([name, values = []]) => values.map((value): [string, string] => [name, value])),
    body: body.length === 0 ? null : body,
    // The function's own client decides whether to follow a redirect.
    redirect: 'manual',
    signal,
  })
}

/** @throws ConnectionReset for `Response.error()` */
export async function writeResponse(response: Response, outgoing: ServerResponse): Promise<void> {
  // Mock libraries and test runners can have their own class `Response`.
  if (typeof response?.arrayBuffer !== 'function')
    throw new TypeError(
      `Expected it to return a \`Response\` or 'time-out', got ${inspect(response, { depth: -1 })}.`,
    )
  if (response.type === 'error') throw new ConnectionReset()
  const body = Buffer.from(await response.arrayBuffer())
  for (const [name, value] of response.headers)
    if (!UNPASSED_RESPONSE_HEADERS.has(name)) outgoing.appendHeader(name, value)
  // With one request for each connection, the socket's timeout is the request's timeout.
  outgoing.setHeader('connection', 'close')
  Object.assign(outgoing, { statusCode: response.status, statusMessage: response.statusText })
  outgoing.end(body)
}
