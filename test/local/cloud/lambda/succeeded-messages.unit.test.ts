import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { succeededMessages } from '../../../../local/cloud/lambda/event-source-mapping/queue/queue-records.js'

const BATCH = ['1', '2', '3'].map((MessageId) => ({ MessageId }))

const succeededIds = (response: unknown, reportBatchItemFailures = true): (string | undefined)[] =>
  succeededMessages(
    BATCH,
    { kind: 'response', payload: JSON.stringify(response) },
    reportBatchItemFailures,
  ).map(({ MessageId }) => MessageId)
const failures = (...ids: readonly unknown[]): unknown => ({
  batchItemFailures: ids.map((itemIdentifier) => ({ itemIdentifier })),
})

describe('succeededMessages with ReportBatchItemFailures', () => {
  it.each([
    ['null', null],
    ['an empty string', ''],
    ['an empty object', {}],
    ['an empty array', []],
    ['a null list', { batchItemFailures: null }],
    ['an empty list', failures()],
  ])('treats %s as a complete success', (_name, response) => {
    expect(succeededIds(response)).toEqual(['1', '2', '3'])
  })

  it.each([
    ['an unknown identifier', failures('2', '4')],
    ['an empty identifier', failures('')],
    ['a null identifier', failures(null)],
    ['a numeric identifier', failures(2)],
    ['a wrong key name', { batchItemFailures: [{ messageId: '2' }] }],
    ['an element that is not an object', { batchItemFailures: ['2'] }],
    ['batchItemFailures that is not a list', { batchItemFailures: '2' }],
    ['a string', 'done'],
    ['an array that is not empty', [{ itemIdentifier: '2' }]],
    ['a boolean', true],
  ])('treats %s as a complete failure', (_name, response) => {
    expect(succeededIds(response)).toEqual([])
  })

  it('returns only the messages that were not reported', () => {
    expect(succeededIds(failures('2'))).toEqual(['1', '3'])
    expect(succeededIds(failures('2', '2', '1', '3'))).toEqual([])
  })

  it('never returns a message that was reported', () => {
    fc.assert(
      fc.property(fc.uniqueArray(fc.string({ minLength: 1 })), fc.func(fc.boolean()), (ids, isFailed) => {
        const failed = ids.filter((id) => isFailed(id))
        const messages = ids.map((MessageId) => ({ MessageId }))
        const outcome = { kind: 'response', payload: JSON.stringify(failures(...failed)) } as const
        const done = succeededMessages(messages, outcome, true).map(({ MessageId }) => MessageId)
        expect([...done, ...failed].sort()).toEqual([...ids].sort())
      }),
    )
  })
})

describe('succeededMessages', () => {
  it('ignores the response without ReportBatchItemFailures', () => {
    expect(succeededIds(failures('2'), false)).toEqual(['1', '2', '3'])
    expect(succeededIds('done', false)).toEqual(['1', '2', '3'])
  })

  it.each([true, false])(
    'returns no message after a function error (ReportBatchItemFailures: %s)',
    (report) => {
      const error = { errorType: 'Error', errorMessage: 'no', trace: [] }
      expect(succeededMessages(BATCH, { kind: 'error', error }, report)).toEqual([])
    },
  )
})
