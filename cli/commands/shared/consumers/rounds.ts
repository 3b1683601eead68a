import { errorLine } from '../../errors.js'
import type { OperateOptions } from '../../options.js'
import { confirmEmpty } from '../aws/unseen-messages.js'
import type { DeadLetters, Survey } from './dead-letters.js'
import type { Search } from './kept-search.js'
import type { Letter } from './letter.js'
import type { Removal } from './remove-letters.js'
import type { Plan } from './report.js'

interface Rounds {
  /** What the user was shown, and confirmed. */
  readonly survey: Survey
  readonly plan: Plan
  /** What each later survey looks for. @default - every letter */
  readonly search?: Search
  /** Applies the user's IDs and filters. */
  readonly select: (letters: readonly Letter[]) => Letter[]
  readonly planOf: (survey: Survey, found: readonly Letter[]) => Plan | Promise<Plan>
  /** Whether a letter that the first survey did not see may have died since then. */
  readonly isNew: (letter: Letter) => boolean
  /** Why such a letter stays. */
  readonly whyNew: string
  /** Whether to end with another look, even if nothing suggests that there are more. */
  readonly looksAgain?: true
}

/**
 * Removing letters uncovers the ones behind them, so this looks again for as long as it makes progress. It adds only
 * letters that the first survey could not see. Otherwise it would never end while the handler still fails.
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
  let { survey, plan } = rounds
  try {
    for (let before = -1; removal.removed.size > before && plan.chosen.length > 0;) {
      before = removal.removed.size
      await removal.remove(plan.chosen)
      const mayBeMore = plan.gaps.length + survey.cutGroups.size > 0 || rounds.looksAgain
      if (removal.isStopped || (!mayBeMore && removal.removed.size - before === plan.chosen.length))
        return plan
      survey = await source.survey(rounds.search)
      plan = await replan(survey)
    }
    if (!mayCountRemoved(survey, removal, rounds)) return plan
    return await replan(await surveyAfterLag(source, survey, rounds.search, () => removal.isStopped))
  } catch (error) {
    return { ...plan, gaps: [...plan.gaps, errorLine(error, options)] }
  }
}

/** Gives SQS's count the time to agree with the last survey, and looks again. @throws the SDK's error */
export async function surveyAfterLag(
  source: DeadLetters,
  last: Survey,
  search?: Search,
  isStopped?: () => boolean,
): Promise<Survey> {
  const { deadLetterQueueUrl: url, isFifo } = source.consumer
  const seen = last.letters.filter(({ isQueued }) => isQueued).length
  await confirmEmpty(source.clients, { url, isFifo, seen }, { clock: source.clock, waits: true, isStopped })
  return source.survey(search)
}

/** Whether the messages that the last survey missed may be removed ones, of this run or another, which SQS still counts. */
function mayCountRemoved(last: Survey, { removed }: Removal, { survey: first, plan }: Rounds): boolean {
  const hasAllIds = plan.unseen < first.unseen
  if (hasAllIds || last.unseen === 0 || last.cutGroups.size > 0) return false
  const deleted = [...removed.values()].filter(({ isQueued }) => isQueued).length
  return last.isLagging || (deleted > 0 && last.counted > first.counted - deleted)
}

function planner(
  { clock }: DeadLetters,
  { failures, removed }: Removal,
  { survey: first, select, planOf, isNew, whyNew }: Rounds,
): (survey: Survey) => Promise<Plan> {
  const startedAt = clock.now()
  const admitted = new Set(first.letters.map(({ shown }) => shown.messageId))
  const most = admitted.size + first.unseen
  const isAdmitted = ({ shown }: Letter): boolean => admitted.has(shown.messageId)
  const wasHidden = (letter: Letter): boolean =>
    !isNew(letter) && first.cutGroups.has(letter.groupId) && Date.parse(letter.sentAt) <= startedAt
  // The count may have been too low. But the user has only agreed to more letters if the plan spoke of some.
  const mayAdmit = (letter: Letter): boolean =>
    wasHidden(letter) ? first.unseen > 0 : admitted.size < most && !isNew(letter)
  const whyLate = (letter: Letter): string =>
    wasHidden(letter) ? 'SQS had not counted it when the plan was made: run it again' : whyNew
  return async (survey) => {
    // A removed letter shows again if the keeper had hidden a copy of it.
    for (const { shown } of survey.letters) removed.delete(shown.messageId)
    const found = select(survey.letters).filter(({ shown }) => !failures.has(shown.messageId))
    for (const letter of found) if (mayAdmit(letter)) admitted.add(letter.shown.messageId)
    const plan = await planOf(survey, found.filter(isAdmitted))
    const late = found.filter((letter) => !isAdmitted(letter))
    return {
      ...plan,
      skipped: [...plan.skipped, ...late.map((letter) => ({ letter, why: whyLate(letter) }))],
    }
  }
}
