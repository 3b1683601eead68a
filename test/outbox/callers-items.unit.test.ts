import { describe, expect, it } from 'vitest'
import { toAttributeValues } from '../../lib/outbox/preflight.js'

class Money {
  readonly cents = 1
}

describe('an attribute that DynamoDB does not accept', () => {
  it.each([
    ['undefined', { a: 1, deep: { note: undefined } }, 'deep'],
    ['a Date', { at: new Date(0) }, 'at'],
    ['a class instance', { a: 1, price: new Money() }, 'price'],
  ])('is named in the error, with its action, if it is %s', (_, attributes, name) => {
    expect(() => toAttributeValues(attributes, 3, undefined)).toThrow(
      `Expected \`${name}\` of action 3 to be a value that DynamoDB accepts: `,
    )
  })

  it("gets an error that says where to set the SDK's option", () => {
    expect(() => toAttributeValues({ deep: { note: undefined } }, 0, undefined)).toThrow(
      /removeUndefinedValues.* `marshallOptions` of a DocumentClient/,
    )
  })

  it("gets an error that says how to store a Date, because the SDK's option would erase it", () => {
    expect(() => toAttributeValues({ deep: { at: new Date(0) } }, 0, undefined)).toThrow(
      'If the value is a Date, convert it to a string or a number',
    )
  })

  it("is accepted if the client's `marshallOptions` allow it", () => {
    const options = { removeUndefinedValues: true, convertClassInstanceToMap: true }
    expect(toAttributeValues({ a: undefined, price: new Money() }, 0, options)).toEqual({
      price: { M: { cents: { N: '1' } } },
    })
  })
})

it('toAttributeValues skips undefined and function attributes, as the DocumentClient does', () => {
  class Book {
    readonly tags = new Set(['new'])
    readonly lentTo = undefined
    readonly lend = (): void => undefined
  }
  expect(toAttributeValues({ ...new Book() }, 0, undefined)).toEqual({ tags: { SS: ['new'] } })
  expect(toAttributeValues(new Book() as never, 0, undefined)).toEqual({ tags: { SS: ['new'] } })
})

it('toAttributeValues accepts an attribute named `constructor`', () => {
  expect(toAttributeValues({ constructor: 'Lotus' }, 0, undefined)).toEqual({ constructor: { S: 'Lotus' } })
})
