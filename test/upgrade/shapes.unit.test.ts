import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import * as z from 'zod'
import { readRow } from '../../lib/delivery/pending-row.js'
import { defineConsumer, defineEvent } from '../../lib/index.js'
import { recordConsumer } from '../../lib/testing/index.js'

// Format 3 added these rows.
const recorded = JSON.parse(readFileSync(new URL('formats/shapes.json', import.meta.url), 'utf8'))

it.each([
  ['flat', { eventId: recorded.flat.sk, aggregateVersion: 1 }],
  ['bare', { eventId: 'from-eventbridge' }],
] as const)('a recorded %s row is sent and handled', async (shape, identity) => {
  const row = recorded[shape]
  const { type, time, detail = '' } = readRow(row, { partition: row.pk, sort: row.sk })?.event ?? {}
  const options = {
    version: 1,
    aggregateType: 'Order',
    schema: z.looseObject({}),
    shape,
    aggregateIdPath: 'data.id',
  }
  const seen: unknown[] = []
  const consumer = defineConsumer('Audit', {
    events: [defineEvent('Placed', options)],
    effects: 'repeatable',
  })
  const { deliver } = recordConsumer(consumer, { Placed: (event) => void seen.push({ ...event }) })

  await deliver({ id: 'from-eventbridge', 'detail-type': type, time, detail: JSON.parse(detail) } as never)

  const data = { metadata: { domain: 'orders' }, data: { id: 'o-1' } }
  expect(seen).toEqual([expect.objectContaining({ ...identity, aggregateId: 'o-1', data })])
})
