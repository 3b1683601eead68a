// EventBridge drops an event that does not match a filter, and nothing reports that. So synth compares it with the schemas.

import type { StandardJSONSchemaV1 } from '@standard-schema/spec'
import { Annotations, Token } from 'aws-cdk-lib'
import type { IConstruct } from 'constructs'
import { isPlainObject } from '../../util/json.js'
import { member } from '../synth/final-values.js'
import { addWarnings } from '../synth/validation.js'
import type { Selection } from './rule.js'

/** Warns of each event that `filter.data` can never match, and notes those whose older versions it may miss. */
export function reportDataFilter(
  consumer: IConstruct,
  { events = [] }: { readonly events?: readonly unknown[] },
  { definition, filter }: Selection,
): void {
  if (filter?.data === undefined) return
  for (const event of definition?.events ?? events) {
    const type = member(event, 'type')
    if (member(event, 'upcast') !== undefined) {
      Annotations.of(consumer).addInfoV2(
        'serverless-outbox:filterBeforeUpcast',
        `\`filter.data\` sees \`${type}\` as it was published, before \`upcast\`. A version that it does not match never arrives. Match each version's fields with \`$or\`, or let the handler decide.`,
      )
      continue
    }
    const field = missingField(filter.data, publishedSchema(event), [])
    if (field === undefined) continue
    const text = `\`filter.data.${field}\` names a field that the schema of \`${type}\` does not have, so this consumer would never get that event. Correct the name, or use \`$or\` if only other events have it. If the writer does publish the field, add it to the schema.`
    addWarnings(consumer, [{ id: 'unknownFilterField', text }])
  }
}

/** The JSON Schema of the data on the bus, if the schema's library can tell. https://standardschema.dev/json-schema */
function publishedSchema(event: unknown): unknown {
  if (member(event, 'transforms') === 'consumer') return undefined
  try {
    const { jsonSchema } = (member(event, 'schema') as StandardJSONSchemaV1)['~standard']
    // With this option, zod describes the result of a transform as any value, instead of throwing.
    return jsonSchema.output({ target: 'draft-2020-12', libraryOptions: { unrepresentable: 'any' } })
  } catch {
    return undefined
  }
}

/** The path of a field that the filter needs, and that the data cannot have. */
function missingField(filter: unknown, schema: unknown, path: readonly string[]): string | undefined {
  if (Array.isArray(filter)) {
    const isNeeded = !filter.some((value) => member(value, 'exists') === false)
    return isNeeded && lacks(schema, path) ? path.join('.') : undefined
  }
  if (!isPlainObject(filter)) return undefined
  return Object.entries(filter)
    .filter(([name]) => !Token.isUnresolved(name))
    .map(([name, inner]) => {
      if (name !== '$or' || !Array.isArray(inner))
        return missingField(inner, schema, [...path, ...name.split('.')])
      const fields = inner.map((branch) => missingField(branch, schema, path))
      return fields.includes(undefined) ? undefined : fields[0]
    })
    .find((field) => field !== undefined)
}

const WITHOUT_FIELDS: readonly unknown[] = ['string', 'number', 'integer', 'boolean', 'null']

/** True only if the schema proves it. An open object, a reference or a tuple proves nothing. */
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
  return additionalProperties === false && patternProperties === undefined
}
