// Runs one random mix of timers, failures and an outage in two clouds. One advances, and the other skips.
import { Duration } from 'aws-cdk-lib'
import { expect, it } from 'vitest'
import { listTimerRuns, setTimers } from '../../../bench/skip/timer-app.js'
import { MINUTE, SECOND } from '../../../local/cloud/time/clock.js'
import { seededRandom } from '../../../local/cloud/time/seeded-random.js'
import { firingAlarms, IS_LONG, runsOf, setUp, synth, totalOf } from './set-up.js'

const SPAN = 150 * MINUTE
/** The time runs while a cloud is idle, such as between two steps of its deployment. A missed sweep would cost a minute. */
const TOLERANCE = 10 * SECOND

async function run(assembly: string, seed: number, move: 'advance' | 'skip') {
  const cloud = await setUp(assembly, seed)
  const random = seededRandom(seed)
  const minutes = (from: number, to: number) => Math.floor(from + random() * (to - from)) * MINUTE
  // This event is old enough for the archive in the middle of the span.
  await setTimers(cloud, { old: { dueAt: cloud.clock.now() + MINUTE, later: [], failsUntil: 0 } })
  await cloud.clock.skip('24h 30m')
  // Everything is due well between two sweeps, so that a slow sweep cannot find it a minute sooner.
  await cloud.clock.advance('1m')
  const start = (runsOf(cloud, 'Loans/Sweeper').at(-1) ?? 0) + 40 * SECOND
  const timer = (failsFor: number) => {
    const dueAt = start + minutes(2, 40)
    const later = [dueAt + minutes(15, 20), dueAt + minutes(25, 60)].slice(0, Math.floor(random() * 3))
    return { dueAt, later, failsUntil: dueAt + failsFor }
  }
  const from = start + minutes(105, 115)
  const outage = { from: new Date(from), to: new Date(from + minutes(5, 15)) }
  cloud.faults.outage(seed % 4 === 0 ? 'dynamodb' : seed % 3 === 0 ? 'eventsv2' : 'events', outage)
  await setTimers(cloud, {
    ...Object.fromEntries(['a', 'b', 'c', 'd'].map((id) => [id, timer(0)])),
    // The failures end about halfway between two tries.
    retried: timer(3 * MINUTE),
    retriedOften: timer(6 * MINUTE),
    dead: timer(2 * SPAN),
    inOutage: { dueAt: from + 2 * MINUTE, later: [], failsUntil: 0 },
    notYetDue: { dueAt: start + 2 * SPAN, later: [], failsUntil: 0 },
  })
  await cloud.clock[move](SPAN)

  const [, ...runs] = await listTimerRuns(cloud)
  const delayed = runs.find(({ id }) => id === 'inOutage')
  expect(delayed?.ranAt).toBeGreaterThan(outage.to.getTime())
  const [archiving] = await cloud.metrics({ name: 'EventsArchived' })
  return {
    result: {
      effects: runs.map(({ id, dueAt }) => [id, dueAt - start]),
      archived: await totalOf(cloud, 'EventsArchived'),
      alarms: firingAlarms(cloud),
    },
    times: runs.map(({ ranAt }) => ranAt - start),
    firstArchiving: Number(archiving?.at) - start,
    sweeps: runsOf(cloud, 'Loans/Sweeper').length,
  }
}

it.each(IS_LONG ? [1, 2, 3, 4, 5, 6] : [1])(
  'a skip has the same effects as an advance, at the same times (seed %i)',
  async (seed) => {
    const assembly = await synth({
      names: ['Loans'],
      outbox: {
        verify: false,
        retention: Duration.hours(25),
        ...(seed % 3 === 0 && { customEventBus: true }),
      },
      consumer: { fifo: seed % 2 === 0, retry: { giveUpAfter: Duration.minutes(20) } },
    })
    const advanced = await run(assembly, seed, 'advance')
    const skipped = await run(assembly, seed, 'skip')

    expect(advanced.result).toMatchObject({ archived: 1, alarms: ['consumer-dead-letters'] })
    expect(skipped.result).toEqual(advanced.result)
    for (const [place, time] of advanced.times.entries())
      expect(
        Math.abs(Number(skipped.times[place]) - time),
        String(advanced.result.effects[place]),
      ).toBeLessThan(TOLERANCE)
    // A row was published during a sweep, so its time comes during a sweep too. It can wait for the next one.
    expect(Math.abs(skipped.firstArchiving - advanced.firstArchiving)).toBeLessThan(MINUTE + TOLERANCE)
    expect(skipped.sweeps).toBeLessThan(advanced.sweeps / 2)
  },
  300_000,
)
