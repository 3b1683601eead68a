import { expect, it } from 'vitest'
import { DAY, type Duration, HOUR, MINUTE, milliseconds } from '../../../../local/cloud/time/clock.js'
import { ClockMover } from '../../../console/actions/clock-mover.js'
import type { EventStatus } from '../../../console/console-state.js'

/** The event is due after a day, and gets its final status at `changesAt`. */
function setUp(status: EventStatus, changesAt: number, errorCode: string | null = null) {
  let now = 0
  const move = async (duration: Duration): Promise<void> => {
    now += milliseconds(duration)
  }
  const mover = new ClockMover({ now: () => now, advance: move, skip: move }, () => undefined)
  const read = async () =>
    now < changesAt
      ? { type: 'Reminder', status: 'scheduled' as const, dueAt: DAY, errorCode: null }
      : { type: 'Reminder', status, dueAt: null, errorCode }
  return { mover, now: () => now, skipUntilSent: () => mover.skipUntilSent(read, { isOn: false }) }
}

it('waits for a sweeper that runs once an hour', async () => {
  expect(await setUp('published', DAY + HOUR).skipUntilSent()).toBe(
    'The clock was moved by 1 d 1 h. Reminder has been sent.',
  )
})

it('takes an archived event for sent', async () => {
  expect(await setUp('archived', DAY).skipUntilSent()).toContain('Reminder has been sent.')
})

it.each([
  ['dead', 'InvalidRow', '1 d 0 h. Reminder is a dead letter: InvalidRow'],
  ['gone', null, '1 d 0 h. The row of Reminder is gone'],
  ['retrying', 'InternalFailure', '1 d 1 h. Reminder is still waiting. Its last try failed: InternalFailure'],
  ['scheduled', null, '1 d 1 h. Reminder is still waiting. To check the sweeper'],
] as const)('reports no success for an event that ends up %s', async (status, errorCode, message) => {
  await expect(setUp(status, DAY, errorCode).skipUntilSent()).rejects.toThrow(message)
})

it('does not move the clock for an event that is no longer scheduled', async () => {
  await expect(setUp('gone', 0).skipUntilSent()).rejects.toThrow('The clock was not moved')
})

it('does not wait for the sweeper after a stop', async () => {
  const { mover, skipUntilSent } = setUp('published', DAY + HOUR)
  const skipping = skipUntilSent()
  while (mover.move === null) await Promise.resolve()
  mover.stop()
  expect(await skipping).toBe('The clock was stopped after 1 d 0 h. Reminder is still waiting.')
})

it('refuses a skip while the clock moves, and accepts a move after a stop', async () => {
  const { mover } = setUp('published', 0)
  const [first, second] = [mover.advance(HOUR), mover.skip(DAY)]
  mover.stop()
  await expect(second).rejects.toThrow('already moving')
  expect(await first).toBe('The clock was stopped after 1 min.')
  expect(await mover.advance(HOUR)).toBe('The clock was moved by 60 min.')
})

it('adds an advance to the one that is running', async () => {
  const { mover, now } = setUp('published', 0)
  const both = Promise.all([mover.advance(HOUR), mover.advance(MINUTE)])
  const { left, move } = mover
  expect(await both).toEqual(['The clock was moved by 60 min.', 'The clock was moved by 1 min.'])
  expect([left, move?.to, now()]).toEqual([61 * MINUTE, 61 * MINUTE, 61 * MINUTE])
  expect(mover.left).toBe(0)
})
