// EventBridge drops an event that does not match a filter, and nothing reports that. So synth compares it with the schemas.

import type { StandardJSONSchemaV1 } from '@standard-schema/spec'
import { Token } from 'aws-cdk-lib'
import type { IConstruct } from 'constructs'
import { isPlainObject } from '../../util/json.js'
import { member } from '../synth/final-values.js'
import { addWarnings } from '../synth/validation.js'
import type { ListedEvent, Selection } from './rule.js'

/** Warns of each event that `filter.data` may miss. A consumer's schema can have only some of the writer's fields. */
export function reportDataFilter(consumer: IConstruct, { listedEvents, filter }: Selection): void {
  if (filter?.data === undefined) return
  for (const event of listedEvents) {
    const { type, upcast } = event
    if (upcast !== undefined) {
      addWarnings(consumer, [
        {
          id: 'filterBeforeUpcast',
          text: `\`filter.data\` sees \`${type}\` as it was published, before \`upcast\`. A version that it does not match never arrives. Match each version's fields with \`$or\`, and acknowledge this warning. Or let the handler decide.`,
        },
      ])
      continue
    }
    const schema = publishedSchema(event)
    const field = missingField(filter.data, (path) => lacks(schema, path), [])
    if (field === undefined) continue
    const text = `\`filter.data.${field}\` names a field that the schema of \`${type}\` does not have. Unless the writer publishes it, this consumer never gets that event. Correct the name, add the field to the schema, or use \`$or\` if only other events have it.`
    addWarnings(consumer, [{ id: 'unknownFilterField', text }])
  }
}

type FieldTest = (path: readonly string[]) => boolean

/** The JSON Schema, if the schema's library can tell. Its output goes on the bus. https://standardschema.dev/json-schema */
function publishedSchema({ schema, transforms }: ListedEvent): unknown {
  if (transforms === 'consumer') return undefined
  try {
    const { jsonSchema } = (schema as unknown as StandardJSONSchemaV1)['~standard']
    // With this option, zod describes the result of a transform as any value, instead of throwing.
    return jsonSchema.output({ target: 'draft-2020-12', libraryOptions: { unrepresentable: 'any' } })
  } catch {
    return undefined
  }
}

/** The path of a field that the filter needs, and that the data cannot have. */
function missingField(filter: unknown, isMissing: FieldTest, path: readonly string[]): string | undefined {
  if (Array.isArray(filter)) {
    const isNeeded = !filter.some((value) => member(value, 'exists') === false)
    return isNeeded && isMissing(path) ? path.join('.') : undefined
  }
  if (!isPlainObject(filter)) return undefined
  return Object.entries(filter)
    .filter(([name]) => !Token.isUnresolved(name))
    .map(([name, inner]) => {
      if (name !== '$or' || !Array.isArray(inner))
        return missingField(inner, isMissing, [...path, ...name.split('.')])
      const fields = inner.map((branch) => missingField(branch, isMissing, path))
      return fields.includes(undefined) ? undefined : fields[0]
    })
    .find((field) => field !== undefined)
}

const WITHOUT_FIELDS: readonly unknown[] = ['string', 'number', 'integer', 'boolean', 'null']

/** True only if the schema proves it, or has nearly that name. An open object, a reference or a tuple proves nothing. */
function lacks(schema: unknown, [name, ...rest]: readonly string[]): boolean {
  if (name === undefined || !isPlainObject(schema)) return false
  const { type, anyOf, oneOf, items, prefixItems, properties, additionalProperties, patternProperties } =
    schema
  const alternatives = anyOf ?? oneOf
  if (Array.isArray(alternatives)) return alternatives.every((each) => lacks(each, [name, ...rest]))
  // A pattern looks into each element of a list.
  if (type === 'array') return prefixItems === undefined && lacks(items, [name, ...rest])
  if (!isPlainObject(properties)) return WITHOUT_FIELDS.includes(type)
  // For EventBridge, a name with a dot is the same as two nested names.
  if (Object.keys(properties).some((other) => other.startsWith(`${name}.`))) return false
  if (Object.hasOwn(properties, name)) return lacks(properties[name], rest)
  if (patternProperties !== undefined) return false
  if (additionalProperties !== undefined) return additionalProperties === false
  return Object.keys(properties).some((other) => isMisspelling(name, other))
}

/** Whether two names differ only in case, in separators, by doubled letters, or by two swapped neighbours. */
function isMisspelling(name: string, other: string): boolean {
  const [given, known] = [spelling(name), spelling(other)]
  const swapped = (at: number): string =>
    given.slice(0, at) + given.charAt(at + 1) + given.charAt(at) + given.slice(at + 2)
  return given === known || [...given].some((_, at) => swapped(at) === known)
}

function spelling(name: string): string {
  return name.toLowerCase().replace(/[_-]|([a-z])(?=\1)/g, '')
}
