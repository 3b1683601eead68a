import { describe, expect, it } from 'vitest'
import { batchOutcome } from '../../../../local/cloud/lambda/event-source-mapping/stream/batch.js'

// These grow in length, as on AWS. '9…' comes before '10…' in the stream, but after it as text.
const SEQUENCE = ['8', '9', '10', '11'].map((number) => `${number}${'0'.repeat(20)}`)
const [FIRST, SECOND, THIRD, FOURTH] = SEQUENCE

const failing = (...identifiers: readonly unknown[]): unknown => ({
  batchItemFailures: identifiers.map((itemIdentifier) => ({ itemIdentifier })),
})

describe('batchOutcome for a successful batch', () => {
  it.each([
    ['null', null],
    ['undefined', undefined],
    ['an empty string', ''],
    ['an empty object', {}],
    ['an empty array', []],
    ['an empty list', { batchItemFailures: [] }],
    ['a list that is null', { batchItemFailures: null }],
    ['an unrelated object', { statusCode: 500 }],
  ])('treats %s as a complete success', (_name, response) => {
    expect(batchOutcome(response, SEQUENCE)).toEqual({ kind: 'success' })
  })
})

describe('batchOutcome for an invalid response', () => {
  it.each([
    ['an empty identifier', failing('')],
    ['an identifier that is null', failing(null)],
    ['an identifier that is not a string', failing(9)],
    ['an identifier that is not in the batch', failing(`12${'0'.repeat(20)}`)],
    ['a bad key name', { batchItemFailures: [{ itemIdentifer: SECOND }] }],
    ['an entry that is not an object', { batchItemFailures: [SECOND] }],
    ['one bad identifier among good ones', failing(THIRD, '')],
    ['batchItemFailures that is not a list', { batchItemFailures: { itemIdentifier: SECOND } }],
    ['a string', 'ok'],
    ['an array that is not empty', [{ itemIdentifier: '2' }]],
  ])('treats %s as a complete failure', (_name, response) => {
    expect(batchOutcome(response, SEQUENCE)).toEqual({ kind: 'failure' })
  })
})

describe('batchOutcome for a partial response', () => {
  it.each([
    ['the first record', failing(FIRST), 0],
    ['one record', failing(THIRD), 2],
    ['several records', failing(FOURTH, THIRD, SECOND), 1],
    ['numbers that sort differently as text', failing(THIRD, SECOND), 1],
    ['one record twice', failing(FOURTH, FOURTH), 3],
  ])('finds the first failed record when the response lists %s', (_name, response, firstFailed) => {
    expect(batchOutcome(response, SEQUENCE)).toEqual({ kind: 'partial', firstFailed })
  })
})
