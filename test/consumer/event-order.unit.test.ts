import { expect, it } from 'vitest'
import { type EventOrder, eventOrder, type Position } from '../../lib/consumer/order.js'

const at = (version: number, index = 0, count = 1): Position => ({ version, index, count })

it.each<[string, Position | undefined, Position, EventOrder]>([
  ['nothing was seen', undefined, at(50), 'first'],
  ['nothing was seen, and its transaction has an earlier event', undefined, at(50, 1, 2), 'gap'],
  ['the previous version was seen', at(1), at(2), 'next'],
  ['the same event was seen', at(2), at(2), 'old'],
  ['a later version was seen', at(3), at(2), 'old'],
  ['a version is missing', at(1), at(3), 'gap'],
  ['the previous event of the same version was seen', at(2, 0, 3), at(2, 1, 3), 'next'],
  ['an event of the same version is missing', at(2, 0, 3), at(2, 2, 3), 'gap'],
  ['a later event of the same version was seen', at(2, 2, 3), at(2, 1, 3), 'old'],
  ['all events of the previous version were seen', at(2, 2, 3), at(3, 0, 2), 'next'],
  ['only part of the previous version was seen', at(2, 1, 3), at(3, 0, 2), 'gap'],
  ['the first event of the next version is missing', at(2), at(3, 1, 2), 'gap'],
  ['the previous version was in the same transaction', at(1, 0, 2), at(2, 1, 2), 'next'],
  ['an event of the same transaction is missing', at(1, 0, 3), at(2, 2, 3), 'gap'],
])('compares the positions if %s', (_, highest, position, order) => {
  expect(eventOrder(highest, position)).toBe(order)
})
