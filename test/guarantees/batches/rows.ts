// The scenes of the comparison, each with the bounds that a consumer with `batch` must meet. Times are seconds.

import type { Call, Outcome, Scene } from './simulate-scene.js'
import { never, sleep, time } from './time.js'

type Figure = Exclude<keyof Outcome, 'counters' | 'expectedCounters'>

export interface Row extends Scene {
  readonly title: string
  readonly atMost?: Partial<Record<Figure, number>>
  readonly atLeast?: Partial<Record<Figure, number>>
  /** What the fault may add to the median delay, beyond the usual margin over the consumer without `batch`. */
  readonly extraDelay?: number
  /** What only `npm run test:long` runs, because it is slow. */
  readonly slow?: 'without batch' | 'both'
}

const OUTAGE = 600

/** All events count for one tenant. */
function oneTenant(rate: number, isToBlame = (_second: number, _index: number) => false): Scene['traffic'] {
  return (second) =>
    Array.from({ length: rate }, (_, index) => ({ tenant: 'acme', isToBlame: isToBlame(second, index) }))
}

/** A fifth of the events are the busy tenant's, and ten others share the rest. */
function manyTenants(rate: number): Scene['traffic'] {
  const pick = (random: () => number): Call =>
    random() < 0.2
      ? { tenant: 'busy', isToBlame: true }
      : { tenant: `tenant-${Math.floor(random() * 10)}`, isToBlame: false }
  return (_, random) => Array.from({ length: rate }, () => pick(random))
}

const backlog = (events: number) => ({ traffic: oneTenant(events), seconds: 1 })

function takesForEach(milliseconds: number): Scene['work'] {
  return (calls) => sleep(milliseconds * calls.length)
}

async function hangIfToBlame(calls: readonly Call[]): Promise<void> {
  if (calls.some(({ isToBlame }) => isToBlame)) await never()
}

export const HEALTHY: readonly Row[] = [
  {
    title: 'five invocations add a backlog to one counter',
    ...backlog(6_000),
    until: 30,
    deploy: { maxConcurrency: 5 },
    atMost: { transactionsPerEffect: 0.06, unhandled: 0 },
  },
  {
    title: 'ten invocations with a timeout of 3 seconds read the counter before they write it',
    ...backlog(6_000),
    until: 30,
    deploy: { maxConcurrency: 10, timeout: 3 },
    work: (_, tx) => tx.get({ Key: { pk: 'acme', sk: 'USAGE' } }),
    atMost: { transactionsPerEffect: 0.12, unhandled: 0 },
    slow: 'without batch',
  },
  {
    title: 'a full run takes almost half of the timeout',
    ...backlog(2_000),
    until: 200,
    deploy: { maxConcurrency: 5, timeout: 3 },
    work: takesForEach(25),
    atMost: { seconds: 12, errors: 0, unhandled: 0 },
    slow: 'without batch',
  },
  {
    title: 'a full run takes more than half of the timeout',
    ...backlog(2_000),
    until: 200,
    deploy: { maxConcurrency: 5, timeout: 3 },
    work: takesForEach(35),
    atMost: { seconds: 17, errors: 0, unhandled: 0 },
    slow: 'without batch',
  },
]

export const FAULTY: readonly Row[] = [
  {
    title: 'each run takes 0.7 of its 3 seconds, and the counter is throttled for a moment',
    traffic: oneTenant(80),
    seconds: 60,
    until: 120,
    deploy: { timeout: 3 },
    work: () => sleep(700),
    cancels: () => time() > 5 && time() < 9 && 'ThrottlingError',
    atMost: { medianDelay: 2 },
    slow: 'without batch',
  },
  {
    title: "one tenant's counter is always throttled",
    traffic: manyTenants(5),
    seconds: 240,
    cancels: (tenant) => tenant === 'busy' && 'ThrottlingError',
    atMost: { medianDelay: 4, errors: 0 },
  },
  {
    title: "70% of the writes to one tenant's counter meet a conflict",
    traffic: manyTenants(5),
    seconds: 240,
    cancels: (tenant, random) => tenant === 'busy' && random() < 0.7 && 'TransactionConflict',
    atMost: { p99Delay: 4, errors: 0 },
  },
  {
    title: "DynamoDB leaves 2% of the inbox's keys unprocessed",
    traffic: oneTenant(25),
    seconds: 60,
    until: 120,
    unprocessedShare: 0.02,
    atMost: { p99Delay: 2, errors: 0 },
  },
  {
    title: 'one event hangs',
    traffic: oneTenant(3, (second, index) => second === 5 && index === 0),
    seconds: 120,
    until: 400,
    work: hangIfToBlame,
    atMost: { p99Delay: 20 },
  },
  {
    title: 'a new event hangs every 30 seconds',
    traffic: oneTenant(3, (second, index) => second % 30 === 5 && index === 0),
    seconds: 900,
    work: hangIfToBlame,
    atMost: { medianDelay: 70 },
  },
  {
    title: "one of 50 events hangs, on the user's own queue with five receives",
    traffic: oneTenant(50, (_, index) => index === 10),
    seconds: 1,
    until: 1_100,
    deploy: { batchSize: 50, batchingWindow: 2 },
    ownQueueReceives: 5,
    work: hangIfToBlame,
    atMost: { unhandled: 0 },
    // All events share the first run, so they wait for the visibility timeout, and then for half of the function's.
    extraDelay: 182 + 15,
  },
  {
    title: 'a table with 300 write units has a backlog',
    traffic: (second, random) => oneTenant(second === 0 ? 3_060 : 60)(second, random),
    seconds: 60,
    writeUnits: 300,
    atLeast: { eventsPerSecond: 45 },
  },
  {
    title: 'the counter is throttled for ten minutes, while 200 events a second arrive',
    traffic: oneTenant(200),
    seconds: OUTAGE + 420,
    isOver: (waiting) => time() > OUTAGE && waiting < 300,
    cancels: () => time() < OUTAGE && 'ThrottlingError',
    atMost: { seconds: OUTAGE + 400 },
    slow: 'both',
  },
]
