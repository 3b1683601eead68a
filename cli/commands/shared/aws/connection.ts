import type { ClientRequest } from 'node:http'
import { isIPv6, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { HttpsProxyAgent } from 'https-proxy-agent'
import { getProxyForUrl } from 'proxy-from-env'
import { CliError, certificateFix } from '../../errors.js'
import { isHttpUrl } from '../../input-text.js'

/** Time-outs for connecting and for the response, in milliseconds. */
export interface TimeLimits {
  readonly connectionTimeout: number
  /** The longest wait for the response to begin. */
  readonly requestTimeout: number
  /** The longest pause between bytes of the response. */
  readonly socketTimeout: number
}

type RequestHandler = TimeLimits & { readonly throwOnRequestTimeout: true }

/** The part of an SDK client's settings that says how to connect. */
export interface ConnectionSettings {
  readonly requestHandler: RequestHandler
  /** For the clients that fetch credentials. The one for SSO does not inherit `requestHandler`. */
  readonly clientConfig: { readonly requestHandler: RequestHandler }
}

/** Applies the time limits, and the proxy in `HTTPS_PROXY`, which the SDK would ignore. */
export function connectionSettings(limits: TimeLimits): ConnectionSettings {
  const requestHandler = { ...limits, throwOnRequestTimeout: true } as const
  const proxy = (process.env['https_proxy'] || process.env['HTTPS_PROXY'] || '').trim()
  // Each client gets an agent of its own, because destroying a client destroys its agent's connections.
  if (proxy !== '')
    Object.defineProperty(requestHandler, 'httpsAgent', {
      enumerable: true,
      get: () => new ProxyAgent(proxy, limits.connectionTimeout),
    })
  return { requestHandler, clientConfig: { requestHandler } }
}

const LOOPBACK = /^((.+\.)?localhost|127(\.\d{1,3}){3}|::1)$/i

/** Whether the host is this machine, or is listed in `NO_PROXY`. */
export function bypassesProxy(host: string, port: number): boolean {
  return LOOPBACK.test(host) || getProxyForUrl(`https://${isIPv6(host) ? `[${host}]` : host}:${port}`) === ''
}

/** Parses the value of `HTTPS_PROXY`. @throws CliError, which never quotes the value because of its password */
export function proxyUrl(proxy: string): URL {
  const url = proxy.includes('://') ? proxy : `http://${proxy}`
  const [, login = ''] = /:\/\/(.*)@/s.exec(url) ?? []
  if (!isEncoded(login))
    throw new CliError(
      'Percent-encode the user name and password in HTTPS_PROXY: write % as %25, \\ as %5C, / as %2F, ? as %3F and # as %23',
    )
  if (!isHttpUrl(url))
    throw new CliError('Expected HTTPS_PROXY to be an HTTP proxy, such as http://proxy.example.com:3128')
  return new URL(url)
}

/** Any of `\ / ? #` would end the host, so the user name would be taken for it. */
function isEncoded(login: string): boolean {
  try {
    decodeURIComponent(login)
    return !/[\\/?#]/.test(login)
  } catch {
    return false
  }
}

type Destination = Parameters<HttpsProxyAgent<string>['connect']>[1]

/** Decides for each connection whether it goes through the proxy, and names the proxy if that fails. */
class ProxyAgent extends HttpsProxyAgent<string> {
  readonly #proxy: string
  readonly #timeout: number

  constructor(proxy: string, timeout: number) {
    // A malformed proxy is reported in `connect`, because a command may not need it at all.
    super('http://proxy.invalid', { keepAlive: true })
    this.#proxy = proxy
    this.#timeout = timeout
  }

  /** The base class guesses this from the call stack, and a wrong guess keeps it from reusing connections. */
  override isSecureEndpoint(): boolean {
    return true
  }

  override async connect(request: ClientRequest, destination: Destination): Promise<Socket> {
    const { host = '', port } = destination
    if (bypassesProxy(host, port)) return connectTls(destination)
    const url = proxyUrl(this.#proxy)
    // The SDK's time-out fails the request, but cannot close a connection that it was never given.
    const timeUp = new AbortController()
    const timer = setTimeout(() => timeUp.abort(), this.#timeout)
    const tunnel = new HttpsProxyAgent(url, { keepAlive: true, signal: timeUp.signal })
    // The SDK retries by `code`. The message leaves out the proxy's password.
    const failure = (code: string): CliError =>
      Object.assign(
        new CliError(
          `Cannot reach ${host} through the proxy ${tunnel.proxy.host} (${code}): ${certificateFix(code) ?? 'check HTTPS_PROXY and NO_PROXY'}`,
        ),
        { code },
      )
    let status: number | undefined
    request.once('proxyConnect', ({ statusCode }: { readonly statusCode: number }) => {
      status = statusCode
    })
    const socket = await tunnel
      .connect(request, destination)
      .catch(({ code = 'ECONNRESET' }: NodeJS.ErrnoException) => {
        throw failure(timeUp.signal.aborted ? 'ETIMEDOUT' : code)
      })
      .finally(() => clearTimeout(timer))
    if (status !== 200) throw failure(`status ${status}`)
    return socket
  }
}
