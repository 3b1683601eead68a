import { isDeepStrictEqual } from 'node:util'
import {
  constraintsOf,
  isWithinType,
  type JsonSchema,
  KEYWORDS_OF_TYPE,
  type Resolved,
  resolver,
  typeOf,
  typeOfValue,
  valuesOf,
} from '../schema.js'
import { alternativesOf, compareAlternatives } from './alternatives.js'
import { compareObjects } from './objects.js'
import { judgeAll, PairMap } from './pairs.js'
import {
  type Change,
  type Comparison,
  compatible,
  incompatible,
  notJudged,
  type Rule,
  type Verdict,
} from './rule.js'

/** Compares `enum` and `const`. A `const` counts as an enum with one value. */
const compareValues: Rule = (published, current, path) => {
  const before = valuesOf(published)
  const now = valuesOf(current)
  if (now === undefined)
    return before === undefined ? [] : [incompatible(path, `enum removed: ${formatValues(before)}`)]
  if (before === undefined) return [compatible(path, `limited to ${formatValues(now)}`)]
  const added = without(now, before)
  const removed = without(before, now)
  return [
    ...added.map((value) => incompatible(path, `enum value added: ${JSON.stringify(value)}`)),
    ...removed.map((value) => compatible(path, `enum value removed: ${JSON.stringify(value)}`)),
  ]
}

const STRING_KEYWORDS = ['format', 'pattern', 'contentEncoding']

/** String restrictions whose meanings cannot be compared. We only detect that one was added, removed or changed. */
const compareTexts: Rule = (published, current, path) =>
  STRING_KEYWORDS.flatMap((keyword) => {
    const before = published[keyword]
    const now = current[keyword]
    if (before === now) return []
    if (before === undefined) return [compatible(path, `\`${keyword}\` added: ${now}`)]
    if (now === undefined) return [incompatible(path, `\`${keyword}\` removed: was ${before}`)]
    return [notJudged(path, keyword)]
  })

/** Compares `items` and `prefixItems`. */
const compareArrays: Rule = (published, current, path, comparison) => {
  const before = listOf(published['prefixItems'])
  const now = listOf(current['prefixItems'])
  if (before.length !== now.length)
    return [incompatible(path, `number of fixed items changed from ${before.length} to ${now.length}`)]
  const fixed = before.flatMap((item, index) => comparison.compare(item, now[index], `${path}[${index}]`))
  const rest = published['items'] ?? true
  const restNow = current['items'] ?? true
  if (rest === restNow) return fixed
  if (rest === false) return [...fixed, incompatible(path, 'more items are allowed now')]
  if (restNow === false) return [...fixed, compatible(path, 'no more items are allowed')]
  return [...fixed, ...comparison.compare(rest, restNow, `${path}[]`)]
}

const JUDGED = new Set(['type', 'enum', 'const', 'allOf', ...Object.values(KEYWORDS_OF_TYPE).flat()])
JUDGED.delete('patternProperties')

/** Compares `allOf` part by part. Keywords without their own rule must be unchanged. */
const compareOtherKeywords: Rule = (published, current, path, comparison) => {
  const { publishedRoot, currentRoot } = comparison
  const keywords = new Set([...constraintsOf(published), ...constraintsOf(current)])
  return [...keywords].sort().flatMap((keyword) => {
    const before = published[keyword]
    const now = current[keyword]
    if (keyword === 'allOf' && Array.isArray(before) && Array.isArray(now) && before.length === now.length)
      return before.flatMap((part, index) => comparison.compare(part, now[index], path))
    if (keyword !== 'allOf' && JUDGED.has(keyword)) return []
    return referencedDefinitions(before, publishedRoot) === referencedDefinitions(now, currentRoot) &&
      isDeepStrictEqual(before, now)
      ? []
      : [notJudged(path, keyword)]
  })
}

const LOWER = [['minimum', 'exclusiveMinimum'], ['minLength'], ['minItems'], ['minProperties']]
const UPPER = [['maximum', 'exclusiveMaximum'], ['maxLength'], ['maxItems'], ['maxProperties']]

