import { errorLine } from '../../errors.js'
import type { OperateOptions } from '../../options.js'
import type { DeadLetters, Survey } from './dead-letters.js'
import type { Letter } from './letter.js'
import type { Removal } from './remove-letters.js'
import type { Plan } from './report.js'

interface Rounds {
  /** What the user was shown, and confirmed. */
  readonly survey: Survey
  readonly plan: Plan
  /** Applies the user's IDs and filters. */
  readonly select: (letters: readonly Letter[]) => Letter[]
  readonly planOf: (survey: Survey, found: readonly Letter[]) => Plan | Promise<Plan>
  /** Whether a letter that the first survey did not see may have died since then. */
  readonly isNew: (letter: Letter) => boolean
  /** Why such a letter stays. */
  readonly whyNew: string
}

/**
 * Removing letters uncovers the ones behind them, so this looks again for as long as it makes progress. It adds no more
 * letters than the first survey could not see. Otherwise it would never end while the handler still fails.
 *
 * @returns the last round's plan. It never throws: an error becomes a gap.
 */
export async function removeInRounds(
  source: DeadLetters,
  removal: Removal,
  rounds: Rounds,
  options: OperateOptions,
): Promise<Plan> {
  const replan = planner(source, removal, rounds)
  let last = rounds.plan
  try {
    for (let before = -1; removal.removed.size > before && last.chosen.length > 0; ) {
      before = removal.removed.size
      await removal.remove(last.chosen)
      const isDone = last.gaps.length === 0 && removal.removed.size - before === last.chosen.length
      if (isDone || removal.isStopped) break
      last = await replan()
    }
    return last
  } catch (error) {
    return { ...last, gaps: [...last.gaps, errorLine(error, options)] }
  }
}

function planner(
  source: DeadLetters,
  { failures }: Removal,
  { survey: first, select, planOf, isNew, whyNew }: Rounds,
): () => Promise<Plan> {
  const admitted = new Set(first.letters.map(({ shown }) => shown.messageId))
  const most = admitted.size + first.unseen
  const isAdmitted = ({ shown }: Letter): boolean => admitted.has(shown.messageId)
  return async () => {
    const survey = await source.survey()
    const found = select(survey.letters).filter(({ shown }) => !failures.has(shown.messageId))
    for (const letter of found)
      if (admitted.size < most && !isNew(letter)) admitted.add(letter.shown.messageId)
    const plan = await planOf(survey, found.filter(isAdmitted))
    const late = found.filter((letter) => !isAdmitted(letter)).map((letter) => ({ letter, why: whyNew }))
    return { ...plan, skipped: [...plan.skipped, ...late] }
  }
}
