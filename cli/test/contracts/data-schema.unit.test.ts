import type { StandardSchemaV1 } from '@standard-schema/spec'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { dataSchema } from '../../contracts/data-schema.js'
import { definition } from './set-up.js'

/** A Standard Schema of another library, with or without JSON Schema. */
function foreign(jsonSchema?: () => Record<string, unknown>): StandardSchemaV1 {
  const standard = { version: 1 as const, vendor: 'valibot', validate: (value: unknown) => ({ value }) }
  if (jsonSchema === undefined) return { '~standard': standard }
  const described = { ...standard, jsonSchema: { input: () => ({ type: 'null' }), output: jsonSchema } }
  return { '~standard': described }
}

describe('dataSchema', () => {
  it('uses the output JSON Schema of any library that provides one', () => {
    expect(
      dataSchema(
        definition(
          'OrderPaid',
          foreign(() => ({ type: 'string' })),
        ),
      ),
    ).toEqual({ type: 'string' })
  })

  it('names the event and the fixes if a schema provides no JSON Schema', () => {
    expect(() => dataSchema(definition('OrderPaid', foreign(), 2))).toThrow(
      'Expected the schema of event `OrderPaid` v2 to support JSON Schema, but this valibot schema does not: use zod 4.2 or later, arktype 2.1.28 or later, or wrap a valibot schema in `toStandardJsonSchema` of @valibot/to-json-schema',
    )
  })

  it.each([
    ['data.order.when', z.object({ order: z.object({ when: z.date() }) }), 'Date'],
    ['data.sizes[]', z.object({ sizes: z.array(z.bigint()) }), 'BigInt'],
    ['data.cents', z.object({ cents: z.string().transform(Number) }), 'Transforms'],
    ['data.dates.*', z.object({ dates: z.record(z.string(), z.date()) }), 'Date'],
    ['data.pair[1]', z.object({ pair: z.tuple([z.string(), z.date()]) }), 'Date'],
    ['data.either', z.object({ either: z.union([z.string(), z.date()]) }), 'Date'],
    ['data', z.map(z.string(), z.string()), 'Map'],
  ])('names the path of what JSON Schema cannot express: %s', (path, schema, type) => {
    expect(() => dataSchema(definition('OrderPaid', schema))).toThrow(
      new RegExp(
        `^Expected \`${path.replace(/[.*[\]]/g, '\\$&')}\` of event \`OrderPaid\` v1 to have a type that JSON Schema supports, got: ${type}`,
      ),
    )
  })

  it("includes the first line of another library's error", () => {
    const refuses = foreign(() => {
      throw new Error('no date at `when`\nand more')
    })
    expect(() => dataSchema(definition('OrderPaid', refuses))).toThrow(
      /^Expected the data of event `OrderPaid` v1 to use types that JSON Schema supports, got: no date at `when`\. Use strings/,
    )
  })

  it('reports a type that JSON Schema cannot express, which arktype would describe as any value', () => {
    type Fallback = Readonly<Record<string, () => Record<string, unknown>>>
    const output = ({ libraryOptions }: { readonly libraryOptions: { readonly fallback: Fallback } }) => ({
      properties: { order: { properties: { sent: libraryOptions.fallback['date']?.() } } },
    })
    const described = {
      version: 1 as const,
      vendor: 'arktype',
      validate: (value: unknown) => ({ value }),
      jsonSchema: { output },
    }
    expect(() => dataSchema(definition('OrderSent', { '~standard': described }))).toThrow(
      'Expected `data.order.sent` of event `OrderSent` v1 to have a type that JSON Schema supports, got: date.',
    )
  })
})
