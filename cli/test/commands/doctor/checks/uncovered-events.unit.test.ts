import { expect, it } from 'vitest'
import { describeUncovered } from '../../../../commands/doctor/checks/uncovered-events.js'

const CONSUMER = { source: ['shop', 'depot'], 'detail-type': ['Paid'] }

it.each<[object, string[]]>([
  [CONSUMER, []],
  [{ 'detail-type': ['Paid'] }, ['any other source']],
  [{ source: ['shop', 'bank', 'post'] }, ['the sources bank, post', 'any other type']],
  [
    { source: [{ prefix: 'sh' }], 'detail-type': ['Paid', 'Sent'] },
    ['the source {"prefix":"sh"}', 'the type Sent'],
  ],
  [{ $or: [CONSUMER, { ...CONSUMER, source: ['bank'] }] }, ['the source bank']],
  [{ $or: [CONSUMER, { 'detail-type': ['Paid'] }] }, ['any other source']],
])('says what %j takes beyond the consumer', (pattern, expected) => {
  expect(describeUncovered(pattern, [CONSUMER])).toEqual(expected)
})

it('names no type if the consumer takes them all', () => {
  expect(describeUncovered({ source: ['shop'] }, [{ source: ['shop'] }])).toEqual([])
})
