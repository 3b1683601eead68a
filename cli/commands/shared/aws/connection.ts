import { Agent, type RequestOptions } from 'node:https'
import { isIPv6 } from 'node:net'
import type { Duplex } from 'node:stream'
import { callbackify } from 'node:util'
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

type OnConnected = (error: Error | null, socket: Duplex) => void

/** What Node reports for a tunnel. It has a `statusCode` if the proxy has refused. */
type TunnelError = NodeJS.ErrnoException & { readonly statusCode?: number }

/** Decides for each connection whether it goes through the proxy, and names the proxy if that fails. */
class ProxyAgent extends Agent {
  readonly #proxy: string
  readonly #timeout: number

  constructor(proxy: string, timeout: number) {
    super({ keepAlive: true })
    this.#proxy = proxy
    this.#timeout = timeout
  }

  override createConnection(options: RequestOptions, done: OnConnected): Duplex | null | undefined {
    if (bypassesProxy(options.host ?? '', Number(options.port))) return super.createConnection(options, done)
    callbackify(() => this.#openTunnel(options))(done)
    return undefined
  }

  /** A malformed proxy is only reported here, because a command may not need it at all. */
  async #openTunnel(options: RequestOptions): Promise<Duplex> {
    const url = proxyUrl(this.#proxy)
    const { promise, resolve, reject } = Promise.withResolvers<Duplex>()
    const toProxy = new Agent({ keepAlive: true, proxyEnv: { HTTPS_PROXY: url.href } }).createConnection(
      options,
      (error, socket) => (error ? reject(error) : resolve(socket)),
    )
    // The SDK's time-out fails the request, but cannot close a connection that it was never given.
    const timer = setTimeout(() => reject({ code: 'ETIMEDOUT' }), this.#timeout)
    return promise
      .catch((error: TunnelError) => {
        toProxy?.destroy()
        throw tunnelFailure(options.host ?? '', url, error)
      })
      .finally(() => clearTimeout(timer))
  }
}

/** The message leaves out the proxy's password. The SDK retries by `code`, also if the proxy has only hung up. */
function tunnelFailure(host: string, proxy: URL, { statusCode, code: reported }: TunnelError): CliError {
  const ofConnection = reported === undefined || reported === 'ERR_PROXY_TUNNEL' ? 'ECONNRESET' : reported
  const code = Number.isInteger(statusCode) ? `status ${statusCode}` : ofConnection
  const fix = certificateFix(code) ?? 'check HTTPS_PROXY and NO_PROXY'
  const message = `Cannot reach ${host} through the proxy ${proxy.host} (${code}): ${fix}`
  return Object.assign(new CliError(message), { code })
}
