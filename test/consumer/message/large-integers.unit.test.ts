import { describe, expect, it } from 'vitest'
import * as z from 'zod'
import { defineConsumer, defineEvent } from '../../../lib/index.js'
import { eventBridgeEvent, recordConsumer, sqsEvent } from '../../../lib/testing/index.js'

const ID = '1234567890123456789'
const OPTIONS = { version: 1, aggregateType: 'Account', aggregateIdPath: 'id' }

/** The fields are JSON text, because JavaScript cannot hold the numbers that the sender wrote. */
function plainEvent(n: string, id = '"a"'): string {
  const envelope = '"id":"e-1","detail-type":"Paid","source":"bank","time":"2040-01-01T00:00:00Z"'
  return `{${envelope},"detail":{"id":${id},"n":${n}}}`
}

/** @param n is the schema of the field `n`. Without it, the schema leaves that field out. */
function setUp(n?: z.ZodType, options: object = {}) {
  const schema = z.object({ id: z.coerce.string(), ...(n && { n }) })
  const paid = defineEvent('Paid', { ...OPTIONS, schema, ...options })
  const books = defineConsumer('Books', {
    events: [{ ...paid, transforms: 'consumer' as const }],
    effects: 'repeatable',
  })
  const got: { readonly aggregateId: string; readonly n: unknown }[] = []
  const errors: unknown[] = []
  const recorder = recordConsumer(
    books,
    { Paid: ({ aggregateId, data }) => void got.push({ aggregateId, n: data.n }) },
    { onError: (error) => errors.push(error) },
  )
  const send = (body: string) => recorder.handler(sqsEvent([body]))
  return { ...recorder, paid, got, errors, send }
}

describe('an integer beyond 2^53', () => {
  it.each<[string, z.ZodType | undefined, unknown]>([
    ['keeps its digits in a string', z.coerce.string(), ID],
    ['keeps its digits in a bigint', z.coerce.bigint(), BigInt(ID)],
    ['is rounded if the schema asks for that', z.coerce.number(), Number(ID)],
    ['does no harm if the schema leaves it out', undefined, undefined],
  ])('%s', async (_, schema, n) => {
    const { send, got } = setUp(schema)
    await send(plainEvent(ID))
    expect(got).toEqual([{ aggregateId: 'a', n }])
  })

  it('makes a dead letter if the schema wants a number, and the error has the fix, but not the digits', async () => {
    const { send, got, deadLetters, errors } = setUp(z.number())
    await send(plainEvent(ID))
    expect([got, deadLetters]).toMatchObject([[], [{ reason: 'INVALID_EVENT' }]])
    expect(String(errors[0])).toContain('data.n')
    expect(String(errors[0])).toContain('`z.coerce.string()`')
    expect(String(errors[0])).not.toContain(ID.slice(0, 10))
  })

  it('is not blamed if another field does not fit', async () => {
    const { send, errors } = setUp(z.number())
    await send(plainEvent('"seven"', ID))
    expect(String(errors[0])).toContain('data.n')
    expect(String(errors[0])).not.toContain('2^53')
  })

  it('is not blamed if the schema wants a shorter string', async () => {
    const { send, errors } = setUp(z.string().max(5))
    await send(plainEvent(`"${ID}"`))
    expect(String(errors[0])).toContain('data.n')
    expect(String(errors[0])).not.toContain('2^53')
  })

  it.each([
    ['a negative one', `-${ID}`, `-${ID}`],
    ['the first one that JavaScript rounds', '9007199254740993', '9007199254740993'],
    [
      'one that JavaScript can hold, but prints with other digits',
      '1152921504606846976',
      '1152921504606846976',
    ],
    ['one that JavaScript prints so, but cannot hold', '1152921504606847000', '1152921504606847000'],
    ['one that is too large for any number', '9'.repeat(400), '9'.repeat(400)],
    ['those in lists and objects, after spaces', `[\n ${ID}, {"a" : ${ID}}]`, [ID, { a: ID }]],
    ['one after a text that ends with a backslash', `["\\\\",${ID}]`, ['\\', ID]],
  ])('reaches the schema as a string: %s', async (_, text, n) => {
    const { send, got } = setUp(z.unknown())
    await send(plainEvent(text))
    expect(got).toEqual([{ aggregateId: 'a', n }])
  })

  it.each([ID, '1000000000000000000'])("can be the aggregate's ID: %s", async (id) => {
    const { send, got } = setUp()
    await send(plainEvent('1', id))
    expect(got).toMatchObject([{ aggregateId: id }])
  })

  it('keeps its digits in an event with metadata too', async () => {
    const { send, got, paid } = setUp(z.unknown())
    const event = paid.create({ aggregateId: 'a', data: { id: 'a', n: 'HERE' } })
    await send(JSON.stringify(eventBridgeEvent(event)).replace('"HERE"', ID))
    expect(got).toEqual([{ aggregateId: 'a', n: ID }])
  })
})

it.each([
  ['the largest safe integers', '[9007199254740991,-9007199254740991]'],
  ['a round number that JavaScript holds exactly', '1000000000000000000'],
  ['exponents and long fractions', `[6.02e23,0.${ID},${ID}.5,${ID}e-3]`],
  ['digits in a text or a key', `{"${ID}":"id \\" :${ID}, ok"}`],
])('%s arrive as `JSON.parse` reads them', async (_, text) => {
  const { send, got } = setUp(z.unknown())
  await send(plainEvent(text))
  expect(got).toEqual([{ aggregateId: 'a', n: JSON.parse(text) }])
})

it.each([{}, { shape: 'flat' }, { shape: 'bare' }])(
  "an outbox's own large number stays a number, with or without a queue: %j",
  async (options) => {
    const { deliver, handler, got, paid } = setUp(z.number(), options)
    const event = paid.create({ aggregateId: 'a', data: { id: 'a', n: 2 ** 60 } })
    await deliver(event)
    await handler(eventBridgeEvent(event))
    expect(got.map(({ n }) => n)).toEqual([2 ** 60, 2 ** 60])
  },
)

describe('a plain event that Lambda has already parsed', () => {
  const parsed = JSON.parse(plainEvent(`-${ID}`))

  it.each<[string, z.ZodType]>([
    ['number', z.number()],
    ['bigint', z.coerce.bigint()],
    ['key', z.number().transform((id) => `ACCOUNT#${id}`)],
  ])('fails with the fix if its handler would get a rounded %s', async (_, schema) => {
    const { handler, got } = setUp(schema)
    await expect(handler(parsed)).rejects.toMatchObject({
      code: 'INVALID_EVENT',
      message: expect.stringContaining('Give the consumer a queue'),
    })
    expect(got).toEqual([])
  })

  it("fails if its aggregate's ID may be rounded", async () => {
    await expect(setUp().handler(JSON.parse(plainEvent('1', ID)))).rejects.toMatchObject({
      details: { path: 'detail.id' },
    })
  })

  it.each<[string, z.ZodType | undefined, unknown]>([
    ['leaves the integer out', undefined, undefined],
    ['only needs its first digits', z.number().transform((nanos) => Math.trunc(nanos / 1e9)), -1234567890],
  ])('is handled if the schema %s', async (_, schema, n) => {
    const { handler, got } = setUp(schema)
    await handler(parsed)
    expect(got).toEqual([{ aggregateId: 'a', n }])
  })
})
