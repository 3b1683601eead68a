import { expect, it } from 'vitest'
import type { OutgoingEvent } from '../../lib/destination/event-destination.js'
import { START } from '../support/fake-clock.js'
import { idOf, makeRows } from '../support/make-row.js'
import { ACCEPTED, BUSY, each } from '../support/scripted-destination.js'
import { deliver } from './deliver.js'

const ONLY_A = { answer: each((event: OutgoingEvent) => (event.aggregate === 'thing#a' ? BUSY : ACCEPTED)) }

it('keeps the order of an aggregate that is throttled for a few seconds', async () => {
  const answer = each((event, tries) => (idOf(event) === 'a2' && tries < 6 ? BUSY : ACCEPTED))

  const { destination, outage } = await deliver(makeRows('aaabb'), { answer }, { strictOrder: true })

  expect(destination.accepted.map(idOf)).toEqual(['a1', 'b1', 'b2', 'a2', 'a3'])
  expect(outage).toBeUndefined()
})

it('hands over an aggregate that stays throttled, without an attempt, and delivers the others', async () => {
  const { kinds, outage, clock } = await deliver(makeRows('aabb'), ONLY_A, { strictOrder: true })

  expect(kinds).toEqual({ a1: 'isolated', a2: 'along', b1: 'published', b2: 'published' })
  expect(outage).toBeUndefined()
  expect(clock.now() - START).toBeLessThan(6_500)
})

it('does not try a throttled aggregate again after the probe, because no outage explains it', async () => {
  const { kinds, destination } = await deliver(makeRows('a'), ONLY_A)

  expect([kinds, destination.calls.length]).toEqual([{ a1: 'isolated' }, 7])
})

it('keeps a throttled aggregate if there was no time to retry, and reports no outage', async () => {
  const { kinds, outage } = await deliver(makeRows('aabb'), ONLY_A, { strictOrder: true, retryFor: 0 })

  expect(kinds).toEqual({ a1: 'held', a2: 'held', b1: 'published', b2: 'published' })
  expect(outage).toBeUndefined()
})

it('reports an outage if the heartbeat is throttled too', async () => {
  const { kinds, outage } = await deliver(makeRows('ab'), {
    answer: each(() => BUSY),
    probe: () => BUSY.error,
  })

  expect(kinds).toEqual({ a1: 'held', b1: 'held' })
  expect(outage).toEqual(BUSY.error)
})
