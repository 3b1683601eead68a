import http, { type ClientRequest, type IncomingMessage } from 'node:http'
import https from 'node:https'
import { buildQueryString, type HttpHandler, type HttpRequest, HttpResponse } from '@smithy/core/protocols'

/** All times are in milliseconds. */
export interface HttpTimeLimits {
  readonly connectionTimeout: number
  /**
   * How long to wait for the response's headers, and then for each chunk of its body. The request then fails with a
   * `TimeoutError`.
   * @default - none
   */
  readonly idleTimeout?: number
  /**
   * How long the whole request may take. It then fails with an `AbortError`, as it would with an abort signal.
   * @default - none
   */
  readonly abortAfter?: number
}

/** The SDK reports these as a `TimeoutError`, and that name ends up in logs and rows. */
const BROKEN_CONNECTION: readonly unknown[] = ['ECONNRESET', 'EPIPE', 'ETIMEDOUT']

/** A server may reset the connection right after it sends this status. Delivery needs only the status to split the call. */
const TOO_LARGE = 413

/** Sockets are not limited, because callers limit their calls. A call that waited for a socket could not be aborted. */
const AGENT_OPTIONS = { keepAlive: true }

/**
 * A `requestHandler` for SDK clients whose requests and responses fit in memory. It needs less CPU than the SDK's own,
 * which streams bodies and sets several timers per call. The SDK still signs, retries and parses.
 * See docs/decisions/0019-small-batches.md.
 */
export class BufferedHttpHandler implements HttpHandler {
  readonly #limits: HttpTimeLimits
  readonly #httpAgent = new http.Agent(AGENT_OPTIONS)
  readonly #httpsAgent = new https.Agent(AGENT_OPTIONS)

  constructor(limits: HttpTimeLimits) {
    this.#limits = limits
  }

  async handle(
    request: HttpRequest,
    options?: { readonly abortSignal?: unknown },
  ): Promise<{ response: HttpResponse }> {
    // The SDK's type also allows its deprecated signal class, which we never pass.
    const abortSignal = options?.abortSignal as AbortSignal | undefined
    if (abortSignal?.aborted) throw aborted()
    const call = this.#open(request)
    const abort = (): unknown => call.destroy(aborted())
    abortSignal?.addEventListener('abort', abort)
    const { connectionTimeout, idleTimeout, abortAfter } = this.#limits
    const connectionTimer = call.reusedSocket ? undefined : limitConnecting(call, connectionTimeout)
    const idleTimer = idleTimeout === undefined ? undefined : failAfter(call, idleTimeout, 'response')
    const abortTimer = abortAfter === undefined ? undefined : setTimeout(abort, abortAfter)
    try {
      return { response: await readResponse(call.end(request.body), () => idleTimer?.refresh()) }
    } catch (error) {
      if (error instanceof Error && 'code' in error && BROKEN_CONNECTION.includes(error.code))
        error.name = 'TimeoutError'
      throw error
    } finally {
      clearTimeout(connectionTimer)
      clearTimeout(idleTimer)
      clearTimeout(abortTimer)
      abortSignal?.removeEventListener('abort', abort)
    }
  }

  destroy(): void {
    this.#httpAgent.destroy()
    this.#httpsAgent.destroy()
  }

  updateHttpClientConfig(): void {
    // The SDK client passes its logger and its default timeout here. We need neither.
  }

  httpHandlerConfigs(): HttpTimeLimits {
    return this.#limits
  }

  #open({ protocol, hostname, port, method, path, query, headers }: HttpRequest): ClientRequest {
    const queryString = buildQueryString(query)
    const isPlain = protocol === 'http:'
    return (isPlain ? http : https).request({
      agent: isPlain ? this.#httpAgent : this.#httpsAgent,
      // A URL has brackets around an IPv6 address.
      host: hostname.startsWith('[') ? hostname.slice(1, -1) : hostname,
      port,
      method,
      path: queryString === '' ? path : `${path}?${queryString}`,
      headers,
    })
  }
}

function readResponse(call: ClientRequest, onProgress: () => void): Promise<HttpResponse> {
  return new Promise((resolve, reject) => {
    // Node can close a request without an error, for example after status 101. The timers could not end it then.
    const closedEarly = (): void => reject(timedOut('The connection closed without a response'))
    call.on('error', reject).on('close', closedEarly)
    call.on('response', (response: IncomingMessage) => {
      const { statusCode = -1 } = response
      // Only `set-cookie` can be a list, and no client reads it.
      const headers = response.headers as Record<string, string>
      const parts: Buffer[] = []
      const finish = (): void =>
        resolve(new HttpResponse({ statusCode, headers, body: Buffer.concat(parts) }))
      const fail = (error: Error): void => (statusCode === TOO_LARGE ? finish() : reject(error))
      call.off('close', closedEarly).off('error', reject)
      // Ignore an error that comes after the complete response, because it only affects the connection.
      call.on('error', (error) => response.complete || fail(error))
      onProgress()
      response.on('error', fail).on('end', finish)
      response.on('data', (part: Buffer) => {
        parts.push(part)
        onProgress()
      })
    })
  })
}

function limitConnecting(call: ClientRequest, timeout: number): NodeJS.Timeout {
  const timer = failAfter(call, timeout, 'connection')
  call.once('socket', (socket) => {
    if (socket.connecting) socket.once('connect', () => clearTimeout(timer))
    else clearTimeout(timer)
  })
  return timer
}

function failAfter(call: ClientRequest, timeout: number, awaited: string): NodeJS.Timeout {
  return setTimeout(() => call.destroy(timedOut(`No ${awaited} within ${timeout} ms`)), timeout)
}

function timedOut(message: string): Error {
  return Object.assign(new Error(message), { name: 'TimeoutError' })
}

function aborted(): Error {
  return Object.assign(new Error('Request aborted'), { name: 'AbortError' })
}
