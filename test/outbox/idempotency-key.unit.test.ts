import * as fc from 'fast-check'
import { describe, expect, it, vi } from 'vitest'
import { assertIdempotencyKey } from '../../lib/outbox/idempotency-key.js'
import { recordOutbox } from '../../lib/testing/index.js'

describe('an idempotency key', () => {
  it.each([
    'undefined:secret',
    'secret:undefined',
    'secret:undefined:1',
    'secret-undefined',
    'user-undefined:secret',
    'secret:2027:1001::',
    'null',
    'null|secret',
    'secret#null#1',
    'secret:NaN',
    'secret:[object Object]',
    '[object Promise]:secret',
    ':secret',
    'secret:ada:',
    '["secret",null]',
    '[null,"secret","1"]',
    '["secret","undefined"]',
    '["","secret"]',
    '["secret",""]',
  ])('with a missing value is refused at its first use, and is not quoted: %s', async (key) => {
    const work = vi.fn()
    await expect(
      recordOutbox().outbox.transact(work, { idempotency: { key, input: 1 } }),
    ).rejects.toMatchObject({
      code: 'INVALID_CONFIGURATION',
      details: { path: 'idempotency.key' },
      message: expect.not.stringContaining('secret'),
    })
    expect(work).not.toHaveBeenCalled()
  })

  it.each([
    'undefined-behaviour:1',
    'ada:nullable',
    'ada:Xq3Rnull',
    'ada:a-null-b:1',
    'ada:Xq3/',
    'arn:aws:iam::1:user/ada:1',
    '::1:request-1',
    '{"query":"x is undefined"}',
    '::ffff:192.0.2.1:request-1',
    '["ada","1"]',
    '{"user":"ada","coupon":null}',
  ])('that only looks like one passes: %s', (key) => {
    expect(() => assertIdempotencyKey(key)).not.toThrow()
  })

  const bytes = fc.uint8Array({ minLength: 12, maxLength: 32 }).map((array) => Buffer.from(array))
  const group = fc.integer({ min: 1, max: 0xffff }).map((number) => number.toString(16))
  const groups = fc.array(group, { minLength: 1, maxLength: 3 }).map((list) => list.join(':'))

  it.each<[string, fc.Arbitrary<string>]>([
    ['base64', bytes.map((buffer) => buffer.toString('base64'))],
    ['a nanoid', fc.stringMatching(/^[\w-]{21}$/)],
    ['a UUID', fc.uuid()],
    ['an ARN', fc.uuid().map((id) => `arn:aws:s3:::uploads/${id}`)],
    ['an IPv6 address', fc.tuple(groups, groups).map((halves) => halves.join('::'))],
  ])('passes if one of its parts is %s', async (_, part) => {
    const property = fc.property(part, (text) => {
      for (const key of [text, `ada:${text}`, `${text}#1`, JSON.stringify(['ada', text])])
        expect(() => assertIdempotencyKey(key)).not.toThrow()
    })
    await fc.assert(property, { numRuns: 500, plugins: [fc.unbiased()] })
  })
})
