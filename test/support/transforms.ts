import type { StandardSchemaV1 } from '@standard-schema/spec'
import { type } from 'arktype'
import * as v from 'valibot'
import { z } from 'zod'

export const NOON = '2026-01-02T12:00:00.000Z'
export const toCents = (euros: number) => euros * 100
export const toEuros = (cents: number) => cents / 100
export const toDate = (text: string) => new Date(text)
export const toIso = (date: Date) => date.toISOString()

type Kind = 'number' | 'string' | 'boolean' | 'Date'
type Transform = (value: never) => unknown
/** A type, and the transform that follows its check. */
export type Field = Kind | readonly [Kind, Transform]

/** Builds the same object schema in each library. `whole` transforms the object after its fields. */
export type Library = (fields: Record<string, Field>, whole?: Transform) => StandardSchemaV1

function library<Schema extends StandardSchemaV1>(
  kinds: Record<Kind, Schema>,
  object: (shape: Record<string, Schema>) => Schema,
  pipe: (schema: Schema, transform: (value: unknown) => unknown) => Schema,
): Library {
  const piped = (schema: Schema, transform?: Transform) =>
    transform === undefined ? schema : pipe(schema, (value) => transform(value as never))
  const schemaOf = (field: Field) =>
    typeof field === 'string' ? kinds[field] : piped(kinds[field[0]], field[1])
  return (fields, whole) =>
    piped(object(Object.fromEntries(Object.entries(fields).map(([name, f]) => [name, schemaOf(f)]))), whole)
}

export const LIBRARIES: readonly (readonly [string, Library])[] = [
  [
    'zod',
    library<z.ZodType>(
      { number: z.number(), string: z.string(), boolean: z.boolean(), Date: z.date() },
      (shape) => z.object(shape),
      (schema, transform) => schema.transform(transform),
    ),
  ],
  [
    'valibot',
    library<v.GenericSchema>(
      { number: v.number(), string: v.string(), boolean: v.boolean(), Date: v.date() },
      (shape) => v.object(shape),
      (schema, transform) => v.pipe(schema, v.transform(transform)),
    ),
  ],
  [
    'arktype',
    library<type.Any>(
      { number: type('number'), string: type('string'), boolean: type('boolean'), Date: type('Date') },
      (shape) => type.raw({ ...shape, '+': 'delete' }),
      (schema, transform) => schema.pipe(transform),
    ),
  ],
]
