import type { StandardJSONSchemaV1, StandardSchemaV1 } from '@standard-schema/spec'
import { Ajv2020, type ErrorObject, type JSONSchemaType, type SchemaObject } from 'ajv/dist/2020.js'

export type AjvSchema<Data> = StandardSchemaV1<Data> & StandardJSONSchemaV1<Data>

const ajv = new Ajv2020({ allErrors: true })

export function ajvSchema<Data>(schema: JSONSchemaType<Data>): AjvSchema<Data> {
  const isValid = ajv.compile<Data>(schema)
  const describe = () => JSON.parse(JSON.stringify(schema, withoutNullable))
  return {
    '~standard': {
      version: 1,
      vendor: 'ajv',
      validate: (value) =>
        isValid(value)
          ? { value: copyDeclared(schema as SchemaObject, value) as Data }
          : { issues: (isValid.errors ?? []).map(issueOf) },
      jsonSchema: { input: describe, output: describe },
    },
  }
}

/** The keywords that can declare fields beside those of `properties` and `items`. */
const DECLARES_MORE = [
  ['$ref', '$dynamicRef', 'allOf', 'anyOf', 'oneOf', 'if', 'const', 'enum'],
  ['additionalProperties', 'patternProperties', 'unevaluatedProperties', 'propertyNames', 'minProperties'],
  ['dependencies', 'dependentRequired', 'dependentSchemas', 'prefixItems', 'contains'],
].flat()

/** Ajv's `removeAdditional` would change the caller's object, and remove fields that another branch of `anyOf` declares. */
function copyDeclared(schema: SchemaObject, value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (DECLARES_MORE.some((keyword) => schema[keyword])) return value
  const { items = {}, properties, required = [] } = schema
  if (Array.isArray(value)) return value.map((item) => copyDeclared(items, item))
  if (properties === undefined) return value
  return Object.fromEntries(
    Object.entries(value)
      .filter(([name]) => Object.hasOwn(properties, name) || required.includes(name))
      .map(([name, field]) => [name, copyDeclared(properties[name] ?? {}, field)]),
  )
}

function issueOf({ instancePath, keyword, message = keyword }: ErrorObject): StandardSchemaV1.Issue {
  const names = instancePath.split('/').slice(1)
  return { message, path: names.map((name) => (/^\d+$/.test(name) ? Number(name) : name)) }
}

/** `nullable` is Ajv's own keyword. A contract must say the same in standard JSON Schema. */
function withoutNullable(_key: string, value: { nullable?: unknown; type?: unknown } | null): unknown {
  if (value?.nullable !== true) return value
  return { ...value, nullable: undefined, type: [...new Set([value.type, 'null'].flat())] }
}
