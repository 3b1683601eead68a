import { isPlainObject } from '../../lib/util/json.js'

/** A schema without a top-level `$ref`, or `false` if no value can match it. */
export type Resolved = JsonSchema | false

/**
 * Resolves references within a document. The same schema always resolves to the same object, so that recursion can be
 * detected. A `$ref` that cannot be resolved is kept, and no rule judges it.
 */
export function resolver(root: JsonSchema): (schema: unknown) => Resolved {
  const known = new WeakMap<object, JsonSchema>()
  const resolve = (schema: unknown, followed: readonly string[]): Resolved => {
    if (schema === false) return false
    if (!isPlainObject(schema)) return ANYTHING
    const reference = schema['$ref']
    if (typeof reference !== 'string' || followed.includes(reference)) return schema
    const found = known.get(schema)
    if (found !== undefined) return found
    const target = at(root, reference)
    if (target === undefined) return schema
    const resolved = resolve(target, [...followed, reference])
    if (resolved === false) return false
    const { $ref: _, ...beside } = schema
    // A reference often has annotations next to it, but rarely constraints.
    const own = constraintsOf(beside)
    if (own.length === 0) return resolved
    if (own.some((keyword) => keyword in resolved)) return schema
    const merged = { ...resolved, ...beside }
    known.set(schema, merged)
    return merged
  }
  return (schema) => resolve(schema, [])
}

const ANYTHING: JsonSchema = {}

/** Looks up a JSON pointer in the document. https://www.rfc-editor.org/rfc/rfc6901#section-6 */
function at(root: JsonSchema, reference: string): unknown {
  if (reference === '#') return root
  if (!reference.startsWith('#/')) return undefined
  let found: unknown = root
  for (const part of decodeURIComponent(reference.slice(2)).split('/')) {
    const name = part.replaceAll('~1', '/').replaceAll('~0', '~')
    if (Array.isArray(found)) found = found[Number(name)]
    else if (isPlainObject(found) && Object.hasOwn(found, name)) found = found[name]
    else return undefined
  }
  return found
}

/** A JSON Schema that is an object. https://json-schema.org/draft/2020-12/json-schema-core */
export type JsonSchema = Readonly<Record<string, unknown>>

const NAMED_SCHEMAS: readonly string[] = ['properties', 'patternProperties', 'dependentSchemas', '$defs']
const VALUES: readonly string[] = ['const', 'default', 'enum', 'examples']

/** Returns a copy in which `change` has replaced the schema and each one inside it. */
export function mapSchemas(schema: JsonSchema, change: (part: JsonSchema) => JsonSchema): JsonSchema {
  const inner = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(inner)
    return isPlainObject(value) ? mapSchemas(value, change) : value
  }
  const members = Object.entries(schema).map(([keyword, value]) => {
    if (VALUES.includes(keyword)) return [keyword, value]
    if (!NAMED_SCHEMAS.includes(keyword) || !isPlainObject(value)) return [keyword, inner(value)]
    return [keyword, Object.fromEntries(Object.entries(value).map(([name, part]) => [name, inner(part)]))]
  })
  return change(Object.fromEntries(members))
}

/** The keywords that apply to only one type. https://json-schema.org/draft/2020-12/json-schema-validation */
export const KEYWORDS_OF_TYPE: Readonly<Record<string, readonly string[]>> = {
  string: ['minLength', 'maxLength', 'pattern', 'format', 'contentEncoding'],
  number: ['minimum', 'exclusiveMinimum', 'maximum', 'exclusiveMaximum', 'multipleOf'],
  object: [
    'properties',
    'required',
    'additionalProperties',
    'patternProperties',
    'propertyNames',
    'minProperties',
    'maxProperties',
  ],
  array: ['items', 'prefixItems', 'minItems', 'maxItems', 'uniqueItems'],
}

/** Keywords that only describe values and never restrict them. Changing them breaks no consumer. */
export const ANNOTATIONS: ReadonlySet<string> = new Set([
  '$anchor',
  '$comment',
  '$defs',
  '$id',
  '$schema',
  'contentMediaType',
  'default',
  'definitions',
  'deprecated',
  'description',
  'examples',
  'id',
  'readOnly',
  'title',
  'writeOnly',
])

/** Returns the keywords of a schema that restrict which values match. */
export function constraintsOf(schema: Readonly<Record<string, unknown>>): readonly string[] {
  return Object.keys(schema).filter((keyword) => !ANNOTATIONS.has(keyword) && !keyword.startsWith('x-'))
}

/** The one JSON type that a schema allows; undefined when it allows several. */
export function typeOf(schema: JsonSchema): string | undefined {
  const { type } = schema
  if (typeof type === 'string') return type
  if (Array.isArray(type)) return type.length === 1 && typeof type[0] === 'string' ? type[0] : undefined
  const types = new Set(valuesOf(schema)?.map(typeOfValue))
  return types.size === 1 ? [...types][0] : undefined
}

/** True if every value of the type `inner` is also a value of the type `outer`. */
export function isWithinType(inner: string, outer: string): boolean {
  return inner === outer || (inner === 'integer' && outer === 'number')
}

export function typeOfValue(value: unknown): string {
  if (value === null) return 'null'
  if (Array.isArray(value)) return 'array'
  return Number.isInteger(value) ? 'integer' : typeof value
}

/** The values that `enum` or `const` limit a schema to; undefined when there is neither. */
export function valuesOf(schema: JsonSchema): readonly unknown[] | undefined {
  if (Object.hasOwn(schema, 'const')) return [schema['const']]
  return Array.isArray(schema['enum']) ? schema['enum'] : undefined
}

/** A union's discriminator: a property such as `kind`, and each member's value for it as JSON. */
export interface Tag {
  readonly name: string
  readonly valueOf: (schema: JsonSchema) => string
}

/**
 * Finds a property that every object requires with a constant value. If there are several, it takes the one that tells
 * the most members apart, and then the first by name. Undefined if there is none.
 * @param versions the object members of each version of the union
 */
export function tagOf(versions: readonly (readonly JsonSchema[])[]): Tag | undefined {
  const objects = versions.flat()
  const [first] = objects
  const names = isPlainObject(first?.['properties']) ? Object.keys(first['properties']).sort() : []
  // Count each version separately, because a constant that only changed between them tells no members apart.
  const distinctValues = (name: string): number =>
    versions.reduce(
      (sum, members) => sum + new Set(members.map((member) => fixedValue(member, name))).size,
      0,
    )
  const [name] = names
    .filter((name) => objects.every((object) => fixedValue(object, name) !== undefined))
    .sort((one, other) => distinctValues(other) - distinctValues(one))
  return name === undefined ? undefined : { name, valueOf: (schema) => fixedValue(schema, name) ?? '' }
}

function fixedValue(schema: JsonSchema, name: string): string | undefined {
  const { properties, required } = schema
  if (!isPlainObject(properties) || !Array.isArray(required) || !required.includes(name)) return undefined
  const property = Object.hasOwn(properties, name) ? properties[name] : undefined
  const values = isPlainObject(property) ? valuesOf(property) : undefined
  return values?.length === 1 ? JSON.stringify(values[0]) : undefined
}
