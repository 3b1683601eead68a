/**
 * JSON.stringify turns a Date into text, and does the same with a URL or a decimal. That is fine in a field that the
 * schema leaves open. But if the schema promises a Date there, a consumer would get a string with the type `Date`.
 */
import type { StandardSchemaV1 } from '@standard-schema/spec'
import { valueAt } from './changes.js'

/** A field of an event's data whose value is published as text. */
export interface TextField {
  readonly keys: readonly (string | number)[]
  readonly instance: object
  readonly text: string
}

/** Undefined unless the instance has a `toJSON` that returns text. */
export function textOf(instance: { readonly toJSON?: unknown }): string | undefined {
  const json: unknown = typeof instance.toJSON === 'function' ? instance.toJSON() : undefined
  return typeof json === 'string' ? json : undefined
}

/**
 * Returns the first field that the schema does not leave open. A Standard Schema cannot be asked about a field, so this
 * runs it on the published data, and looks for text that it rejects or converts. A schema that rejects the data for
 * any reason does not show what it converts, so then no field counts as open.
 */
export function firstTypedField(
  fields: readonly TextField[],
  data: unknown,
  schema: StandardSchemaV1 | undefined,
): TextField | undefined {
  if (fields.length === 0) return undefined
  const result = schema && resultOf(schema, JSON.parse(JSON.stringify(data)))
  if (result === undefined) return fields[0]
  if (result.issues === undefined)
    return fields.find(({ keys, text }) => valueAt(result.value, keys) !== text)
  const rejected = Array.from(result.issues, keysOf)
  const isRejected = ({ keys }: TextField): boolean =>
    rejected.some((outer) => outer.every((key, depth) => key === keys[depth]))
  return fields.find(isRejected) ?? fields[0]
}

/** Undefined if the schema throws. */
export function resultOf(
  schema: StandardSchemaV1,
  data: unknown,
): StandardSchemaV1.Result<unknown> | undefined {
  try {
    const result = schema['~standard'].validate(data)
    // zod returns a rejected promise when a transform throws.
    return result instanceof Promise ? void result.catch(() => undefined) : result
  } catch {
    return undefined
  }
}

/** The way from the data to the value that an issue is about. */
export function keysOf({ path }: StandardSchemaV1.Issue): PropertyKey[] {
  return Array.from(path ?? [], (segment) => (typeof segment === 'object' ? segment.key : segment))
}
