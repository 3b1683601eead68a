import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { describe, expect, it } from 'vitest'
import type { EntryResult } from '../../lib/destination/event-destination.js'
import { OWNER } from '../../lib/store/layout.js'
import { idOf } from '../support/delivery/rows.js'
import { ACCEPTED, each, INTERNAL, REFUSED } from '../support/delivery/scripted-destination.js'
import { HOUR, MINUTE, SECOND, setUpSweeper } from '../support/delivery/sweeper.js'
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
