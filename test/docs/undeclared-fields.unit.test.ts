// The table "Undeclared fields" of docs/schemas.md.
import { type } from 'arktype'
import { defineConsumer, defineEvent } from 'serverless-outbox'
import { recordConsumer } from 'serverless-outbox/testing'
import * as v from 'valibot'
import { expect, it } from 'vitest'
import * as z from 'zod'

const declared = { name: 'Ann' }
const whole = { ...declared, passwordHash: 'made-up' }
const settings = { version: 1, aggregateType: 'User' }
const loose = z.looseObject({ name: z.string() })

it.each([
  ['z.object removes', z.object({ name: z.string() }), declared],
  ['v.object removes', v.object({ name: v.string() }), declared],
  ['z.looseObject keeps', loose, whole],
  ['v.looseObject keeps', v.looseObject({ name: v.string() }), whole],
  ['an index signature keeps', type({ name: 'string', '[string]': 'unknown' }), whole],
  ['onDeepUndeclaredKey removes', type({ name: 'string' }).onDeepUndeclaredKey('delete'), declared],
])('%s an undeclared field, in the writer and in the consumer', async (_, schema, expected) => {
  const renamed = defineEvent('UserRenamed', { ...settings, schema })
  const input = { aggregateId: '1', data: { ...whole } }
  expect(renamed.create(input).data).toEqual(expected)
  expect(input.data).toEqual(whole)

  const received: unknown[] = []
  const names = defineConsumer('Names', { events: [renamed], effects: 'outside' })
  const consumer = recordConsumer(names, { UserRenamed: ({ data }) => void received.push(data) })
  await consumer.deliver(defineEvent('UserRenamed', { ...settings, schema: loose }).create(input))
  expect(received).toEqual([expected])
})

it('ArkType refuses an undeclared field in the writer, and keeps it in the consumer', async () => {
  const renamed = defineEvent('UserRenamed', { ...settings, schema: type({ name: 'string' }) })
  const input = { aggregateId: '1', data: whole }
  expect(() => renamed.create(input)).toThrow(expect.objectContaining({ code: 'INVALID_EVENT' }))

  const received: unknown[] = []
  const names = defineConsumer('Names', { events: [renamed], effects: 'outside' })
  const consumer = recordConsumer(names, { UserRenamed: ({ data }) => void received.push(data) })
  await consumer.deliver(defineEvent('UserRenamed', { ...settings, schema: loose }).create(input))
  expect(received).toEqual([whole])
})