/** Compares the bounds of numbers, lengths and counts, as well as `multipleOf` and `uniqueItems`. */
const compareBounds: Rule = (published, current, path) => [
  ...LOWER.flatMap((keywords) => compareBound(published, current, path, keywords, 1)),
  ...UPPER.flatMap((keywords) => compareBound(published, current, path, keywords, -1)),
  ...compareMultiples(published, current, path),
  ...compareUniqueness(published, current, path),
]

const RULES = [
  compareValues,
  compareBounds,
  compareTexts,
  compareObjects,
  compareArrays,
  compareOtherKeywords,
]

/**
 * Lists a schema's changes from a consumer's point of view. A change is compatible if every value that matches the
 * current schema also matches the published one, where that allows unknown properties. A change that cannot be judged
 * is incompatible. Titles, descriptions, defaults and examples are ignored. A change to a type that is used in
 * several places is listed once.
 * @returns an empty list when both mean the same
 */
export function compareSchemas(published: JsonSchema, current: JsonSchema): readonly Change[] {
  const resolvePublished = resolver(published)
  const resolveCurrent = resolver(current)
  const roots = { publishedRoot: published, currentRoot: current }

  const comparePair = (
    before: Resolved,
    now: Resolved,
    path: string,
    comparison: Comparison,
  ): readonly Change[] => {
    if (before === false) return now === false ? [] : [incompatible(path, 'is now allowed')]
    if (now === false) return [compatible(path, 'is no longer allowed')]
    if (constraintsOf(before).length === 0)
      return constraintsOf(now).length === 0
        ? []
        : [compatible(path, 'restricted: any value was allowed before')]
    const choice = alternativesOf(before, resolvePublished)
    const choiceNow = alternativesOf(now, resolveCurrent)
    if (choice !== undefined || choiceNow !== undefined) {
      const parts = choice ?? { schemas: [before], exactlyOne: false }
      return compareAlternatives(parts, choiceNow?.schemas ?? [now], path, comparison)
    }
    const types = compareTypes(before, now, path, comparison)
    if (types.some((change) => !change.compatible)) return types
    return [...types, ...RULES.flatMap((rule) => rule(before, now, path, comparison))]
  }

  // First every pair gets a verdict, because the members of a union can only be matched by their verdicts.
  const judgePair = judgeAll(
    resolvePublished(published),
    resolveCurrent(current),
    (before, now, judgeInner) => {
      const judge = (one: unknown, other: unknown): Verdict =>
        judgeInner(resolvePublished(one), resolveCurrent(other))
      const compare = (one: unknown, other: unknown): readonly Change[] => summaryOf(judge(one, other))
      return comparePair(before, now, '', { ...roots, judge, compare })
    },
  )

  // Then each pair reports its changes, at the first path that leads to it.
  const reported = new PairMap<true>()
  const report: Comparison = {
    ...roots,
    judge: (one, other) => judgePair(resolvePublished(one), resolveCurrent(other)),
    compare(one, other, path) {
      const [before, now] = [resolvePublished(one), resolveCurrent(other)]
      if (reported.get(before, now)) return []
      if (before !== false && now !== false) reported.set(before, now, true)
      return comparePair(before, now, path, report)
    },
  }
  return report.compare(published, current, '')
}

/** Stands in for a pair's changes while only its verdict matters. */
function summaryOf(verdict: Verdict): readonly Change[] {
  return verdict === 'same' ? [] : [{ path: '', what: verdict, compatible: verdict === 'compatible' }]
}

function without(values: readonly unknown[], others: readonly unknown[]): readonly unknown[] {
  return values.filter((value) => !others.some((other) => isDeepStrictEqual(other, value)))
}

function formatValues(values: readonly unknown[]): string {
  return values.map((value) => JSON.stringify(value)).join(', ')
}

function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : []
}

