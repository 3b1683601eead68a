import { describe, expect, it } from 'vitest'
import { type ItemChange, itemKey } from '../../../../local/cloud/streams/item-change.js'
import { TableStream } from '../../../../local/cloud/streams/table-stream.js'
import { Activity } from '../../../../local/cloud/time/activity.js'
import { insert, keysIn, START, STREAM, setUpLog } from './stream-fixture.js'

/**
 * Returns the orders in which records appear over many seeds, if one read of the engine returns them all. That happens
 * on a busy machine. In `steps`, a letter's first use begins a transaction with one item, and its second use commits it.
 * `checks` gives a transaction a second item, which it checks but does not change.
 */
async function possibleOrders(steps: string, checks: Record<string, string> = {}): Promise<string[]> {
  const orders = new Set<string>()
  for (let seed = 0; seed < 50; seed += 1) {
    const { log } = setUpLog({ shards: 1, delayedTransactions: 0 }, seed)
    const committed: ItemChange[] = []
    const stream = new TableStream({
      arn: STREAM,
      label: '',
      tableName: 'orders',
      viewType: 'NEW_IMAGE',
      keySchema: [],
      createdAt: START,
      engineStream: { read: async () => committed.splice(0) },
      log,
      activity: new Activity(),
      spies: { warn: expect.unreachable },
    })
    const open = new Map<string, () => void>()
    for (const letter of steps) {
      const end = open.get(letter)
      if (end === undefined)
        open.set(
          letter,
          stream.transaction([letter, checks[letter] ?? letter].map((name) => itemKey(insert(name).keys))),
        )
      else {
        committed.push(insert(letter))
        end()
      }
    }
    await stream.settle()
    orders.add(keysIn(log).join('').replaceAll('/1', ''))
  }
  return [...orders].sort()
}

describe('TableStream', () => {
  it('keeps the order of transactions that ran one after the other', async () => {
    expect(await possibleOrders('aabbcc')).toEqual(['abc'])
  })

  it('keeps that order if a transaction checks an item that a later one changes', async () => {
    expect(await possibleOrders('aabbcc', { a: 'c' })).toEqual(['abc'])
  })

  it('shuffles transactions that overlapped, and only those', async () => {
    expect(await possibleOrders('aabcbcdd')).toEqual(['abcd', 'acbd'])
  })
})
