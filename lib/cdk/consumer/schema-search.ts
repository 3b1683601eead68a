// Searches a JSON Schema for data that could meet a pattern's conditions. Only `false` is a proof: a keyword that is not
// read here can only forbid more, so ignoring it never leads to a wrong `false`.

import { isPlainObject } from '../../util/json.js'
import { member } from '../synth/final-values.js'
import { ANY_VALUE, type DataSchema } from './event-schemas.js'

type Keywords = Readonly<Record<string, unknown>>

/** Some of the values that a field can have. A pattern only ever compares these, and no lists or objects. */
export type Leaves =
  | { readonly kind: 'one'; readonly value: unknown }
  | { readonly kind: 'strings' }
  | { readonly kind: 'numbers'; readonly isWhole: boolean; readonly bounds: Keywords }

/** A pattern's condition on one field. */
export interface Need {
  readonly path: readonly string[]
  readonly allowsAbsence: boolean
  readonly accepts: (leaves: Leaves) => boolean
}

interface Search extends DataSchema {
  /** The references that were followed since the last field. One that comes again would never end. */
  readonly followed: readonly unknown[]
}

export function canMeet(schema: DataSchema, needs: readonly Need[]): boolean {
  return inSchema(schema.root, needs, { ...schema, followed: [] })
}

function inSchema(schema: unknown, needs: readonly Need[], search: Search): boolean {
  if (!isPlainObject(schema)) return schema !== false
  if (schema[ANY_VALUE] === true) return true
  const { $ref, anyOf, oneOf, allOf, type, default: fallback } = schema
  const values = 'const' in schema ? [schema['const']] : schema['enum']
  // zod does not validate a default.
  if (fallback !== undefined && inValue(fallback, needs, search)) return true
  // In zod, the strict objects and records of an intersection accept each other's fields.
  const inPart = (part: unknown): boolean => inSchema(part, needs, { ...search, provesOtherFields: false })
  return (
    ($ref === undefined || inReference($ref, needs, search)) &&
    [anyOf, oneOf]
      .filter(Array.isArray)
      .every((union) => union.some((one) => inSchema(one, needs, search))) &&
    (!Array.isArray(allOf) || allOf.every(inPart)) &&
    (Array.isArray(values)
      ? values.some((value) => inValue(value, needs, search))
      : [type].flat().some((one) => inType(one, schema, needs, search)))
  )
}

function inReference(reference: unknown, needs: readonly Need[], search: Search): boolean {
  const [start, ...names] = String(reference).split('/')
  if (start !== '#' || search.followed.includes(reference)) return true
  const target = names.reduce(member, search.root)
  return inSchema(target, needs, { ...search, followed: [...search.followed, reference] })
}

function inValue(value: unknown, needs: readonly Need[], search: Search): boolean {
  if (Array.isArray(value))
    return inArray({ prefixItems: value.map((item) => ({ const: item })), items: false }, needs, search)
  if (!isPlainObject(value)) return inLeaves({ kind: 'one', value }, needs)
  const properties = Object.fromEntries(Object.entries(value).map(([name, one]) => [name, { const: one }]))
  return inObject({ properties, required: Object.keys(value), additionalProperties: false }, needs, search)
}

function inType(type: unknown, schema: Keywords, needs: readonly Need[], search: Search): boolean {
  switch (type) {
    case 'object':
      return inObject(schema, needs, search)
    case 'array':
      return inArray(schema, needs, search)
    case 'string':
      return inLeaves({ kind: 'strings' }, needs)
    case 'number':
    case 'integer':
      return inLeaves({ kind: 'numbers', isWhole: type === 'integer', bounds: schema }, needs)
    case 'boolean':
      return [true, false].some((value) => inValue(value, needs, search))
    case 'null':
      return inValue(null, needs, search)
    default:
      return true
  }
}

function inLeaves(leaves: Leaves, needs: readonly Need[]): boolean {
  return needs.every((need) => (need.path.length === 0 ? need.accepts(leaves) : need.allowsAbsence))
}

/** A pattern looks into each element, and an empty list counts as absent. Each need may find another element. */
function inArray({ prefixItems = [], items }: Keywords, needs: readonly Need[], search: Search): boolean {
  const elements = [prefixItems, [items]].flat()
  return needs.every((need) => need.allowsAbsence || elements.some((one) => inSchema(one, [need], search)))
}

function inObject(schema: Keywords, needs: readonly Need[], search: Search): boolean {
  const mayBeList = search.takesListsAsObjects && schema['required'] === undefined
  return [...Map.groupBy(needs, ({ path }) => path[0])].every(([name, onField]) => {
    // An object is no leaf, so it counts as absent.
    if (name === undefined) return mayBeList || onField.every((need) => need.allowsAbsence)
    const inner = onField.map((need) => ({ ...need, path: need.path.slice(1) }))
    return inField(schema, name, inner, { ...search, followed: [] })
  })
}

/** For EventBridge, a name with a dot is the same as two nested names. */
function inField(object: Keywords, name: string, needs: readonly Need[], search: Search): boolean {
  const { properties, required, patternProperties, additionalProperties } = object
  const declared = isPlainObject(properties) ? properties : {}
  const isRequired = Array.isArray(required) && required.includes(name)
  if (!isRequired && needs.every((need) => need.allowsAbsence)) return true
  if (Object.keys(declared).some((other) => other.startsWith(`${name}.`))) return true
  if (Object.hasOwn(declared, name)) return inSchema(declared[name], needs, search)
  if (patternProperties !== undefined || !search.provesOtherFields) return true
  // A record's key can have any number of the path's names.
  return needs.every(
    (need) =>
      need.allowsAbsence ||
      [...need.path.keys(), need.path.length].some((taken) =>
        inSchema(additionalProperties, [{ ...need, path: need.path.slice(taken) }], search),
      ),
  )
}
