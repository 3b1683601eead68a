import { isPlainObject } from '../../lib/util/json.js'
import { missingPeer } from '../../lib/util/package-manifest.js'
import { ContractsError } from './contract.js'
import { mapSubschemas } from './detail-schema.js'
import type { JsonSchema } from './schema.js'

const BANNER = '/** Written by `outbox contracts`. Do not edit. */'

/**
 * Generates the TypeScript types of a detail: `<name>`, `<name>Metadata`, `<name>Data`, and any types that the schema
 * names itself. The compiler inlines data that is a list or a plain value. The types do not depend on this package.
 * @throws ContractsError if a reference cannot be resolved, or the compiler is not installed
 */
export async function typeDeclarations(detail: JsonSchema, name: string): Promise<string> {
  const { $schema: _, $id: __, properties, ...rest } = detail
  const parts = isPlainObject(properties) ? properties : {}
  const { metadata, data, ...others } = parts
  const named = {
    ...(metadata === undefined ? {} : { metadata: titled(metadata, `${name}Metadata`) }),
    ...(data === undefined ? {} : { data: titled(data, `${name}Data`) }),
  }
  const schema = {
    ...rest,
    title: name,
    ...(properties === undefined ? {} : { properties: { ...named, ...others } }),
  }
  const { compile } = await loadTypeCompiler()
  try {
    return await compile(forTypes(schema), name, {
      // Consumers should not use unknown properties, even if the schema allows them.
      additionalProperties: false,
      bannerComment: BANNER,
      unknownAny: true,
      $refOptions: { resolve: { file: false, http: false } },
    })
  } catch (cause) {
    const [line] = (cause instanceof Error ? cause.message : String(cause)).split('\n')
    throw new ContractsError(`Could not generate types from the JSON Schema of \`${name}\`: ${line}`, {
      cause,
    })
  }
}

function titled(schema: unknown, title: string): unknown {
  return isPlainObject(schema) ? { ...schema, title } : schema
}

/**
 * Converts a schema to the older dialect that the compiler accepts. Lists lose `minItems`, because it would turn them
 * into tuples.
 */
function forTypes(schema: JsonSchema): JsonSchema {
  const { prefixItems, minItems, maxItems: _, ...rest } = mapSubschemas(schema, forTypes)
  if (!Array.isArray(prefixItems)) return withNamedProperties(rest)
  const { items = true, ...others } = rest
  return {
    ...others,
    items: prefixItems,
    minItems: typeof minItems === 'number' ? minItems : 0,
    ...(items === false ? { maxItems: prefixItems.length } : { additionalItems: items }),
  }
}

/** Expands a record with enum keys into named properties, because the compiler does not support `propertyNames`. */
function withNamedProperties(schema: JsonSchema): JsonSchema {
  const { propertyNames, additionalProperties, ...rest } = schema
  const names = isPlainObject(propertyNames) ? propertyNames['enum'] : undefined
  if (!Array.isArray(names) || !isPlainObject(additionalProperties) || rest['properties'] !== undefined)
    return schema
  const properties = Object.fromEntries(names.map((name) => [String(name), additionalProperties]))
  return { ...rest, properties, additionalProperties: false }
}

const NAME = 'json-schema-to-typescript'

/** Loads the JSON Schema to TypeScript compiler. @throws ContractsError with the install command if it is missing */
async function loadTypeCompiler(): Promise<typeof import('json-schema-to-typescript')> {
  try {
    // Resolve it first, so that an error while loading is not mistaken for a missing package.
    import.meta.resolve(NAME)
  } catch (cause) {
    throw new ContractsError(missingPeer(NAME, '`outbox contracts`'), { cause })
  }
  return await import('json-schema-to-typescript')
}
