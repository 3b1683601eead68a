import { Duration } from 'aws-cdk-lib'
import type { TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { expect, it, vi } from 'vitest'
import { HOUR, IN_COMMIT_ORDER, MINUTE } from '../set-up.js'
import { expectOrder, expectSettled } from './expectations.js'
import { startIndexedEngine } from './indexed-engine.js'
import { advanceTo, BUSY, CALM, type OutageSetup, type Rate, setUpOutage } from './set-up.js'

// Three hours at 20 events a second are 216,000 events. So by default these tests write at the full rate only at the
// start, middle and end of the outage. With OUTBOX_LONG_TESTS=1 they write the whole time, and use the defaults of the
// construct and of the local cloud's shards.
const IS_LONG = (process.env['OUTBOX_LONG_TESTS'] ?? '') !== ''

if (IS_LONG) vi.setConfig({ testTimeout: 3 * HOUR })

interface Outage {
  readonly duration: number
  /** A call that times out takes longer than one that is refused, so the outage has fewer calls. */
  readonly kind: 'unavailable' | 'time-out'
  readonly rate: Rate
  /** How long the short form writes at a time. */
  readonly burst: number
  /** The number of stream shards in the short form. */
  readonly shards: number
}

const BUSY_LOAD = { load: '20 events a second', rate: BUSY, burst: 3_000, shards: 2 }
const CALM_LOAD = { load: 'an event every 30 s', rate: CALM, burst: 2.5 * MINUTE, shards: 1 }

const SHORTER_THAN_RECORD_AGE: readonly (Outage & { readonly lasting: string; readonly load: string })[] = [
  { lasting: '10 min', duration: 10 * MINUTE, kind: 'unavailable', ...BUSY_LOAD },
  { lasting: '40 min', duration: 40 * MINUTE, kind: 'time-out', ...CALM_LOAD },
  // The short form has each duration and each rate once.
  ...(IS_LONG
    ? ([
        { lasting: '10 min', duration: 10 * MINUTE, kind: 'unavailable', ...CALM_LOAD },
        { lasting: '40 min', duration: 40 * MINUTE, kind: 'time-out', ...BUSY_LOAD },
      ] as const)
    : []),
]

async function setUp(shortProps: TransactionalOutboxProps, { shards }: Outage): Promise<OutageSetup> {
  if (IS_LONG)
    return setUpOutage({ local: { streams: IN_COMMIT_ORDER, dynamodbEndpoint: await startIndexedEngine() } })
  return setUpOutage({ props: () => shortProps, local: { streams: { shards, ...IN_COMMIT_ORDER } } })
}

/**
 * The long form's backlog can keep the engine of a slow machine so busy that marks time out. As docs/guarantees.md says,
 * each failed mark may repeat its event once.
 */
function allowedRepeats({ watch }: OutageSetup): ReadonlyMap<string, number> {
  return IS_LONG ? watch.timedOutMarks : new Map()
}

/** Advances the clock until every event has arrived, but by at most `within` milliseconds. */
async function drain({ cloud, ledger }: OutageSetup, within: number): Promise<void> {
  const end = cloud.clock.now() + within
  for (let time = cloud.clock.now(); time < end && ledger.balance().lost.length > 0;) {
    time = Math.min(end, time + 10 * MINUTE)
    await retryUntilIdle(() => advanceTo(cloud, time))
  }
}

/** The cloud waits only a minute to become idle. Thousands of events, or its scan for expired rows, can take longer. */
async function retryUntilIdle(move: () => Promise<void>): Promise<void> {
  for (;;) {
    try {
      return await move()
    } catch (error) {
      if (!IS_LONG || !String(error).includes('become idle')) throw error
    }
  }
}

/** Takes EventBridge down for the outage's duration, while the service keeps writing. */
async function writeDuringOutage(
  { duration, kind, rate, burst }: Outage,
  { cloud, writer, watch, ledger }: OutageSetup,
): Promise<void> {
  const end = cloud.faults.outage('events', { kind })
  const begin = cloud.clock.now()
  if (IS_LONG) await retryUntilIdle(() => writer.keepWriting(rate, begin + duration - cloud.clock.now()))
  else
    for (const at of [0, duration / 2, duration - burst]) {
      await advanceTo(cloud, begin + at)
      await writer.keepWriting(rate, burst)
    }
  await retryUntilIdle(() => advanceTo(cloud, begin + duration))
  expect(watch.accepted).toEqual([])
  expect(ledger.arrivals()).toEqual([])
  end()
}

// No record gets older than the mapping's limit of an hour, so the relay holds its shards and continues where it
// stopped. No response is lost, so the outage causes no duplicates.
it.each(SHORTER_THAN_RECORD_AGE)(
  'the relay delivers everything once and in order after EventBridge was down for $lasting, at $load',
  async (outage) => {
    const setup = await setUp({ sweeper: { interval: Duration.minutes(5) } }, outage)
    await writeDuringOutage(outage, setup)
    // The mapping's longest backoff is much shorter than this.
    await drain(setup, 2 * MINUTE)
    await expectSettled(setup, { allowedRepeats: allowedRepeats(setup) })
    expectOrder(setup)
    const { watch, sweeper } = setup
    expect(watch.sentBy(sweeper).size).toBe(0)
    expect(watch.givenUp).toBe(0)
  },
)

// When the outage ends, most records are older than the mapping's limit (ten minutes in the short form). The sweeper
// takes no event that the relay may still hold, so the outage causes no duplicates.
it.each([BUSY_LOAD, CALM_LOAD])(
  'the sweeper delivers what the mapping gave up on while EventBridge was down for 3 h, at $load',
  async (rate) => {
    const outage = { duration: 3 * HOUR, kind: 'time-out', ...rate } as const
    const setup = await setUp(
      { relay: { maxRecordAge: Duration.minutes(10) }, sweeper: { interval: Duration.minutes(5) } },
      outage,
    )
    await writeDuringOutage(outage, setup)
    const { watch, writer, relay, sweeper } = setup
    expect(watch.givenUp).toBeGreaterThan(0)
    watch.forgetSent()
    // The grace period is the limit plus 15 minutes, and then even the youngest event is due. In the long form, the
    // backlog takes many sweeps.
    await drain(setup, IS_LONG ? 6 * HOUR : 30 * MINUTE)
    await expectSettled(setup, { allowedRepeats: allowedRepeats(setup) })
    const sent = { byRelay: watch.sentBy(relay), bySweeper: watch.sentBy(sweeper) }
    expect(new Set([...sent.byRelay, ...sent.bySweeper]).size).toBe(writer.written.length)
    const byBoth = [...sent.byRelay].filter((eventId) => sent.bySweeper.has(eventId))
    expect(byBoth.filter((eventId) => !allowedRepeats(setup).has(eventId))).toEqual([])
    expect(sent.byRelay).toContain(writer.written.at(-1)?.eventId)
    expect(sent.bySweeper).toContain(writer.written.at(0)?.eventId)
  },
)
