// What an event's schema says about its data on the bus, as JSON Schema. https://standardschema.dev/json-schema

import type { StandardJSONSchemaV1, StandardSchemaV1 } from '@standard-schema/spec'
import type { ListedEvent } from './rule.js'

type Side = 'input' | 'output'

/** Our own keyword, for a part whose other keywords may leave out some of its values. */
export const ANY_VALUE = 'x-outbox-any-value'

/** A JSON Schema that allows at least every value of one side of an event's schema. */
export interface DataSchema {
  readonly root: unknown
  /** Whether `additionalProperties` holds for every field that an object does not declare. */
  readonly provesOtherFields: boolean
  /** Whether a list passes for an object without required fields, as it does for ArkType's `object`. */
  readonly takesListsAsObjects: boolean
}

/** `true`, which allows any value, if the schema's library cannot tell. */
export function jsonSchemaOf(schema: StandardSchemaV1, side: Side, options: object = {}): unknown {
  try {
    const { jsonSchema } = (schema as unknown as StandardJSONSchemaV1)['~standard']
    // With this option, zod describes the result of a transform as any value, instead of throwing.
    const libraryOptions = { unrepresentable: 'any', ...options }
    return jsonSchema[side]({ target: 'draft-2020-12', libraryOptions })
  } catch {
    return true
  }
}

/**
 * The published data fits one of these. It is the output of a writer's schema, and the input of a consumer's own. Only
 * `transforms` says which of the two a definition has.
 */
export function dataSchemas({ schema, transforms }: ListedEvent): DataSchema[] {
  const { vendor } = schema['~standard']
  const sides: readonly Side[] =
    transforms === undefined ? ['input', 'output'] : [transforms === 'writer' ? 'output' : 'input']
  return sides.map((side) => ({
    root: jsonSchemaOf(schema, side, vendor === 'zod' ? { override: zodOverride(side) } : {}),
    // A library may also close an object that only drops other fields, as ArkType does in its output. The writer's
    // schema can still have those.
    provesOtherFields: vendor === 'zod' || (vendor === 'arktype' && transforms !== 'writer'),
    takesListsAsObjects: vendor !== 'zod',
  }))
}

interface ZodSchema {
  readonly _zod: {
    readonly def: {
      readonly type: string
      readonly coerce?: boolean
      readonly mode?: string
      readonly catchall?: unknown
      readonly in?: ZodSchema
      readonly checks?: readonly { readonly _zod: { readonly def: { readonly check: string } } }[]
    }
  }
}

interface ZodPart {
  readonly zodSchema: ZodSchema
  readonly jsonSchema: Record<string, unknown>
}

/** Widens each part that zod describes more narrowly than it behaves. https://zod.dev/json-schema#override */
function zodOverride(side: Side): (part: ZodPart) => void {
  return ({ zodSchema, jsonSchema }) => {
    const { type, coerce, mode, catchall, checks = [], in: first } = zodSchema._zod.def
    const allowsOtherFields = type === 'object' ? catchall === undefined : mode === 'loose'
    if (allowsOtherFields) delete jsonSchema['additionalProperties']
    const isPreprocessed = first?._zod.def.type === 'transform'
    const acceptsMore = coerce === true || isPreprocessed || type === 'success'
    // A text stays a text, as with `trim`. Any other value can leave its bounds.
    const isOverwritten = type !== 'string' && checks.some(({ _zod }) => _zod.def.check === 'overwrite')
    if (type === 'catch' || isOverwritten || (side === 'input' && acceptsMore)) jsonSchema[ANY_VALUE] = true
  }
}
