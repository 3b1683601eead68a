// zod describes a format such as `z.email()` with a pattern, and rewrites those patterns between its releases. So a contract
// names each built-in format with its options, and keeps its published pattern for as long as they stay the same.

import { type JsonSchema, mapSchemas } from './schema.js'

/** The name goes into `$comment`, because strict validators refuse an unknown keyword. */
const FORMAT_COMMENT = 'zod format: '

interface ZodDefinition {
  readonly format?: string
  readonly pattern?: RegExp
  readonly checks?: readonly ZodString[]
}

/** A string's schema, or one of its checks. https://zod.dev/packages/core#internals */
export interface ZodString {
  readonly _zod: {
    readonly def: ZodDefinition
    readonly constr: new (definition: ZodDefinition) => ZodString
  }
}

/** Adds the name of each built-in format to the JSON Schema that zod has made of this string. */
export function nameFormats(string: ZodString, jsonSchema: Record<string, unknown>): void {
  const formats = [string, ...(string._zod.def.checks ?? [])].filter(({ _zod }) => _zod.def.format)
  const { allOf } = jsonSchema
  for (const part of [jsonSchema, ...(Array.isArray(allOf) ? allOf : [])]) {
    const format = formats.find(
      ({ _zod }) => formats.length === 1 || _zod.def.pattern?.source === part.pattern,
    )
    if (part.pattern !== undefined && format !== undefined && isBuiltIn(format))
      part.$comment ??= FORMAT_COMMENT + nameOf(format._zod.def)
  }
}

/** zod builds these formats like a team's own, from a name and a pattern. */
const NAMED_PATTERN = /^(?:hostname|hex|(?:md5|sha\d+)_(?:hex|base64|base64url))$/

/** Whether zod would choose the same pattern by itself. It does not for `z.email({ pattern })` or `regex`. */
function isBuiltIn({ _zod: { def, constr } }: ZodString): boolean {
  const { pattern, ...options } = def
  return (
    NAMED_PATTERN.test(def.format ?? '') || new constr(options)._zod.def.pattern?.source === pattern?.source
  )
}

const NOT_OPTIONS: readonly string[] = ['type', 'check', 'format', 'abort']

/** As in `datetime offset=true`. An option that is off is left out, because a later zod may have more of those. */
function nameOf(definition: ZodDefinition): string {
  const options = Object.entries(definition)
    .filter(([name]) => !NOT_OPTIONS.includes(name))
    .filter(([, value]) => value === true || typeof value === 'number' || typeof value === 'string')
    .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
  return [definition.format, ...options.sort()].join(' ')
}

/** Returns the schema, with the pattern that each of its built-in formats has in the published one. */
export function withPublishedPatterns(schema: JsonSchema, published: JsonSchema): JsonSchema {
  const patterns = new Map<unknown, unknown>()
  mapSchemas(published, (part) => {
    if (String(part['$comment']).startsWith(FORMAT_COMMENT)) patterns.set(part['$comment'], part['pattern'])
    return part
  })
  return mapSchemas(schema, (part) =>
    patterns.has(part['$comment']) ? { ...part, pattern: patterns.get(part['$comment']) } : part,
  )
}
