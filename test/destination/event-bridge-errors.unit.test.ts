import { describe, expect, it } from 'vitest'
import { classifyCallError, classifyEntry } from '../../lib/destination/event-bridge-errors.js'
import { awsError } from '../support/delivery/event-bridge.js'

/** A typical AWS validation error. It quotes the invalid value, which here is the payload. */
const quoting = (payload: string): string =>
  `1 validation error detected: Value '[PutEventsRequestEntry(detail=${payload})]' at 'entries' failed to satisfy constraint: Member must have length less than or equal to 10`

describe('classifyCallError', () => {
  it.each([
    ['InternalException', 500],
    ['ServiceUnavailable', 503],
    ['RequestTimeoutException', 408],
    ['RequestTimeout', 400],
    ['RequestTimeout', 408],
    ['UnknownError', 408],
  ])('classifies %s with status %i as unavailable', (name, status) => {
    expect(classifyCallError(awsError(name, status))).toEqual({
      kind: 'unavailable',
      error: { code: name, message: 'Because' },
    })
  })

  it.each([
    ['ThrottlingException', 400],
    ['Throttling', 400],
    ['RequestThrottled', 400],
    ['TooManyRequestsException', 429],
    ['RequestLimitExceeded', 400],
    ['LimitExceededException', 400],
    ['UnknownError', 429],
  ])('classifies %s with status %i as throttled', (name, status) => {
    expect(classifyCallError(awsError(name, status))).toMatchObject({
      kind: 'throttled',
      error: { code: name },
    })
  })

  it.each(['TimeoutError', 'AbortError', 'ECONNRESET', 'ENOTFOUND', 'CredentialsProviderError'])(
    'classifies %s without a status as unavailable',
    (name) => {
      expect(classifyCallError(awsError(name))).toMatchObject({ kind: 'unavailable', error: { code: name } })
      const bare = new Error('no metadata')
      bare.name = name
      expect(classifyCallError(bare)).toMatchObject({ kind: 'unavailable' })
    },
  )

  it('classifies an unreadable success response as unavailable, not as refused', () => {
    expect(classifyCallError(awsError('SyntaxError', 200))).toMatchObject({ kind: 'unavailable' })
  })

  it.each([
    ['AccessDenied', 403],
    ['AccessDeniedException', 400],
    ['AccessDeniedException', 403],
    ['NotAuthorizedForDetailTypeException', 400],
  ])('classifies %s with status %i as denied', (name, status) => {
    expect(classifyCallError(awsError(name, status))).toMatchObject({
      kind: 'denied',
      error: { code: name },
    })
  })

  it.each([
    ['UnrecognizedClientException', 400],
    ['ValidationException', 400],
    ['ResourceNotFoundException', 400],
    ['SomethingOfNextYear', 418],
  ])('classifies %s with status %i as refused', (name, status) => {
    expect(classifyCallError(awsError(name, status))).toMatchObject({
      kind: 'refused',
      error: { code: name },
    })
  })

  it.each([
    'Total size of the entries in the request is over the limit.',
    'Request size exceeded 262144 bytes',
    'Request entity too large',
  ])('classifies a ValidationException about size as too-large: %s', (message) => {
    expect(classifyCallError(awsError('ValidationException', 400, message))).toMatchObject({
      kind: 'too-large',
    })
  })

  it.each([
    ['Total size of the entries in the request is over the limit.', 'too-large'],
    ['DeduplicationId is too long', 'refused'],
  ])("reads a v2 bus's InvalidInputException `%s` as %s", (message, kind) => {
    expect(classifyCallError(awsError('InvalidInputException', 400, message))).toMatchObject({ kind })
  })

  it('classifies status 413 as too-large, whatever the name of the error', () => {
    expect(classifyCallError(awsError('RequestEntityTooLargeException', 413))).toMatchObject({
      kind: 'too-large',
    })
  })

  it('ignores the word "size" in a quoted payload', () => {
    const error = awsError('ValidationException', 400, quoting('{"size":"XL"}'))
    expect(classifyCallError(error)).toMatchObject({ kind: 'refused' })
  })

  it('removes a quoted payload from the message', () => {
    const { error } = classifyCallError(awsError('ValidationException', 400, quoting("it's a secret' at 'x")))
    expect(error.message).not.toMatch('secret')
    expect(error.message).toMatch("at 'entries' failed to satisfy constraint")
  })

  it.each(['thrown', undefined, null, 42])('classifies the thrown value %s as unavailable', (thrown) => {
    expect(classifyCallError(thrown)).toMatchObject({ kind: 'unavailable', error: { code: 'UnknownError' } })
  })

  // A pattern that backtracks would take minutes for this message, and run into the test's timeout.
  it('classifies an error that quotes a whole event', () => {
    const quoted = classifyCallError(
      awsError('ValidationException', 400, `Unexpected: ${"Value '".repeat(550_000)}`),
    )
    expect(quoted.kind).toBe(classifyCallError(awsError('ValidationException', 400, 'Unexpected')).kind)
  })
})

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
    'classifies an entry without an error code as accepted: %o',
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
