import { expect, it } from 'vitest'
import { listOtherCopies } from '../../../commands/erase/other-copies.js'
import { setUpDeadLetters } from '../shared/consumers/set-up.js'

it("names the hourly check's checkpoint, which has aggregates' IDs", () => {
  const { source, outbox, clock } = setUpDeadLetters([])
  expect(listOtherCopies({ clients: source.clients, outbox, options: {}, clock }, [])).toContainEqual({
    place: "hourly check's checkpoint",
    holds: 'IDs',
    expires: 'at its next run, or by TTL',
  })
})
