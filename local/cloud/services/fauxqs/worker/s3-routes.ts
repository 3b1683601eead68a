import { randomBytes } from 'node:crypto'
import type { S3Request, S3Response } from '../worker-message.js'

interface RouteRequest {
  /** `*` is the object's key. */
  readonly params: { readonly bucket: string; readonly '*': string }
  readonly query: Readonly<Record<string, string>>
  readonly headers: S3Request['headers']
  readonly body: Buffer
}

type Handler = (request: RouteRequest, reply: Reply) => Promise<void>

interface Route {
  readonly method: string
  readonly url: string
  readonly handler: Handler
}

/**
 * The part of Fastify that the emulator's S3 routes use. Fastify itself takes longer to load than all the rest of the
 * emulator, and the first call to S3 could time out meanwhile.
 */
export class S3Routes {
  readonly #handlers = new Map<string, Handler>()

  route({ method, url, handler }: Route): void {
    this.#handlers.set(`${method} ${url}`, handler)
  }

  put(url: string, handler: Handler): void {
    this.route({ method: 'PUT', url, handler })
  }

  head(url: string, handler: Handler): void {
    this.route({ method: 'HEAD', url, handler })
  }

  post(url: string, handler: Handler): void {
    this.route({ method: 'POST', url, handler })
  }

  delete(url: string, handler: Handler): void {
    this.route({ method: 'DELETE', url, handler })
  }

  async answer({ method, url, headers, body }: S3Request): Promise<S3Response> {
    const { pathname, searchParams } = new URL(url, 'http://s3')
    const [, bucket = '', ...key] = pathname.split('/').map(decodeURIComponent)
    // The routes for objects also handle an empty key, as a request about the bucket.
    const handler = this.#handlers.get(`${method} ${bucket === '' ? '/' : '/:bucket/*'}`)
    const reply = new Reply()
    if (handler === undefined) return reply.status(404).response()
    const params = { bucket, '*': key.join('/') }
    await handler(
      { params, query: Object.fromEntries(searchParams), headers, body: Buffer.from(body) },
      reply,
    )
    return reply.response()
  }
}

class Reply {
  readonly #headers: Record<string, string> = {
    'x-amz-request-id': randomBytes(8).toString('hex').toUpperCase(),
    'x-amz-id-2': 'fauxqs',
  }
  #statusCode = 200
  #body: Uint8Array = new Uint8Array()

  header(name: string, value: string | number): this {
    this.#headers[name.toLowerCase()] = String(value)
    return this
  }

  status(statusCode: number): this {
    this.#statusCode = statusCode
    return this
  }

  send(body: string | Uint8Array = ''): void {
    this.#body = Buffer.from(body)
  }

  response(): S3Response {
    return { statusCode: this.#statusCode, headers: this.#headers, body: this.#body }
  }
}
