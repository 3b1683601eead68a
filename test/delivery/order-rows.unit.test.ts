import { expect, it } from 'vitest'
import { orderRows, type PendingRow } from '../../lib/delivery/pending-row.js'

/** `a2` is version 2 of the aggregate `a`; `a` has no version. */
const row = ([aggregateId, sequence]: string) =>
  ({ identity: { aggregateType: 'Order', aggregateId }, sequence }) as PendingRow

it.each([
  ['a2 a1', 'a1 a2'],
  ['a3 a a1 a2', 'a1 a a2 a3'],
  ['b2 a2 b a1 b1 a', 'b1 a1 b a2 b2 a'],
])(
  'orderRows sorts the versioned rows of each aggregate, and leaves other rows in place: %s',
  (given, sorted) => {
    expect(orderRows(given.split(' ').map(row))).toEqual(sorted.split(' ').map(row))
  },
)
