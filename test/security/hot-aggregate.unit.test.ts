import { expect, it } from 'vitest'
import { deliver } from '../support/delivery/deliver.js'
import { idOf, makeRow } from '../support/delivery/rows.js'
import { ACCEPTED, each } from '../support/delivery/scripted-destination.js'

it('an aggregate that floods a batch does not delay the others, which are sent in one of the first two calls', async () => {
  const hot = Array.from({ length: 90 }, (_, index) => makeRow({ aggregateId: 'hot', id: `hot-${index}` }))
  const others = Array.from({ length: 10 }, (_, index) =>
    makeRow({ aggregateId: `other-${index}`, id: `other-${index}` }),
  )
  // The worst order: all others come last.
  const { destination, kinds } = await deliver([...hot, ...others], { answer: each(() => ACCEPTED) })
  const calls = destination.calls.map((call) => call.map(idOf))
  const callOfOthers = calls.findIndex((call) => call.some((id) => id.startsWith('other')))
  expect(calls[callOfOthers]).toEqual(others.map(({ identity }) => identity.eventId))
  expect(callOfOthers).toBeLessThan(2)
  expect(calls).toHaveLength(10)
  expect(new Set(Object.values(kinds))).toEqual(new Set(['published']))
})
