import { defineEvent } from 'serverless-outbox'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { keptLetter } from '../../../../lib/dead-letter/kept-letter.js'
import { whoseLetters } from '../../../commands/erase/whose-letters.js'
import { letterOf } from '../../../commands/shared/consumers/letter.js'

const visited = defineEvent('Visited', { aggregateType: 'Patient', version: 1, schema: z.object({}) })
const visit = (aggregateId: string, source: string) =>
  eventBridgeEvent(visited.create({ aggregateId, data: {} }), { source })
const text = (StringValue: string) => ({ DataType: 'String', StringValue })

const row = visited.create({ aggregateId: '7', data: {} })
const withRow = eventBridgeEvent(row, { source: 'unlisted' })
const published = new Map([[row.eventId, row]])

/** Calls `whoseLetters` with one dead letter, which its consumer has labelled as `Patient/7`. */
function classify(body: object, ...patterns: object[]) {
  const letter = letterOf(
    keptLetter({
      MessageId: 'm1',
      Body: JSON.stringify(body),
      Attributes: { SentTimestamp: '1000' },
      MessageAttributes: { aggregateType: text('Patient'), aggregateId: text('7') },
    }),
  )
  const aggregate = { aggregateType: 'Patient', aggregateId: '7' }
  const { ours, doubts } = whoseLetters([letter], {
    aggregate,
    published,
    sources: ['clinic', 'lab'],
    patterns,
  })
  return { erased: ours.length, doubts }
}

const [ONE, TWO] = [{ source: ['clinic'] }, { source: ['clinic', 'vet'] }]
const ERASED = { erased: 1, doubts: [] }
const left = (why: string) => ({ erased: 0, doubts: [expect.stringContaining(why)] })

it("erases a letter only if its envelope has this outbox's source", () => {
  expect(classify(visit('7', 'clinic'), TWO)).toEqual(ERASED)
  expect(classify(visit('7', 'vet'), TWO)).toEqual(left('its source is vet'))
  expect(classify(visit('8', 'vet'), TWO)).toEqual({ erased: 0, doubts: [] })
})

it('erases a letter of an unlisted source only if the outbox has its event', () => {
  expect(classify(withRow, TWO)).toEqual(ERASED)
  expect(classify(withRow.detail, TWO)).toEqual(ERASED)
  expect(classify(visit('7', 'unlisted'), TWO)).toEqual(left('its source is unlisted'))
})

it("erases a letter without an envelope only if the consumer gets no other source's events", () => {
  const { detail } = visit('7', 'vet')
  expect(classify(detail, ONE)).toEqual(ERASED)
  for (const patterns of [[], [TWO], [ONE, TWO], [{ source: [{ prefix: 'clinic' }] }], [{}]])
    expect(classify(detail, ...patterns)).toEqual(left('its source is unknown'))
})

it('erases the letters of an additional source, with or without an envelope', () => {
  expect(classify(visit('7', 'lab'), { source: ['lab', 'vet'] })).toEqual(ERASED)
  expect(classify(visit('7', 'lab').detail, { source: ['clinic', 'lab'] })).toEqual(ERASED)
})

it.each([
  ['a bare event', { who: '7' }],
  ['data with its own `metadata`', { metadata: { aggregateType: 'Patient', aggregateId: '7' } }],
  ["a copy of another event's detail", visit('7', 'clinic').detail],
])('reports and keeps %s, even if the consumer labelled it with the aggregate', (_, detail) => {
  expect(classify({ source: 'clinic', 'detail-type': 'Noted', detail }, ONE)).toEqual(
    left('names no aggregate'),
  )
})
