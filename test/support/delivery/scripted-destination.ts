import type {
  EntryResult,
  EventDestination,
  OutgoingEvent,
  SendError,
  SendResult,
} from '../../../lib/destination/event-destination.js'
import { entryBytes } from '../../../lib/event/detail.js'
import type { FakeClock } from '../fake-clock.js'

type FailedEntry = Exclude<EntryResult, { kind: 'accepted' }>

export const ACCEPTED: EntryResult = { kind: 'accepted' }
export const THROTTLED: FailedEntry = {
  kind: 'throttled',
  error: { code: 'ThrottlingException', message: 'Rate exceeded.' },
}
export const BUSY: FailedEntry = { kind: 'aggregate-throttled', error: THROTTLED.error }
export const INTERNAL: FailedEntry = {
  kind: 'internal',
  error: { code: 'InternalFailure', message: 'Try again' },
}
export const REFUSED: FailedEntry = {
  kind: 'refused',
  error: { code: 'InvalidArgument', message: 'Not this one' },
}
export const UNKNOWN: FailedEntry = {
  kind: 'refused',
  error: { code: 'SomethingOfNextYear', message: 'Something went wrong' },
  isUnknown: true,
}
export const MALFORMED: FailedEntry = {
  kind: 'malformed',
  error: { code: 'MalformedDetail', message: 'Detail is malformed.' },
}
export const UNAVAILABLE: SendResult = {
  kind: 'unavailable',
  error: { code: 'InternalException', message: 'Service Unavailable' },
}
export const CALL_REFUSED: SendResult = {
  kind: 'refused',
  error: { code: 'ValidationException', message: 'Something is wrong' },
}
export const TOO_LARGE: SendResult = {
  kind: 'too-large',
  error: { code: 'ValidationException', message: 'Total size of the entries is over the limit' },
}
export const DENIED: SendError = { code: 'AccessDeniedException', message: 'No' }

export interface Script {
  /** The response to a call. `tries` returns how often an event was sent before this call. */
  readonly answer: (events: readonly OutgoingEvent[], tries: (event: OutgoingEvent) => number) => SendResult
  /** The result of a health check: an error, or undefined if it passes. */
  readonly healthCheck?: () => SendError | undefined
  readonly maxBytes?: number
  /** How long each call lasts. Milliseconds. */
  readonly lasts?: number
}

/** Follows the script, and records each request and its time. */
export class ScriptedDestination implements EventDestination {
  readonly maxEntries = 10
  readonly maxBytes: number
  readonly calls: (readonly OutgoingEvent[])[] = []
  /** When calls and health checks ended. Milliseconds since the epoch. */
  readonly endedAt: number[] = []
  readonly accepted: OutgoingEvent[] = []
  healthChecks = 0
  readonly #script: Script
  readonly #clock: FakeClock
  readonly #sent = new Map<OutgoingEvent, number>()

  constructor(clock: FakeClock, script: Script) {
    this.#clock = clock
    this.#script = script
    this.maxBytes = script.maxBytes ?? 1_000_000
  }

  readonly bytesOf = (event: OutgoingEvent): number => entryBytes(event)

  readonly send = async (events: readonly OutgoingEvent[]): Promise<SendResult> => {
    this.calls.push(events)
    const result = this.#script.answer(events, (event) => this.#sent.get(event) ?? 0)
    for (const event of events) this.#sent.set(event, (this.#sent.get(event) ?? 0) + 1)
    // Let other lanes run in between.
    await Promise.resolve()
    this.#took()
    if (result.kind === 'answered')
      for (const [index, event] of events.entries())
        if (result.entries[index]?.kind === 'accepted') this.accepted.push(event)
    return result
  }

  readonly healthCheck = async (): Promise<SendError | undefined> => {
    this.healthChecks += 1
    this.#took()
    return this.#script.healthCheck?.()
  }

  #took(): void {
    this.#clock.advance(this.#script.lasts ?? 10)
    this.endedAt.push(this.#clock.now())
  }
}

export function answered(entries: readonly EntryResult[]): SendResult {
  return { kind: 'answered', entries }
}

/** Builds a response entry by entry. */
export function each(entry: (event: OutgoingEvent, tries: number) => EntryResult): Script['answer'] {
  return (events, tries) => answered(events.map((event) => entry(event, tries(event))))
}

/** Responds with `before` until the first health check, which passes. From then on, it responds with `after`. */
export function untilHealthCheck(
  before: Script['answer'],
  after: Script['answer'] = each(() => ACCEPTED),
): Script {
  let hasChecked = false
  return {
    answer: (events, tries) => (hasChecked ? after : before)(events, tries),
    healthCheck: () => {
      hasChecked = true
      return undefined
    },
  }
}

/** Every call with one of these events fails after the call timeout of 5 s. All other calls succeed. */
export function timesOutFor(ids: readonly string[], clock: FakeClock): Script['answer'] {
  return (events) => {
    if (!events.some(({ id }) => ids.includes(id))) return answered(events.map(() => ACCEPTED))
    // Every call also takes 10 ms by itself.
    clock.advance(5_000 - 10)
    return UNAVAILABLE
  }
}
