// Another company's API, for any kind of effect: `mails`, `charges`, `bookings` and so on.
//
//   POST   /charges               takes a JSON object, and answers with it and a new `id`. For a day, a repeat with the
//                                 same `Idempotency-Key` header gets the first answer, or 409 if its body differs.
//   GET    /charges?reference=x   answers with an array of the charges whose `reference` is x
//   DELETE /charges/<id>          undoes one, and is safe to repeat

import { randomUUID } from 'node:crypto'

export const PROVIDER_URL = 'https://api.provider.test'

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
  /** The request has its effect, but the connection drops before the response. */
  readonly takesEffect?: boolean
}

interface Limit {
  readonly calls: number
  readonly milliseconds: number
  /** When each accepted call came. */
  readonly accepted: number[]
  refused: number
}

type Effect = Readonly<Record<string, unknown>>

export class FakeProvider {
  /** The status that a new charge gets. */
  chargeStatus = 'succeeded'
  readonly #now: () => number
  readonly #limits = new Map<string, Limit>()
  readonly #effects = new Map<string, { kind: string; at: number; effect: Effect }>()
  readonly #keys = new Map<string, { at: number; body: string; effect: Effect }>()
  readonly #failures = new Set<Failure & FailureOptions>()

  constructor(now: () => number) {
    this.#now = now
  }

  /** What has taken effect and was not undone, oldest first. */
  effects(kind: string): Effect[] {
    return [...this.#effects.values()].filter((one) => one.kind === kind).map(({ effect }) => effect)
  }

  /** When an effect happened, on the cloud's clock. */
  timeOf({ id }: Effect): Date {
    return new Date(this.#effects.get(String(id))?.at ?? Number.NaN)
  }

  /** Changes an effect's status. A repeat with its key still gets the first answer. */
  settle({ id }: Effect, status: string): void {
    const stored = this.#effects.get(String(id))
    if (stored === undefined) throw new Error(`There is no effect with the ID ${id}`)
    stored.effect = { ...stored.effect, status }
  }

  fail(kind: string, options: FailureOptions = {}): Failure {
    const failure = { ...options, name: kind, hits: 0, end: (): void => void this.#failures.delete(failure) }
    this.#failures.add(failure)
    return failure
  }

  /** Answers 429 to a call of any method if it has accepted `calls` others in the last `milliseconds`. */
  limit(kind: string, calls: number, milliseconds: number): Limit {
    const limit = { calls, milliseconds, accepted: [], refused: 0 }
    this.#limits.set(kind, limit)
    return limit
  }

  /** Pass this to the local cloud as `outsideApis`. */
  async answer(request: Request): Promise<Response> {
    const { method, url, headers } = request
    const body = await request.text()
    const { pathname, search, searchParams } = new URL(url)
    const [, kind = '', id = ''] = pathname.split('/')
    if (!this.#admit(kind)) return Response.json({}, { status: 429 })
    const serve = (): Response => {
      if (method === 'POST') return this.#create(kind, headers.get('Idempotency-Key') ?? randomUUID(), body)
      if (method === 'DELETE') return Response.json({ deleted: this.#effects.delete(id) })
      return Response.json(
        this.effects(kind).filter(({ reference }) => reference === searchParams.get('reference')),
      )
    }
    const failure = [...this.#failures].find(
      ({ name, only = '' }) => name === kind && `${method} ${pathname}${search} ${body}`.includes(only),
    )
    if (failure === undefined) return serve()
    failure.hits++
    if (!failure.takesEffect) return Response.json({}, { status: failure.status ?? 503 })
    serve()
    return Response.error()
  }

  #admit(kind: string): boolean {
    const limit = this.#limits.get(kind)
    if (limit === undefined) return true
    const now = this.#now()
    const isFull = limit.accepted.filter((at) => now - at < limit.milliseconds).length >= limit.calls
    if (isFull) limit.refused++
    else limit.accepted.push(now)
    return !isFull
  }

  #create(kind: string, key: string, body: string): Response {
    const at = this.#now()
    const first = this.#keys.get(key)
    if (first !== undefined && at < first.at + KEY_LIFETIME)
      return first.body === body ? Response.json(first.effect) : Response.json({}, { status: 409 })
    const effect = {
      ...JSON.parse(body),
      id: randomUUID(),
      ...(kind === 'charges' && { status: this.chargeStatus }),
    }
    this.#effects.set(effect.id, { kind, at, effect })
    this.#keys.set(key, { at, body, effect })
    return Response.json(effect)
  }
}
