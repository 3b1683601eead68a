/** Types can refer to each other, so many paths lead to the same pair of schemas. These helpers visit each pair once. */
import type { Resolved } from '../schema.js'
import type { Change, Verdict } from './rule.js'

/** A map whose key is a published schema and a current one. */
export class PairMap<Value> {
  readonly #values = new Map<Resolved, Map<Resolved, Value>>()

  get(before: Resolved, now: Resolved): Value | undefined {
    return this.#values.get(before)?.get(now)
  }

  set(before: Resolved, now: Resolved, value: Value): void {
    this.#values.set(before, (this.#values.get(before) ?? new Map<Resolved, Value>()).set(now, value))
  }
}

export type Judge = (before: Resolved, now: Resolved) => Verdict

const SEVERITY: Readonly<Record<Verdict, number>> = { same: 0, compatible: 1, incompatible: 2 }

/**
 * Judges a pair, and every pair that it refers to. A recursive type leads back to a pair that is still being judged. That
 * pair is assumed to be the same at first. If it turns out worse, all pairs are judged again with that knowledge.
 *
 * @param changesOf compares one pair, and asks the judge about the pairs inside it
 * @returns a judge that remembers its verdicts
 */
export function judgeAll(
  published: Resolved,
  current: Resolved,
  changesOf: (before: Resolved, now: Resolved, judge: Judge) => readonly Change[],
): Judge {
  const assumed = new PairMap<Verdict>()
  let verdicts: PairMap<Verdict>
  let hasWorsened: boolean

  const judge: Judge = (before, now) => {
    const known = verdicts.get(before, now)
    if (known !== undefined) return known
    const assumption = assumed.get(before, now) ?? 'same'
    verdicts.set(before, now, assumption)
    const verdict = verdictOf(changesOf(before, now, judge))
    verdicts.set(before, now, verdict)
    if (SEVERITY[verdict] > SEVERITY[assumption]) {
      assumed.set(before, now, verdict)
      hasWorsened = true
    }
    return verdict
  }

  do {
    verdicts = new PairMap()
    hasWorsened = false
    judge(published, current)
  } while (hasWorsened)
  return judge
}

function verdictOf(changes: readonly Change[]): Verdict {
  if (changes.length === 0) return 'same'
  return changes.every((change) => change.compatible) ? 'compatible' : 'incompatible'
}
