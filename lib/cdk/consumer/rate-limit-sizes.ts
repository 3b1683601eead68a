// Calculates the sizes of the event source mappings that share a rate limit.
//
// An event waits for its turn inside the function, and that turn must fall in the first half of the invocation. So all the
// events that the consumers have received must fit into that time. Within that bound, a consumer gets the invocations that
// keep the rate busy, and no more: Lambda bills each of them during a backlog.

import { MIN_MAPPING_CONCURRENCY } from '../queue.js'

/** The share of the shortest timeout for which all consumers together may receive turns. A function waits for up to half. */
const RECEIVED_SHARE = 0.4
/** The default of the option `concurrency`, so that all events of a batch run side by side. */
const MAX_BATCH_SIZE = 10
/** Without `handlerTime`, a consumer receives this many seconds of turns. */
const USUAL_SECONDS = 6
/** With `handlerTime`, a batch shrinks to allow this many invocations. Fewer would often all be in their handlers at once. */
const STEADY_INVOCATIONS = 10
/** The seconds for which an event may occupy its invocation outside of the handler, in a small function. */
const OVERHEAD_SECONDS = 0.4

export interface SharedRate {
  /** The milliseconds between two turns. */
  readonly interval: number
  /** Seconds. */
  readonly handlerTime?: number
  readonly consumers: number
}

export interface Sizes {
  readonly batchSize: number
  readonly invocations: number
}

/** @param batchSize the largest that the user allows. The user's limits on the invocations are not applied yet. */
export function fitSizes(rate: SharedRate, shortestTimeout: number, batchSize: number): Sizes {
  const { interval, handlerTime, consumers } = rate
  const seconds = (shortestTimeout * RECEIVED_SHARE) / consumers
  const turnsIn = (time: number): number => Math.floor((time * 1000) / interval)
  if (handlerTime === undefined) {
    const turns = turnsIn(Math.min(USUAL_SECONDS, seconds))
    const fullBatch = batchOf(turns / MIN_MAPPING_CONCURRENCY)
    return { batchSize: Math.min(fullBatch, batchSize), invocations: Math.floor(turns / fullBatch) }
  }
  const size = Math.min(
    batchOf(turnsIn(batchSeconds(handlerTime, MAX_BATCH_SIZE)) / STEADY_INVOCATIONS),
    batchSize,
  )
  return {
    batchSize: size,
    invocations: Math.min(neededInvocations(rate, size) + 1, Math.floor(turnsIn(seconds) / size)),
  }
}

/** The invocations that can take every turn. */
export function neededInvocations({ interval, handlerTime = 0 }: SharedRate, batchSize: number): number {
  return Math.ceil((batchSeconds(handlerTime, batchSize) * 1000) / interval / batchSize)
}

/** The shortest timeout that any of the consumers may have. */
export function neededTimeout({ interval, handlerTime, consumers }: SharedRate): number {
  // Lambda may always run two invocations for each consumer, and each of them needs a turn.
  const least = (MIN_MAPPING_CONCURRENCY * consumers * interval) / 1000
  const forHandlers = handlerTime === undefined ? 0 : consumers * batchSeconds(handlerTime, MAX_BATCH_SIZE)
  return Math.ceil(Math.max(least, forHandlers) / RECEIVED_SHARE)
}

/**
 * Estimates the seconds of an invocation that never waits for a turn. Its handlers run in parallel, so it lasts as long as
 * the slowest one. The more events a batch has, the slower its slowest handler is likely to be.
 *
 * One event gets 1.25 times `handlerTime`, as a margin. Ten events get 2.4 times. That growth assumes that half of a
 * handler's time is fixed, and that the other half is exponentially distributed. The slowest of n handlers then takes about
 * ln(n) / 2 times `handlerTime` longer, which is 1.15 × log10(n). `npm run bench -- rate-limit` shows the resulting rate.
 */
function batchSeconds(handlerTime: number, batchSize: number): number {
  return handlerTime * (1.25 + 1.15 * Math.log10(batchSize)) + OVERHEAD_SECONDS * batchSize
}

function batchOf(events: number): number {
  return Math.max(1, Math.min(MAX_BATCH_SIZE, Math.floor(events)))
}
