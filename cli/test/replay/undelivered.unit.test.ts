import { expect, it } from 'vitest'
import { archived } from '../../../test/support/archive/objects.js'
import { ACCEPTED, DENIED, MALFORMED } from '../../../test/support/delivery/scripted-destination.js'
import { FakeClock } from '../../../test/support/fake-clock.js'
import { Recovery } from '../../replay/undelivered.js'
import { each, ScriptedTarget, type TargetScript } from './scripted-target.js'

/** The first letter of an ID is its aggregate. An ID that ends in `?` cannot be found. */
const record = (...ids: string[]): string =>
  JSON.stringify({
    failedMessages: ids.map((id) => ({ deduplicationId: id, eventGroupId: `Order#${id[0]}` })),
  })

function setUp(
  script: TargetScript = {},
  { isFifo = false, interruptAfter = Number.POSITIVE_INFINITY } = {},
) {
  const target = new ScriptedTarget(script)
  const recovery = new Recovery({
    target,
    isFifo,
    find: async (events) =>
      new Map(events.map(({ eventId }) => [eventId, eventId.endsWith('?') ? 'gone' : archived(eventId)])),
    clock: new FakeClock(),
    random: () => 0.5,
    onWait: () => undefined,
    isInterrupted: () => target.calls.length >= interruptAfter,
  })
  return { target, recovery }
}
const rejects = (id: string): TargetScript => ({
  answer: each(({ eventId }) => (eventId === id ? MALFORMED : ACCEPTED)),
})

it('releases a record only when all of its events were accepted', async () => {
  const { recovery } = setUp(rejects('b2'))
  expect(await recovery.recover([record('a1', 'a2'), record('b1', 'b2'), record('c?', 'c2')])).toEqual([
    true,
    false,
    false,
  ])
  expect(recovery.sent).toBe(4)
  expect(recovery.failures.map(({ eventId }) => eventId)).toEqual(['c?', 'b2'])
})

it.each([
  'secret',
  '{"detail":{"data":"secret"}}',
  '{"failedMessages":[]}',
  '{"failedMessages":[null,{"deduplicationId":null,"eventGroupId":"a"}]}',
])('keeps the message %s without quoting it', async (body) => {
  const { recovery } = setUp()
  expect(await recovery.recover([body])).toEqual([false])
  expect(JSON.stringify(recovery.failures)).not.toContain('secret')
})

it.each(['a?', 'a1'])('lets nothing overtake %s in a FIFO queue', async (first) => {
  const { recovery, target } = setUp({ ...rejects('a1'), mayJoin: () => false }, { isFifo: true })
  expect(await recovery.recover([record(first), record('a2'), record('b1')])).toEqual([false, false, true])
  expect(target.accepted).toEqual(['b1'])
})

it('stops when the queue accepts no event', async () => {
  const { recovery, target } = setUp({ maxEntries: 1, answer: () => ({ kind: 'denied', error: DENIED }) })
  expect(await recovery.recover([record('a1'), record('b1')])).toEqual([false, false])
  expect(target.calls.flat()).not.toContain('b1')
})

it('stops after Ctrl-C', async () => {
  const { recovery } = setUp({ maxEntries: 1 }, { interruptAfter: 1 })
  expect(await recovery.recover([record('a1'), record('b1')])).toEqual([true, false])
})