/** Includes the definitions that a value may refer to, because changing them changes its meaning. */
function referencedDefinitions(value: unknown, root: JsonSchema): string {
  const text = JSON.stringify(value) ?? ''
  if (!text.includes('"$ref"')) return ''
  return text.includes('"#/$defs/') ? JSON.stringify(root['$defs'] ?? {}) : JSON.stringify(root)
}

/** Compares `type`. */
const compareTypes: Rule = (published, current, path) => {
  const before = typeOf(published)
  const now = typeOf(current)
  if (before === now) return []
  if (before === undefined) {
    const values = valuesOf(published)
    // An `enum` can mix types, and has its own rule.
    return values === undefined ? [compatible(path, `type narrowed to ${now}`)] : []
  }
  if (now === undefined) {
    const fits = valuesOf(current)?.every((value) => isWithinType(typeOfValue(value), before)) ?? false
    return fits ? [] : [incompatible(path, `type widened from ${before} to any`)]
  }
  // `integer` may only have been inferred, from an enum of whole numbers without a `type`. That is not a change.
  if (current['type'] === undefined && isWithinType(now, before)) return []
  if (published['type'] === undefined && isWithinType(before, now)) return []
  if (isWithinType(now, before)) return [compatible(path, `type narrowed from ${before} to ${now}`)]
  const how = isWithinType(before, now) ? 'widened' : 'changed'
  return [incompatible(path, `type ${how} from ${before} to ${now}`)]
}

interface Bound {
  readonly keyword: string
  readonly value: number
  readonly exclusive: boolean
}

/** @param up 1 for a lower bound, where a larger value is narrower; -1 for an upper bound */
function compareBound(
  published: JsonSchema,
  current: JsonSchema,
  path: string,
  keywords: readonly string[],
  up: 1 | -1,
): readonly Change[] {
  const before = boundOf(published, keywords, up)
  const now = boundOf(current, keywords, up)
  if (before === undefined)
    return now === undefined ? [] : [compatible(path, `\`${now.keyword}\` added: ${now.value}`)]
  if (now === undefined) return [incompatible(path, `\`${before.keyword}\` removed: was ${before.value}`)]
  const order = narrower(now, before, up)
  if (order === 0) return []
  const what = `changed from \`${before.keyword}\` ${before.value} to \`${now.keyword}\` ${now.value}`
  return [order > 0 ? compatible(path, `narrowed: ${what}`) : incompatible(path, `widened: ${what}`)]
}

/** The narrowest of the bounds that the keywords set. */
function boundOf(schema: JsonSchema, keywords: readonly string[], up: 1 | -1): Bound | undefined {
  let bound: Bound | undefined
  for (const keyword of keywords) {
    const value = schema[keyword]
    if (typeof value !== 'number') continue
    const found = { keyword, value, exclusive: keyword.startsWith('exclusive') }
    if (bound === undefined || narrower(found, bound, up) > 0) bound = found
  }
  return bound
}

function narrower(one: Bound, other: Bound, up: 1 | -1): number {
  if (one.value !== other.value) return (one.value - other.value) * up
  return Number(one.exclusive) - Number(other.exclusive)
}

function compareMultiples(published: JsonSchema, current: JsonSchema, path: string): readonly Change[] {
  const before = published['multipleOf']
  const now = current['multipleOf']
  if (before === now) return []
  if (typeof before !== 'number') return [compatible(path, `\`multipleOf\` added: ${now}`)]
  if (typeof now !== 'number') return [incompatible(path, `\`multipleOf\` removed: was ${before}`)]
  const what = `\`multipleOf\` changed from ${before} to ${now}`
  return [Number.isInteger(now / before) ? compatible(path, what) : incompatible(path, what)]
}

function compareUniqueness(published: JsonSchema, current: JsonSchema, path: string): readonly Change[] {
  const before = published['uniqueItems'] === true
  const now = current['uniqueItems'] === true
  if (before === now) return []
  return [now ? compatible(path, '`uniqueItems` added') : incompatible(path, '`uniqueItems` removed')]
}
