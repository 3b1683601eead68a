import { expect, it } from 'vitest'
import { z } from 'zod'
import { defineEvent } from '../../lib/index.js'
import { emittedWarnings } from '../support/output.js'

const warnings = emittedWarnings()

function create(options: object, id: unknown = 'o-1'): void {
  const placed = defineEvent('Placed', { version: 1, aggregateType: 'Order', schema: z.any(), ...options })
  placed.create({ aggregateId: 'o-1', data: { order: { id } } })
}

it.each(['bare', 'flat'])('a mistyped `aggregateIdPath` of a %s event gets one warning', (shape) => {
  for (const _ of [1, 2]) create({ shape, aggregateIdPath: 'order.di' })
  expect(warnings()).toEqual([expect.stringMatching(/^OUTBOX_MISSING_AGGREGATE_ID: .*`Placed`.*`order\.di`/)])
})

it.each(['o-1', 7, new Date(0)])('an ID that consumers can read gets no warning: %s', (id) => {
  create({ shape: 'bare', aggregateIdPath: 'order.id' }, id)
  expect(warnings()).toEqual([])
})

it('there is no warning without a path, or if the path is for the data of older events', () => {
  create({ shape: 'bare' })
  create({ aggregateIdPath: 'orderId' })
  create({ shape: 'flat', version: 2, aggregateIdPath: 'orderId' })
  expect(warnings()).toEqual([])
})
