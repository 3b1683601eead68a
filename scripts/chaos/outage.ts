import { AwsError, ConnectionReset, type Interceptor, type LocalCloud } from 'serverless-outbox/local'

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
