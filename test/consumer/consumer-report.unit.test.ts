import type { StandardSchemaV1 } from '@standard-schema/spec'
import { type } from 'arktype'
import * as v from 'valibot'
import { describe, expect, it } from 'vitest'
import * as z from 'zod'
import { createConsumer, defineConsumer, defineEvent } from '../../lib/index.js'
import { eventBridgeEvent, sqsEvent } from '../../lib/testing/index.js'
import { payment } from '../support/events.js'
import { capturedOutput } from '../support/output.js'
import { mail } from './set-up.js'

const output = capturedOutput()

const batch = () => sqsEvent([eventBridgeEvent(payment('o-1'))])

describe('the log of a handler that throws, with `logErrorMessages: false`,', () => {
  it.each<[string, () => Error]>([
    ['a message', () => new TypeError('SECRET')],
    ['a message that looks like frames', () => new TypeError('a\n    at SECRET (file.js:1:2)')],
    [
      'a message that was changed later',
      () => {
        const error = new TypeError('a\n    at SECRET')
        return Object.assign(error, { stack: error.stack, message: 'changed' })
      },
    ],
  ])('shows where, names `onError`, and leaves out %s', async (_, makeError) => {
    function chargeCard(): never {
      throw makeError()
    }
    await createConsumer(mail, { OrderPaid: chargeCard }, { logErrorMessages: false })(batch())
    expect(output()).toMatch(/"stack":"at .*chargeCard.*consumer-report\.unit\.test\.ts:\d+/)
    expect(output()).toContain('`onError`')
    expect(output()).not.toContain('SECRET')
  })
})

describe('the log of an event that fails its schema', () => {
  const define = (schema: StandardSchemaV1) =>
    defineEvent('Paid', { version: 1, aggregateType: 'Order', schema })

  async function deliver(writer: StandardSchemaV1, schema: StandardSchemaV1, data: unknown) {
    const books = defineConsumer('Books', { events: [define(schema)], effects: 'repeatable' })
    const event = define(writer).create({ aggregateId: '1', data })
    await createConsumer(books, { Paid: () => undefined })(sqsEvent([eventBridgeEvent(event)]))
  }

  const price = z.object({ cents: z.number() })
  const prices = z.record(z.string(), price)
  const wrong = { cents: 'secret' }
  const inLowerCase = (data: unknown) => JSON.parse(JSON.stringify(data).toLowerCase())

  it.each<[string, string, StandardSchemaV1, unknown]>([
    ['a wrong field', 'data.cents', price, wrong],
    ['a missing field', 'data.cents', price, { secret: 1 }],
    ['an optional field', 'data.cents', price.partial(), wrong],
    [
      'a field in a list',
      'data.lines[1].cents',
      z.object({ lines: z.array(price) }),
      { lines: [{ cents: 1 }, wrong] },
    ],
    [
      'a missing field of a union',
      'data.cents',
      z.discriminatedUnion('kind', [price.extend({ kind: z.literal('paid') })]),
      { kind: 'paid' },
    ],
    ['a field of a strict valibot object', 'data.cents', v.strictObject({ cents: v.number() }), wrong],
    ['an ArkType field', 'data.cents', type({ cents: 'number' }), wrong],
    ['data of another type', 'data', price, 'secret'],
    [
      "a zod record's key",
      'data.byUser.*.cents',
      z.object({ byUser: prices }),
      { byUser: { secret: wrong } },
    ],
    ["a valibot record's key", 'data.*', v.record(v.string(), v.number()), { secret: 'x' }],
    ["an ArkType record's key with a pattern", 'data.*', type({ '[/^s/]': 'number' }), { secret: 'x' }],
    ['an invalid key', 'data.*', z.record(z.email(), z.number()), { secret: 1 }],
    ['an undeclared key', 'data.*', v.strictObject({}), { secret: 1 }],
    ['a key beside the fields', 'data.*', price.catchall(z.number()), { cents: 1, secret: 'x' }],
    ['a key that the schema has changed', 'data.*.*', z.preprocess(inLowerCase, prices), { SECRET: wrong }],
    ['a key in JSON text', 'data.*', type('string.json.parse').to('Record<string, number>'), '{"secret":""}'],
  ])('names %s as `%s`, and has no data', async (_, path, schema, data) => {
    await deliver(z.unknown(), schema, data)
    expect(output()).toContain(`\`${path}\` does not fit the schema`)
    expect(output()).not.toMatch(/secret/i)
  })

  it("names the field beside the advice, if the writer's schema rejects its own result", async () => {
    const renaming = z.object({ euros: z.number() }).transform(({ euros }) => ({ cents: euros * 100 }))
    await deliver(renaming, renaming, { euros: 5 })
    expect(output()).toContain("`data.euros` does not fit the schema. The writer's schema does not accept")
  })

  it('names the field of an event that a handler creates', async () => {
    const OrderPaid = () => void define(prices).create({ aggregateId: '1', data: { secret: wrong } })
    await createConsumer(mail, { OrderPaid })(batch())
    expect(output()).toContain('`data.*.cents` does not fit the schema')
    expect(output()).not.toMatch(/secret/i)
  })
})
