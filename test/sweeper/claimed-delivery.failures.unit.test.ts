import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { describe, expect, it } from 'vitest'
import type { EntryResult } from '../../lib/destination/event-destination.js'
import { OWNER } from '../../lib/store/layout.js'
import { seededRandom } from '../../local/cloud/time/seeded-random.js'
import { idOf } from '../support/delivery/rows.js'
import {
  ACCEPTED,
  each,
  INTERNAL,
  REFUSED,
  timesOutFor,
  UNAVAILABLE,
} from '../support/delivery/scripted-destination.js'
import { HOUR, MINUTE, SECOND, setUpSweeper } from '../support/delivery/set-up-sweeper.js'
import { START } from '../support/fake-clock.js'

const DENIED: EntryResult = {
  kind: 'denied',
  error: { code: 'NotAuthorizedForDetailTypeException', message: 'Not authorized for the detail type.' },
}

const failing = (ids: readonly string[], failure: EntryResult) =>
  each((event) => (ids.includes(idOf(event)) ? failure : ACCEPTED))

describe('a sweep, when one event fails while others succeed', () => {
  it('doubles the backoff each time, up to 15 minutes', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, ['a1', 'b1'], -MINUTE)
    setup.answer = failing(['a1'], REFUSED)
    const waits: number[] = []
    for (let sweep = 1; sweep <= 6; sweep += 1) {
      await setup.sweep()
      expect(setup.row('a1')).toMatchObject({ obStatus: 'PENDING', obAttempts: sweep })
      expect(setup.row('a1')).not.toHaveProperty('obClaims')
      const wait = START + setup.dueIn('a1') - setup.clock.now()
      waits.push(Math.round(wait / SECOND))
      setup.clock.advance(wait + SECOND)
    }
    // The backoffs are 1, 2, 4, 8, 15 and 15 minutes. Half of each is jitter, and `random` returns 0.5.
    expect(waits).toEqual([45, 90, 180, 360, 675, 675])
    expect(setup.sent()).toEqual(['b1'])
    expect(setup.sink.counts).toMatchObject({ EventsBackedOff: 6 })
  })

  it('makes the event a dead letter a day after its first failure, and reports its history', async () => {
    const setup = setUpSweeper()
    const obFailedAt = new Date(START - 24 * HOUR).toISOString()
    setup.write(OWNER.retry, ['a1', 'b1'], -MINUTE, { obAttempts: 100, obFailedAt })
    setup.answer = failing(['a1'], REFUSED)
    await setup.sweep()
    expect(setup.states('a1', 'b1')).toEqual(['DEAD/operator', 'PUBLISHED'])
    expect(setup.row('a1')).toMatchObject({
      obAttempts: 101,
      obFailedAt,
      obDeaths: 1,
      obError: 'InvalidArgument: Not this one',
    })
    const [call] = setup.sqs.commandCalls(SendMessageCommand)
    expect(JSON.parse(String(call?.args[0].input.MessageBody))).toMatchObject({
      errorCode: 'InvalidArgument',
      attempts: 101,
      firstFailedAt: obFailedAt,
      diedAt: setup.row('a1')['obDiedAt'],
    })
    expect(setup.sink.counts).toMatchObject({ EventsPublished: 1, EventsGivenUp: 1 })
    expect(setup.sink.lines).toMatchObject([
      { level: 'error', message: 'An event kept failing and became a dead letter', eventId: 'a1' },
    ])
  })

  it.each([
    ['less than a day has passed', new Date(START - 24 * HOUR + MINUTE).toISOString()],
    ['the time of the first failure is invalid', 'yesterday'],
    ['the first failure is in the future', new Date(START + HOUR).toISOString()],
  ])('does not give up if %s', async (_, obFailedAt) => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, ['a1', 'b1'], -MINUTE, { obAttempts: 100, obFailedAt })
    setup.answer = failing(['a1'], REFUSED)
    await setup.sweep()
    expect(setup.state('a1')).toBe('PENDING/retry')
  })

  it('retries a lone event once after a passed health check, because an outage may just have ended', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, ['a1'], -MINUTE)
    setup.answer = each((_, tries) => (tries === 0 ? REFUSED : ACCEPTED))
    await setup.sweep()
    expect([setup.calls(), setup.state('a1')]).toEqual([['a1', 'a1'], 'PUBLISHED'])
    expect(setup.row('a1')).not.toHaveProperty('obAttempts')
  })
})

describe('a sweep, when an event is denied', () => {
  it('counts no attempt and never gives up, however long the permission is missing', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, ['a1', 'b1'], -MINUTE)
    setup.answer = failing(['a1'], DENIED)
    const waits: number[] = []
    for (let sweep = 0; sweep < 20; sweep += 1) {
      await setup.sweep()
      const wait = START + setup.dueIn('a1') - setup.clock.now()
      waits.push(Math.round(wait / SECOND))
      setup.clock.advance(wait + SECOND)
    }
    expect(setup.state('a1')).toBe('PENDING/retry')
    expect(setup.row('a1')).not.toHaveProperty('obAttempts')
    expect(setup.row('a1')).not.toHaveProperty('obFailedAt')
    expect(setup.sink.counts).toMatchObject({ EventsDenied: 20, EventsBackedOff: 20 })
    expect(setup.sink.lines[0]).toMatchObject({
      level: 'error',
      message: 'An event was denied; it will be retried until you fix the permission or setting',
      errorCode: 'NotAuthorizedForDetailTypeException',
    })
    // The backoff is about as long as the age of the event.
    expect(waits.slice(0, 4)).toEqual([45, 45, 45, 90])
    expect(Math.max(...waits)).toBe(675)
    setup.clock.advance(48 * HOUR)
    await setup.sweep()
    expect(setup.state('a1')).toBe('PENDING/retry')
    setup.answer = each(() => ACCEPTED)
    setup.clock.advance(15 * MINUTE)
    await setup.sweep()
    expect(setup.state('a1')).toBe('PUBLISHED')
  })

  it('does not give up even if the event had failed attempts two days ago', async () => {
    const setup = setUpSweeper()
    const obFailedAt = new Date(START - 48 * HOUR).toISOString()
    setup.write(OWNER.retry, ['a1', 'b1'], -MINUTE, { obAttempts: 3, obFailedAt })
    setup.answer = failing(['a1'], DENIED)
    await setup.sweep()
    expect(setup.row('a1')).toMatchObject({ obStatus: 'PENDING', obAttempts: 3 })
  })
})

