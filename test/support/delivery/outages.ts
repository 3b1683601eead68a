import * as fc from 'fast-check'
import type { EntryResult, SendError, SendResult } from '../../../lib/destination/event-destination.js'
import {
  ACCEPTED,
  answered,
  BUSY,
  CALL_REFUSED,
  DENIED,
  INTERNAL,
  REFUSED,
  THROTTLED,
  UNAVAILABLE,
  UNKNOWN,
} from './scripted-destination.js'

/** The response to one request: for the whole call, or for its entries in turn. */
type Response = SendResult | readonly EntryResult[]

const TEMPORARY = [INTERNAL, THROTTLED, BUSY, UNKNOWN]

const failures = fc.oneof(
  fc.constantFrom<Response>(
    UNAVAILABLE,
    CALL_REFUSED,
    { kind: 'denied', error: DENIED },
    { kind: 'throttled', error: THROTTLED.error },
  ),
  fc.array(fc.constantFrom<EntryResult>(...TEMPORARY, REFUSED, { kind: 'denied', error: DENIED }), {
    minLength: 1,
    maxLength: 3,
  }),
)

/**
 * The responses of a bus to each request, including health checks, when no event is bad. Each outage lasts from two to
 * `longest` requests, and a few requests succeed in between. The first outage may begin in the middle of a response.
 */
export function outages(longest: number): fc.Arbitrary<readonly Response[]> {
  const onset = fc.option(
    fc.array(fc.constantFrom<EntryResult>(ACCEPTED, ...TEMPORARY), { minLength: 2, maxLength: 3 }),
  )
  const outage = fc
    .tuple(
      fc.nat(3),
      fc.integer({ min: 2, max: longest }),
      fc.array(failures, { minLength: 1, maxLength: 3 }),
    )
    .map(([before, length, kinds]): Response[] => [
      ...Array.from({ length: before }, () => [ACCEPTED]),
      ...Array.from({ length }, (_, index) => kinds[index % kinds.length] as Response),
    ])
  return fc.tuple(onset, fc.array(outage, { minLength: 1, maxLength: 5 })).map(([first, rest]) => {
    const responses = rest.flat()
    if (first === null) return responses
    return [first, ...responses.slice(responses.findIndex((response) => !isSuccess(response)))]
  })
}

/** Plays the responses in turn. After the last one, every request succeeds. */
export function play(responses: readonly Response[]): {
  answer: (events: readonly unknown[]) => SendResult
  healthCheck: () => SendError | undefined
} {
  const left = [...responses]
  return {
    answer: (events) => {
      const next = left.shift() ?? [ACCEPTED]
      return 'kind' in next
        ? next
        : answered(events.map((_, index) => next[index % next.length] as EntryResult))
    },
    healthCheck: () => (isSuccess(left.shift() ?? [ACCEPTED]) ? undefined : INTERNAL.error),
  }
}

function isSuccess(response: Response): boolean {
  return !('kind' in response) && response.every((entry) => entry === ACCEPTED)
}
