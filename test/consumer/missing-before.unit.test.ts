import { describe, expect, it } from 'vitest'
import { missingBefore, type Position, type Start } from '../../lib/consumer/order.js'

const at = (version: number, index = 0, count = 1): Position => ({ version, index, count })
const here: Start = { kind: 'here' }
const first: Start = { kind: 'first', version: 1 }

describe('missingBefore, for a known aggregate', () => {
  it.each<[Position, Position, string[]]>([
    [at(1), at(2), []],
    [at(1), at(3), ['version 2']],
    [at(1), at(9), ['versions 2 to 8']],
    [at(2), at(1), []],
    [at(2), at(2), []],
    [at(1, 0, 2), at(2, 1, 2), []],
    [at(2, 1, 2), at(3), []],
    [at(2, 0, 4), at(2, 3, 4), ['events 1 to 2 of version 2']],
    [at(2, 0, 3), at(5, 1, 2), ['events 1 to 2 of version 2', 'versions 3 to 4', 'event 0 of version 5']],
  ])('after %j, the event %j is missing %j', (highest, position, missing) => {
    expect(missingBefore(highest, position, here)).toEqual(missing)
    expect(missingBefore(highest, position, first)).toEqual(missing)
  })
})

describe('missingBefore, for a new aggregate', () => {
  it("lists only earlier events of the same transaction with `start: 'here'`", () => {
    expect(missingBefore(undefined, at(50, 0, 3), here)).toEqual([])
    expect(missingBefore(undefined, at(50, 2, 3), here)).toEqual(['events 0 to 1 of version 50'])
  })

  it.each<[Position, Start, string[]]>([
    [at(1), first, []],
    [at(1, 2, 3), first, ['events 0 to 1 of version 1']],
    [at(2), first, ['version 1']],
    [at(50), first, ['version 1', 'versions 2 to 49']],
    [at(0), { kind: 'first', version: 0 }, []],
    [at(1), { kind: 'first', version: 0 }, ['version 0']],
  ])('the event %j with the start %j is missing %j', (position, start, missing) => {
    expect(missingBefore(undefined, position, start)).toEqual(missing)
  })
})
