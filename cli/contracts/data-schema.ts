import type { StandardJSONSchemaV1 } from '@standard-schema/spec'
import { isObject } from '../../lib/util/guards.js'
import { isPlainObject } from '../../lib/util/json.js'
import { nameFormats, type ZodString } from './built-in-formats.js'
import { ContractsError, type DescribedEvent } from './contract.js'
import { type JsonSchema, mapSchemas } from './schema.js'

const FIX =
  'use zod 4.2 or later, arktype 2.1.28 or later, or wrap a valibot schema in `toStandardJsonSchema` of @valibot/to-json-schema'

/**
 * Returns the JSON Schema 2020-12 of the data as it is published, after defaults and transforms. A consumer's own transforms
 * run later, so for those it is the schema's input.
 * https://standardschema.dev/json-schema
 * @throws ContractsError naming the event, and the path if the schema library reports one
 */
export function dataSchema({ type, version, schema, transforms }: DescribedEvent): JsonSchema {
  const event = `event \`${type}\` v${version}`
  const standard = schema['~standard']
  if (!hasJsonSchema(standard))
    throw new ContractsError(
      `Expected the schema of ${event} to support JSON Schema, but this ${standard.vendor} schema does not: ${FIX}`,
    )
  const libraryOptions = optionsFor(standard.vendor, event)
  try {
    const side = transforms === 'consumer' ? 'input' : 'output'
    const described = standard.jsonSchema[side]({ target: 'draft-2020-12', libraryOptions })
    assertRepresentable(described, event)
    // A default tells a reader nothing, and a computed one, such as the time, would differ at each run.
    return mapSchemas(described, ({ default: _, ...part }) => part)
  } catch (cause) {
    if (cause instanceof ContractsError) throw cause
    const [line] = (cause instanceof Error ? cause.message : String(cause)).split('\n')
    throw new ContractsError(
      `Expected the data of ${event} to use types that JSON Schema supports, got: ` +
        `${line?.replace(/\.$/, '')}. Use strings, numbers, booleans, ` +
        'arrays and objects (ISO 8601 strings for dates), and declare the output type of each transform',
      { cause },
    )
  }
}

/**
 * The JSON Schema of the data that the definition accepts. A type that JSON Schema cannot express counts as any value. If
 * the library cannot describe its input at all, the published data stands in for it.
 */
export function acceptedSchema(definition: DescribedEvent): JsonSchema {
  const standard = definition.schema['~standard']
  if (!hasJsonSchema(standard)) return dataSchema(definition)
  const libraryOptions = { ...optionsFor(standard.vendor, definition.type), unrepresentable: 'any' }
  try {
    return standard.jsonSchema.input({ target: 'draft-2020-12', libraryOptions })
  } catch {
    return dataSchema(definition)
  }
}

function optionsFor(vendor: string, event: string): Record<string, unknown> | undefined {
  if (vendor === 'zod') return zodOptions(event)
  return vendor === 'arktype' ? arktypeOptions() : undefined
}

function hasJsonSchema(standard: object): standard is StandardJSONSchemaV1.Props {
  if (!('jsonSchema' in standard)) return false
  const { jsonSchema } = standard
  if (!isObject(jsonSchema)) return false
  return 'output' in jsonSchema && typeof jsonSchema.output === 'function'
}

/** The keyword that marks a type that JSON Schema cannot express. */
const UNREPRESENTABLE = 'x-unrepresentable'

/** @throws ContractsError with the path of the first `UNREPRESENTABLE` marker */
function assertRepresentable(schema: unknown, event: string, path: readonly (string | number)[] = []): void {
  if (Array.isArray(schema)) {
    for (const [index, item] of schema.entries()) assertRepresentable(item, event, [...path, index])
  }
  if (!isPlainObject(schema)) return
  const mark = schema[UNREPRESENTABLE]
  if (typeof mark === 'string') throw unrepresentable(event, path, mark)
  for (const [name, member] of Object.entries(schema)) assertRepresentable(member, event, [...path, name])
}

/**
 * Builds the error for a type that JSON Schema cannot express.
 * @param path the type's location in the JSON Schema
 * @param found the schema library's name for the type
 */
function unrepresentable(event: string, path: readonly (string | number)[], found: string): ContractsError {
  return new ContractsError(
    `Expected \`${dataPath(path)}\` of ${event} to have a type that JSON Schema supports, got: ${found}. ` +
      'Use strings, numbers, booleans, arrays and objects (ISO 8601 strings for dates), ' +
      'and declare the output type of each transform',
  )
}

/** Converts a JSON Schema path to a data path: `properties`, `lines`, `items` becomes `data.lines[]`. */
function dataPath(path: readonly (string | number)[]): string {
  let found = 'data'
  for (let at = 0; at < path.length; at++) {
    const part = path[at]
    if (part === 'properties') found += `.${path[++at]}`
    else if (part === 'items') found += '[]'
    else if (part === 'prefixItems') found += `[${path[++at]}]`
    else if (part === 'additionalProperties') found += '.*'
    else if (part === 'anyOf' || part === 'oneOf' || part === 'allOf') at++
  }
  return found
}

interface ZodSchema {
  readonly _zod: { readonly def: { readonly type: string; readonly catchall?: unknown } }
}

interface Override {
  readonly zodSchema: ZodSchema & ZodString
  readonly jsonSchema: Record<string, unknown>
}

interface Unrepresentable {
  readonly path: readonly (string | number)[]
  readonly message: string
}

/**
 * Options specific to zod. A plain `z.object` is published as open: zod drops unknown properties, but new ones may be
 * added later. A `z.strictObject` promises that they won't. Types that JSON Schema cannot express are reported with
 * their path.
 * https://zod.dev/json-schema
 * @param event how messages name the event
 */
function zodOptions(event: string): Record<string, unknown> {
  return {
    override: ({ zodSchema, jsonSchema }: Override): void => {
      const { type, catchall } = zodSchema._zod.def
      if (type === 'object' && catchall === undefined) delete jsonSchema['additionalProperties']
      if (type === 'string') nameFormats(zodSchema, jsonSchema)
    },
    unrepresentable: ({ path, message }: Unrepresentable): never => {
      throw unrepresentable(event, path, message)
    },
  }
}

const CODES = ['arrayObject', 'date', 'domain', 'proto', 'symbolKey', 'unit']

/**
 * Options specific to arktype. By default it describes a date or a bigint as any value, so we insert a marker instead.
 * A transform without a declared output type stays any value, because arktype knows no more.
 * https://arktype.io/docs/configuration#tojsonschema
 */
function arktypeOptions(): Record<string, unknown> {
  return { fallback: Object.fromEntries(CODES.map((code) => [code, () => ({ [UNREPRESENTABLE]: code })])) }
}
