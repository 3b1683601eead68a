import {
  constraintsOf,
  isWithinType,
  type JsonSchema,
  KEYWORDS_OF_TYPE,
  type Resolved,
  type Tag,
  tagOf,
  typeOf,
  typeOfValue,
  valuesOf,
} from '../schema.js'
import { type Change, type Comparison, compatible, incompatible, notJudged } from './rule.js'

/**
 * Compares two unions. Identical members are ignored. The rest are paired by type, and objects by their discriminator.
 * A member without a partner was added or removed. If the published union is a `oneOf`, its members must be provably
 * distinct.
 */
export function compareAlternatives(
  { schemas: published, exactlyOne }: Alternatives,
  current: readonly JsonSchema[],
  path: string,
  comparison: Comparison,
): readonly Change[] {
  const before = [...published]
  const now = current.filter((schema) => {
    const same = before.findIndex((other) => comparison.judge(other, schema) === 'same')
    if (same >= 0) before.splice(same, 1)
    return same < 0
  })
  if (before.length === 0 && now.length === 0) return []
  const objects = [published, current].map((union) => union.filter((schema) => typeOf(schema) === 'object'))
  const tag = tagOf(objects)
  if (exactlyOne && !areDistinct(published, tag)) return [notJudged(path, 'oneOf')]
  const changes: Change[] = []
  for (const schema of now) {
    const key = keyOf(schema, tag)
    const isOnly = (list: readonly JsonSchema[]): boolean =>
      list.filter((other) => keyOf(other, tag) === key).length === 1
    const partner = before.findIndex((other) => keyOf(other, tag) === key)
    if (partner >= 0 && isOnly(published) && isOnly(current)) {
      const [other] = before.splice(partner, 1)
      changes.push(...comparison.compare(other, schema, pathOf(path, schema, tag)))
    } else if (published.every((other) => comparison.judge(other, schema) === 'incompatible')) {
      const what = key === 'null' ? 'may be null now' : `alternative added: ${describe(schema, tag)}`
      changes.push(incompatible(path, what))
    } else changes.push(compatible(path, `alternative narrowed: ${describe(schema, tag)}`))
  }
  for (const schema of before) {
    const what =
      typeOf(schema) === 'null' ? 'is never null now' : `alternative removed: ${describe(schema, tag)}`
    changes.push(compatible(path, what))
  }
  return changes
}

/** True if no value can match two of the schemas. */
function areDistinct(schemas: readonly JsonSchema[], tag: Tag | undefined): boolean {
  const keys = schemas.map((schema) => keyOf(schema, tag))
  return !keys.includes('any') && new Set(keys).size === keys.length
}

function keyOf(schema: JsonSchema, tag: Tag | undefined): string {
  const type = typeOf(schema) ?? 'any'
  if (type === 'object' && tag !== undefined) return `object ${tag.valueOf(schema)}`
  return type === 'integer' ? 'number' : type
}

function pathOf(path: string, schema: JsonSchema, tag: Tag | undefined): string {
  if (typeOf(schema) !== 'object' || tag === undefined) return path
  return `${path}[${tag.name}=${tag.valueOf(schema)}]`
}

function describe(schema: JsonSchema, tag: Tag | undefined): string {
  const type = typeOf(schema)
  if (type === 'object' && tag !== undefined) return `object with ${tag.name} ${tag.valueOf(schema)}`
  const values = valuesOf(schema)
  if (values !== undefined) return values.map((value) => JSON.stringify(value)).join(', ')
  return type ?? 'anything else'
}

/** The members of a union. */
interface Alternatives {
  readonly schemas: readonly JsonSchema[]
  /** True for `oneOf`, which rejects a value that matches two members. */
  readonly exactlyOne: boolean
}

/**
 * Returns the flattened members of a plain `anyOf` or `oneOf`, or one schema per type for a list of types. Undefined
 * for any other schema.
 * @param flattened the unions whose members are already included, because unions can contain each other
 */
export function alternativesOf(
  schema: JsonSchema,
  resolve: (schema: unknown) => Resolved,
  flattened: Set<JsonSchema> = new Set(),
): Alternatives | undefined {
  const [keyword, ...others] = constraintsOf(schema)
  if (others.length === 0 && (keyword === 'anyOf' || keyword === 'oneOf')) {
    const parts = schema[keyword]
    if (!Array.isArray(parts)) return undefined
    if (flattened.has(schema)) return { schemas: [], exactlyOne: false }
    flattened.add(schema)
    const inner = parts.map((part): Alternatives => {
      const resolved = resolve(part)
      if (resolved === false) return { schemas: [], exactlyOne: false }
      return alternativesOf(resolved, resolve, flattened) ?? { schemas: [resolved], exactlyOne: false }
    })
    return {
      schemas: inner.flatMap(({ schemas }) => schemas),
      exactlyOne: keyword === 'oneOf' || inner.some(({ exactlyOne }) => exactlyOne),
    }
  }
  const { type } = schema
  if (!Array.isArray(type) || type.length < 2) return undefined
  return { schemas: perType(schema, type), exactlyOne: false }
}

const known = new WeakMap<JsonSchema, readonly JsonSchema[]>()

function perType(schema: JsonSchema, types: readonly unknown[]): readonly JsonSchema[] {
  const found = known.get(schema)
  if (found !== undefined) return found
  const values = valuesOf(schema)
  const split = types
    .filter((type) => typeof type === 'string')
    .flatMap((type) => {
      const own: Record<string, unknown> = { ...schema, type }
      for (const [of, keywords] of Object.entries(KEYWORDS_OF_TYPE))
        if (!isWithinType(type, of)) for (const keyword of keywords) delete own[keyword]
      if (values === undefined) return [own]
      const fitting = values.filter((value) => isWithinType(typeOfValue(value), type))
      delete own['const']
      return fitting.length === 0 ? [] : [{ ...own, enum: fitting }]
    })
  known.set(schema, split)
  return split
}
