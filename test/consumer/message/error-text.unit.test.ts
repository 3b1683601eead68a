import { describe, expect, it } from 'vitest'
import { errorText } from '../../../lib/consumer/message/error-text.js'
import { OutboxError } from '../../../lib/errors.js'

describe('errorText', () => {
  it.each([
    ['an error', new RangeError('too far'), 'RangeError: too far'],
    ['thrown text', 'oops', 'oops'],
    ['nothing', undefined, 'undefined'],
    ['an object with a message', { message: 'declined', card: '4242' }, 'declined'],
    ['an object without one', { card: '4242' }, 'an object that is not an Error'],
    [
      'a refused connection',
      new TypeError('fetch failed', { cause: new AggregateError([new Error('refused ::1')]) }),
      'TypeError: fetch failed. Caused by AggregateError. Caused by Error: refused ::1',
    ],
    [
      "this package's error about a payload",
      new OutboxError('INVALID_EVENT', 'Expected `data.jane@example.com`', { path: 'data.jane@example.com' }),
      'OutboxError: INVALID_EVENT',
    ],
  ])('describes %s', (_, error, text) => {
    expect(errorText(error)).toBe(text)
  })

  it("leaves out an error's other members, such as the request of an HTTP client", () => {
    const error = Object.assign(new Error('401'), { config: { headers: { authorization: 'secret' } } })
    expect(errorText(error)).toBe('Error: 401')
  })

  it('stays short for a long message that is its own cause', () => {
    const error = new Error('x'.repeat(1_000_000))
    error.cause = error
    expect(errorText(error).length).toBeLessThan(6_000)
  })
})
