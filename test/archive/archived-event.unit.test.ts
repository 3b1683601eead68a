import { expect, it } from 'vitest'
import { archivedLine } from '../../lib/archive/archived-event.js'

const IDENTITY = { eventId: 'e1', aggregateType: 'Thing', aggregateId: '1' }

it('archivedLine keeps the values of an edited row, whatever their types', () => {
  const row = {
    obDetail: new Set(['a', 'b']),
    obType: 12345678901234567890n,
    obSource: null,
    obDeaths: { a: 1 },
  }
  expect(JSON.parse(archivedLine(row, IDENTITY))).toEqual({
    ...IDENTITY,
    detail: ['a', 'b'],
    eventType: '12345678901234567890',
    source: null,
    deaths: { a: 1 },
  })
})

it('archivedLine writes one line even if the detail contains line breaks', () => {
  const detail = '{"data":"line\\nbreak\u2028"}'
  const line = archivedLine({ obDetail: detail }, IDENTITY)
  expect(line.split('\n')).toHaveLength(2)
  expect(JSON.parse(line)).toMatchObject({ detail })
})
