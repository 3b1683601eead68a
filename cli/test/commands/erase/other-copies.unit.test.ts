import { expect, it } from 'vitest'
import { listOtherCopies } from '../../../commands/erase/other-copies.js'

it("names the hourly check's checkpoint, which has aggregates' IDs", () => {
  expect(listOtherCopies([])).toContainEqual({
    place: "hourly check's checkpoint",
    holds: 'IDs',
    expires: 'at its next run, or by TTL',
  })
})
