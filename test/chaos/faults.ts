import {
  AwsError,
  ConnectionReset,
  type Interceptor,
  jsonResponse,
  type LocalCloud,
} from 'serverless-outbox/local'
import { eventIdOf } from './parse-calls.js'
import type { Role } from './protocol.js'

type Entry = Readonly<Record<string, unknown>>

/** How long EventBridge fails on a stubborn event. Milliseconds. */
const STUBBORN_FOR = 3 * 60_000

/** Makes EventBridge fail individual events: `refused` ones until `repair` is called, and `stubborn` ones for a while. */
export class FailingEntries {
  readonly #now: () => number
  readonly #firstSeen = new Map<string, number>()
  #isRepaired = false

  constructor(now: () => number) {
    this.#now = now
  }

  /** EventBridge accepts the refused events from now on. */
  repair(): void {
    this.#isRepaired = true
  }

  readonly interceptor: Interceptor = async (call, next) => {
    if (call.operation !== 'PutEvents') return next()
    const entries = call.input['Entries'] as readonly Entry[]
    const codes = entries.map((entry) => this.#errorCodeFor(String(entry['Detail'])))
    if (codes.every((code) => code === undefined)) return next()
    const passing = entries.filter((_, index) => codes[index] === undefined)
    const response = passing.length === 0 ? undefined : await next({ ...call.input, Entries: passing })
    if (response !== undefined && response.statusCode >= 400) return response
    const body: { Entries: Entry[] } =
      response === undefined ? { Entries: [] } : JSON.parse(response.body.toString('utf8'))
    const results = codes.map((code) =>
      code === undefined ? body.Entries.shift() : { ErrorCode: code, ErrorMessage: 'Chaos.' },
    )
    const failed = results.filter((result) => result !== undefined && 'ErrorCode' in result)
    return jsonResponse({ FailedEntryCount: failed.length, Entries: results })
  }

  #errorCodeFor(detail: string): string | undefined {
    const role = roleOf(detail)
    if (role === 'refused') return this.#isRepaired ? undefined : 'MalformedDetail'
    const eventId = role === 'stubborn' ? eventIdOf(detail) : undefined
    if (eventId === undefined) return undefined
    const first = this.#firstSeen.get(eventId) ?? this.#now()
    this.#firstSeen.set(eventId, first)
    return this.#now() - first < STUBBORN_FOR ? 'InternalFailure' : undefined
  }
}

function roleOf(detail: string): Role | undefined {
  return /"role":"(\w+)"/.exec(detail)?.[1] as Role | undefined
}

export type OutageKind = 'unavailable' | 'time-out'

/**
 * Takes EventBridge down for a while. This interceptor runs inside the others, so that functions are also killed during
 * calls that fail.
 */
export class Outage {
  readonly #clock: LocalCloud['clock']
  #kind: OutageKind = 'unavailable'
  /** Milliseconds since the epoch. */
  #until = 0

  constructor(clock: LocalCloud['clock']) {
    this.#clock = clock
  }

  begin(kind: OutageKind, minutes: number): void {
    this.#kind = kind
    this.#until = this.#clock.now() + minutes * 60_000
  }

  readonly interceptor: Interceptor = async (call, next, signal) => {
    const left = this.#until - this.#clock.now()
    if (!['events', 'eventsv2'].includes(call.service) || left <= 0) return next()
    if (this.#kind === 'unavailable') throw new AwsError('ServiceUnavailable', 'EventBridge is down.', 503)
    await call.idle(() => this.#clock.sleep(left, signal))
    throw new ConnectionReset()
  }
}
