import { describe, expect, it } from 'vitest'
import { laneOf } from '../../../../local/cloud/lambda/event-source-mapping/stream/lane.js'

const keys = (pk: string, sk: string): Record<string, { S: string }> => ({ pk: { S: pk }, sk: { S: sk } })
const items = Array.from({ length: 50 }, (_, index) => String(index))

describe('laneOf', () => {
  it('uses one lane with a parallelization factor of 1', () => {
    for (const sk of items) expect(laneOf(keys('a', sk), 1)).toBe(0)
  })

  it('keeps an item in one lane, but spreads a partition key over all lanes', () => {
    const lanes = items.map((sk) => laneOf(keys('a', sk), 3))
    expect(new Set(lanes)).toEqual(new Set([0, 1, 2]))
    expect(items.map((sk) => laneOf(keys('a', sk), 3))).toEqual(lanes)
  })

  it("ignores the order of a key's attributes", () => {
    const { pk = { S: '' }, sk = { S: '' } } = keys('a', 'b')
    expect(laneOf({ pk, sk }, 10)).toBe(laneOf({ sk, pk }, 10))
  })
})
