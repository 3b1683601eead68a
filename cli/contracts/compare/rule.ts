import type { JsonSchema } from '../schema.js'

/** Compares some keywords of two schemas. Each schema has no references and at most one type. */
export type Rule = (
  published: JsonSchema,
  current: JsonSchema,
  path: string,
  comparison: Comparison,
) => readonly Change[]

/** The context that all keyword rules share. */
export interface Comparison {
  /** The root documents, which `$ref` points into. */
  readonly publishedRoot: JsonSchema
  readonly currentRoot: JsonSchema
  /** Returns the differences between two schemas, unless they were already reported at another path. */
  readonly compare: (published: unknown, current: unknown, path: string) => readonly Change[]
  /** Says how two schemas relate, without reporting anything. */
  readonly judge: (published: unknown, current: unknown) => Verdict
}

export type Verdict = 'same' | 'compatible' | 'incompatible'

/** One difference between the published contract and the current one. */
export interface Change {
  /** The location in the event's detail, such as `data.total.cents`, `data.lines[].sku` or `data.prices.*`. */
  readonly path: string
  /** What happened: `required property removed`. */
  readonly what: string
  /** True if a consumer that was built against the published contract keeps working unchanged. */
  readonly compatible: boolean
}

export function compatible(path: string, what: string): Change {
  return { path, what, compatible: true }
}

export function incompatible(path: string, what: string): Change {
  return { path, what, compatible: false }
}

/** A difference that we cannot judge counts as incompatible. */
export function notJudged(path: string, keyword: string): Change {
  return incompatible(path, `\`${keyword}\` changed, cannot be judged: treat as incompatible`)
}

/** The path of a property: `data.total`, or `data["unit price"]` if the name is not an identifier. */
export function propertyPath(path: string, name: string): string {
  if (!/^[\p{L}_$][\p{L}\p{N}_$-]*$/u.test(name)) return `${path}[${JSON.stringify(name)}]`
  return path === '' ? name : `${path}.${name}`
}
