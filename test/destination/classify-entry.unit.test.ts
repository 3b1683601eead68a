import { describe, expect, it } from 'vitest'
import { classifyEntry } from '../../lib/destination/event-bridge-errors.js'

// Every code of https://docs.aws.amazon.com/eventbridge/latest/APIReference/API_PutEventsResultEntry.html
const DOCUMENTED = {
  ThrottlingException: 'throttled',
  InternalFailure: 'internal',
  MalformedDetail: 'malformed',
  AccessDeniedException: 'denied',
  InvalidAccountIdException: 'denied',
  InvalidArgument: 'refused',
  RedactionFailure: 'refused',
  NotAuthorizedForSourceException: 'denied',
  NotAuthorizedForDetailTypeException: 'denied',
} as const

describe('classifyEntry', () => {
  it.each(Object.entries(DOCUMENTED))('classifies the code %s as %s', (ErrorCode, kind) => {
    expect(classifyEntry({ ErrorCode, ErrorMessage: 'because' })).toEqual({
      kind,
      error: { code: ErrorCode, message: 'because' },
    })
  })

  it.each(['InternalException', 'LimitExceeded', 'SomethingOfNextYear'])(
    'classifies the unknown code %s as refused',
    (ErrorCode) => {
      expect(classifyEntry({ ErrorCode })).toEqual({
        kind: 'refused',
        error: { code: ErrorCode, message: '' },
        isUnknown: true,
      })
    },
  )

  it.each([{ EventId: '1' }, { EventId: '1', ErrorCode: undefined }, { EventId: '1', ErrorCode: '' }])(
    'classifies an entry without an error code as accepted: %j',
    (entry) => {
      expect(classifyEntry(entry)).toEqual({ kind: 'accepted' })
    },
  )

  it('classifies a missing entry as an internal error, so that it is retried', () => {
    expect(classifyEntry(undefined)).toMatchObject({ kind: 'internal', error: { code: 'NoAnswer' } })
  })

  it('removes a quoted payload from the message', () => {
    const result = classifyEntry({
      ErrorCode: 'ValidationException',
      ErrorMessage: "1 validation error detected: Value 'SECRET' at 'entries.1.member.detail' failed",
    })
    expect(JSON.stringify(result)).not.toContain('SECRET')
  })
})
