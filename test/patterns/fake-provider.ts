// Another company's API, for any kind of effect: `mails`, `charges`, `bookings` and so on.
//
//   POST   /charges               takes a JSON object, and answers with it and a new `id`. For a day, a repeat with the
//                                 same `Idempotency-Key` header gets the first answer, or 409 if its body differs.
//   GET    /charges?reference=x   answers with an array of the charges whose `reference` is x
//   DELETE /charges/<id>          undoes one, and is safe to repeat

import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'

const KEY_LIFETIME = 24 * 3_600_000

export interface Failure {
  readonly name: string
  /** How many calls it has failed. */
  hits: number
  readonly end: () => void
}

interface FailureOptions {
  /** Fails only the requests that have this text in `<method> <path> <body>`. */
  readonly only?: string
  /** @default 503 */
  readonly status?: number
  /** The request has its effect, although the caller gets an error. */
  readonly takesEffect?: boolean
}

type Effect = Readonly<Record<string, unknown>>
type Answer = readonly [status: number, body?: unknown]

export class FakeProvider {
  readonly #now: () => number
  readonly #effects = new Map<string, { kind: string; effect: Effect }>()
  readonly #keys = new Map<string, { at: number; body: string; effect: Effect }>()
  readonly #failures = new Set<Failure & FailureOptions>()
  readonly #server: Server = createServer(async (request, response) => {
    const [status, body = {}] = this.#answer(request, await text(request))
    response.writeHead(status, { connection: 'close' }).end(JSON.stringify(body))
  })

  private constructor(now: () => number) {
    this.#now = now
  }

  static async start(now: () => number): Promise<FakeProvider> {
    const provider = new FakeProvider(now)
    await once(provider.#server.listen(0, '127.0.0.1').unref(), 'listening')
    return provider
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  /** What has taken effect and was not undone, oldest first. */
  effects(kind: string): Effect[] {
    return [...this.#effects.values()].filter((one) => one.kind === kind).map(({ effect }) => effect)
  }

  fail(kind: string, options: FailureOptions = {}): Failure {
    const failure = { ...options, name: kind, hits: 0, end: (): void => void this.#failures.delete(failure) }
    this.#failures.add(failure)
    return failure
  }

  stop(): void {
    this.#server.close()
  }

  #answer({ method, url = '', headers }: IncomingMessage, body: string): Answer {
    const { pathname, searchParams } = new URL(url, 'http://127.0.0.1')
    const [, kind = '', id = ''] = pathname.split('/')
    const serve = (): Answer => {
      if (method === 'POST')
        return this.#create(kind, String(headers['idempotency-key'] ?? randomUUID()), body)
      if (method === 'DELETE') return [200, { deleted: this.#effects.delete(id) }]
      return [200, this.effects(kind).filter(({ reference }) => reference === searchParams.get('reference'))]
    }
    const failure = [...this.#failures].find(
      ({ name, only = '' }) => name === kind && `${method} ${url} ${body}`.includes(only),
    )
    if (failure === undefined) return serve()
    failure.hits++
    if (failure.takesEffect) serve()
    return [failure.status ?? 503]
  }

  #create(kind: string, key: string, body: string): Answer {
    const first = this.#keys.get(key)
    if (first !== undefined && this.#now() < first.at + KEY_LIFETIME)
      return first.body === body ? [200, first.effect] : [409]
    const effect = { ...JSON.parse(body), id: randomUUID() }
    this.#effects.set(effect.id, { kind, effect })
    this.#keys.set(key, { at: this.#now(), body, effect })
    return [200, effect]
  }
}
