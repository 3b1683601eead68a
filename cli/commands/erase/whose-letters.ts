import type { AggregateName } from '../arguments.js'
import { type Letter, letterId } from '../shared/consumers/letter.js'
import { takesOnlySources } from '../shared/deployment/sources.js'
import { listFirst } from '../text.js'
import type { Gap } from './finding.js'

interface Wanted {
  readonly aggregate: AggregateName
  /** The aggregate's events in the table and the archive, by ID. These are ours, whatever their source. */
  readonly published: ReadonlyMap<string, unknown>
  /** The outbox's sources. */
  readonly sources: readonly string[]
  /** The patterns of the rules that may put an event without its source into the consumer's queue. */
  readonly patterns: readonly unknown[]
}

interface Verdict {
  /** Known to be events of this outbox's aggregate. */
  readonly ours: readonly Letter[]
  /** Names the letters that may be ours, and says what to do. A doubt fails the command. */
  readonly doubts: readonly string[]
  /** Names the letters that cannot be ruled out, although nothing points to this outbox. */
  readonly unchecked?: readonly Gap[]
}

/** Decides which of a consumer's dead letters are the aggregate's. */
export type Judge = (letters: readonly Letter[]) => Verdict

/**
 * Never guesses. A consumer's own rule can match several sources, and another service may have an aggregate of the same
 * name. So a letter without a source, from a rule that passes only `$.detail`, is ours only if such a rule is known, and none
 * matches a foreign source. `aggregateIdPath` is not used, because it may name another ID.
 */
export function whoseLetters(
  letters: readonly Letter[],
  { aggregate, published, sources, patterns }: Wanted,
): Verdict {
  const isCertain = patterns.length > 0 && patterns.every((pattern) => takesOnlySources(pattern, sources))
  const ours: Letter[] = []
  const doubtful: { readonly id: string; readonly why: string }[] = []
  for (const letter of letters) {
    const { writtenFor, source } = letter
    const id = letterId(letter.shown)
    if (writtenFor === undefined) doubtful.push({ id, why: 'it names no aggregate' })
    else if (!isSameAggregate(writtenFor, aggregate)) continue
    else if (published.has(id) || (source === undefined ? isCertain : sources.includes(source)))
      ours.push(letter)
    else doubtful.push({ id, why: `its source is ${source ?? 'unknown'}` })
  }
  const doubts = [...Map.groupBy(doubtful, ({ why }) => why)].map(
    ([why, some]) =>
      `a dead letter is left if ${why}. Redrive or drop ${listFirst(some.map(({ id }) => id))}`,
  )
  return { ours, doubts }
}

/** The type and the ID are compared separately. As one text, `a/b` with `c` would equal `a` with `b/c`. */
export function isSameAggregate(a: AggregateName, b: AggregateName): boolean {
  return a.aggregateType === b.aggregateType && a.aggregateId === b.aggregateId
}
