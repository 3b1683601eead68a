import { describe, expect, it } from 'vitest'
import { OWNER } from '../../lib/store/layout.js'
import {
  ACCEPTED,
  DENIED,
  each,
  INTERNAL,
  MALFORMED,
  REFUSED,
} from '../support/delivery/scripted-destination.js'
import { MINUTE, setUpSweeper } from '../support/delivery/set-up-sweeper.js'

// Users search their logs for these values, so they must not change when the code renames an outcome.
describe('the `outcome` in the log line of a failed event', () => {
  it.each([
    ['record', 'a failed attempt', REFUSED, 'warn'],
    ['isolated', 'a postponed event', INTERNAL, 'warn'],
    ['denied', 'a denied event', { kind: 'denied', error: DENIED }, 'error'],
    ['rejected', 'a rejected event', MALFORMED, 'error'],
  ] as const)('is `%s` for %s', async (outcome, _, failure, level) => {
    const setup = setUpSweeper({}, { answer: each(({ id }) => (id === 'a1' ? failure : ACCEPTED)) })
    setup.write(OWNER.retry, ['a1', 'a2'], -MINUTE)
    await setup.sweep()
    expect(setup.sink.lines).toMatchObject([{ level, eventId: 'a1', outcome, errorCode: failure.error.code }])
  })

  it('is `published` for an accepted event whose row could not be marked', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, ['a1'], -MINUTE)
    setup.store.fail(({ transition }) => transition === 'publish')
    await setup.sweep()
    expect(setup.sink.lines).toMatchObject([{ level: 'warn', eventId: 'a1', outcome: 'published' }])
  })
})