describe('a sweep, when an event always gets an internal error', () => {
  it('counts no attempt, and backs off by the age of the event', async () => {
    const setup = setUpSweeper()
    const obTime = new Date(START - 10 * MINUTE).toISOString()
    setup.write(OWNER.retry, ['a1', 'b1'], -MINUTE, { obTime })
    setup.answer = failing(['a1'], INTERNAL)
    await setup.sweep()
    expect(setup.row('a1')).not.toHaveProperty('obAttempts')
    // The backoff is 8 minutes, the largest power of two below the age. Jitter makes it 6.
    expect(Math.round((START + setup.dueIn('a1') - setup.clock.now()) / SECOND)).toBe(360)
  })
})

describe('a sweep, when an early event of an aggregate fails', () => {
  it.each([
    ['is refused', REFUSED],
    ['is denied', DENIED],
    ['has an internal error', INTERNAL],
  ])('still sends the later events if the earlier one %s', async (_, failure) => {
    const setup = setUpSweeper()
    const ids = Array.from({ length: 15 }, (__, index) => `a${index + 10}`)
    setup.write(OWNER.retry, [...ids, 'b1'], -MINUTE)
    setup.answer = failing(['a10'], failure)
    await setup.sweep()
    expect(setup.sent().filter((id) => id.startsWith('a'))).toEqual(ids.slice(1))
    expect(setup.states('a10', 'a11')).toEqual(['PENDING/retry', 'PUBLISHED'])
  })
})

/** Ten aggregates of one shard of the index: one page, one call. */
const TEN = ['Ā', 'ė', 'ĵ', 'Ŗ', 'Ɓ', 'Ɗ', 'Ƴ', 'ǎ', 'ǒ', 'ǔ']

/**
 * Each case has the number of slow events, and the seconds that the first health check and the backlog count take.
 * Finding a slow event needs 15 of the 23 seconds that the shortest sweep has for sending.
 */
const CASES = [
  [1, 0, 0],
  [1, 3, 4],
  [1, 2.9, 5],
  [2, 0, 0],
  [4, 0, 0],
] as const

// Each call that contains a slow event times out. Such events must not use up every sweep forever.
describe.each([44, 55])('sweeps of %i s, with events that make their call time out', (timeout) => {
  it.each(CASES)(
    'deliver the healthy events next to %i slow ones (health check: %f s, backlog count: %f s)',
    async (count, healthCheck, backlogCount) => {
      // Jitter decides which events are retried together, so it has to vary.
      const setup = setUpSweeper({ random: seededRandom(1) })
      const all = TEN.map((name) => `${name}1`)
      const bad = all.slice(0, count)
      setup.answer = timesOutFor(bad, setup.clock)
      let isFirstCheck = true
      setup.healthCheck = () => {
        if (isFirstCheck) setup.clock.advance(healthCheck * SECOND)
        isFirstCheck = false
        return undefined
      }
      setup.index.onAll = () => setup.clock.advance(backlogCount * SECOND)
      setup.write(OWNER.retry, all, -MINUTE)
      const sweeper = setup.newSweeper()
      for (let sweep = 0; sweep < 120; sweep += 1) {
        const start = setup.clock.now()
        isFirstCheck = true
        await sweeper.sweep({ getRemainingTimeInMillis: () => start + timeout * SECOND - setup.clock.now() })
        setup.clock.advance(Math.max(0, MINUTE - (setup.clock.now() - start)))
      }
      expect(new Set(setup.states(...all.slice(count)))).toEqual(new Set(['PUBLISHED']))
      // The slow events back off, and never become dead letters.
      expect(new Set(setup.states(...bad))).toEqual(new Set(['PENDING/retry']))
      const tries = setup.destination.calls.flat().filter((event) => bad.includes(idOf(event))).length
      expect(tries / count).toBeLessThan(60)
    },
  )
})

describe('a sweep, when the calls of all due events fail', () => {
  it('postpones the events and reports no outage if the health check passes', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, ['a1', 'b1', 'c1'], -MINUTE)
    setup.answer = () => UNAVAILABLE
    await setup.sweep()
    expect(setup.sink.counts).toMatchObject({ EventsBackedOff: 3 })
    expect(setup.sink.counts['Outages']).toBeUndefined()
    expect(setup.states('a1', 'b1', 'c1')).toEqual(['PENDING/retry', 'PENDING/retry', 'PENDING/retry'])
  })

  it('reports an outage if the health check fails too', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, [`${TEN[0]}1`, `${TEN[1]}1`], -MINUTE)
    setup.answer = () => UNAVAILABLE
    // The checks at the start of the sweep and after the retries pass. Later ones fail.
    let passing = 2
    setup.healthCheck = () => (passing-- > 0 ? undefined : { code: 'Down', message: 'Down' })
    await setup.sweep()
    expect(setup.sink.counts).toMatchObject({ Outages: 1 })
    expect(setup.sink.counts['EventsBackedOff']).toBeUndefined()
  })
})
