import type { StandardSchemaV1 } from '@standard-schema/spec'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { detailSchema } from '../../cli/contracts/detail-schema.js'
import * as current from '../../lib/index.js'
import { eventBridgeEvent } from '../../lib/testing/index.js'
import { releaseCode } from '../support/earlier-releases.js'
import { capturedOutput, emittedWarnings } from '../support/output.js'
import { type Field, LIBRARIES, NOON, toCents, toDate, toEuros, toIso } from '../support/transforms.js'

// Every writer's schema meets every consumer's, with and without `upcast`, across the releases.

type Release = typeof current
type Fields = Record<'total' | 'at', Field>

capturedOutput()
emittedWarnings()
const first = await releaseCode('0.1.0')
const second = await releaseCode('0.2.0')

const prefixed = (text: string) => `#${text}`
const TOTALS: readonly Field[] = ['number', ['number', toCents], ['number', toEuros], ['number', Math.round]]
const TIMES: readonly Field[] = ['string', ['string', prefixed], ['string', (at: string) => at.toLowerCase()]]
const combine = (times: readonly Field[]): Fields[] =>
  TOTALS.flatMap((total) => times.map((at) => ({ total, at })))
const WRITERS = combine(TIMES)
const CONSUMERS = combine([...TIMES, ['string', (at: string) => toDate(at.replace('#', ''))]])

const define = (release: Release, schema: StandardSchemaV1, version = 1) =>
  release.defineEvent('Paid', { version, aggregateType: 'Order', schema, upcast: (data) => data })
const publish = (release: Release, schema: StandardSchemaV1, data: unknown = { total: 5.25, at: NOON }) =>
  eventBridgeEvent(define(release, schema).create({ aggregateId: '1', data }))

async function handlerGets(release: Release, schema: StandardSchemaV1, version: number, event: object) {
  let got: unknown = 'refused'
  const handler = (event: current.ConsumedEvent) => {
    got = event.data
  }
  const consumer = release.createConsumer({
    name: 'books',
    events: [release.on(define(release, schema, version), handler)],
  })
  await consumer(event).catch(() => undefined)
  return got
}

/** The published data with the consumer's transforms applied, except for those that the writer has too. */
function rightData(writer: Fields, consumer: Fields, published: unknown) {
  const value = (name: keyof Fields) => {
    const [field, given] = [consumer[name], (published as Record<string, never>)[name] as never]
    return typeof field === 'string' || field === writer[name] ? given : field[1](given)
  }
  return { total: value('total'), at: value('at') }
}

describe.each(LIBRARIES)('%s', (_, object) => {
  const writers = WRITERS.map((fields) => ({ fields, schema: object(fields) }))
  const consumers = CONSUMERS.map((fields) => ({ fields, schema: object(fields) }))
  const pairs = writers.flatMap((writer) =>
    consumers.flatMap((consumer) => [1, 2].map((version) => ({ writer, consumer, version }))),
  )

  it('an event that a release stored is read as 0.2.0 read it', async () => {
    for (const release of [first, second])
      for (const { writer, consumer, version } of pairs) {
        const event = publish(release, writer.schema)
        expect(await handlerGets(current, consumer.schema, version, event)).toEqual(
          await handlerGets(second, consumer.schema, version, event),
        )
      }
  })

  it('after a rollback, a release reads a new event as it read its own', async () => {
    for (const release of [first, second])
      for (const { writer, consumer, version } of pairs)
        expect(await handlerGets(release, consumer.schema, version, publish(current, writer.schema))).toEqual(
          await handlerGets(release, consumer.schema, version, publish(release, writer.schema)),
        )
  })

  it('a writer and a consumer that got the right data on 0.2.0 still do after the upgrade', async () => {
    let checked = 0
    for (const { writer, consumer, version } of pairs) {
      const event = publish(second, writer.schema)
      const right = rightData(writer.fields, consumer.fields, event.detail['data'])
      const before = await handlerGets(second, consumer.schema, version, event)
      if (JSON.stringify(before) !== JSON.stringify(right)) continue
      expect(await handlerGets(current, consumer.schema, version, publish(current, writer.schema))).toEqual(
        right,
      )
      checked += 1
    }
    expect(checked).toBeGreaterThan(100)
  })

  it("a consumer gets the right data without an option, unless it converts one of the writer's fields in another way", async () => {
    const repeats = (field: Field) => [toCents, toEuros, prefixed].some((transform) => field[1] === transform)
    for (const { writer, consumer } of pairs) {
      const differs = (name: keyof Fields) =>
        repeats(writer.fields[name]) &&
        !['number', 'string', writer.fields[name]].includes(consumer.fields[name])
      if (differs('total') || differs('at')) continue
      const event = publish(current, writer.schema)
      expect(await handlerGets(current, consumer.schema, 1, event)).toEqual(
        rightData(writer.fields, consumer.fields, event.detail['data']),
      )
    }
  })

  it('a schema that turns a Date into a string publishes the same data as on 0.1.0', () => {
    const [schema, data] = [object({ at: ['Date', toIso] }), { at: new Date(NOON) }]
    expect(publish(current, schema, data).detail['data']).toEqual(publish(first, schema, data).detail['data'])
  })
})

it('an event with hashes fits its contract, which does not list them', () => {
  const schema = z.object({ total: z.number().transform(toCents).pipe(z.int()) })
  const contract = detailSchema(define(current, schema), 'Paid')
  const { detail } = publish(current, schema)
  expect(detail).toHaveProperty('secondRun')
  expect(contract['properties']).not.toHaveProperty('secondRun')
  expect(z.fromJSONSchema(contract).safeParse(detail).success).toBe(true)
})
