// The keeper copies a letter to the bucket before it deletes it from the queue. In between, and for minutes if it is
// killed there, the queue has a hidden copy. A run without IDs fails for any unseen message. A run with IDs ignores
// those, so it leaves a letter that may have such a copy. The object stays too, so that the next run finds the ID.

import { matching } from './choose-letters.js'
import type { DeadLetters, Survey } from './dead-letters.js'
import type { Search } from './kept-search.js'
import type { Letter } from './letter.js'
import type { Skipped } from './report.js'
import { surveyAfterLag } from './rounds.js'

const WHY = 'the queue may have a hidden copy of it: run it again in a few minutes'

/** Splits the letters that match into those that a run may remove, and those that it must leave for now. */
export function splitByCopies(
  found: readonly Letter[],
  ids: readonly string[],
): { readonly chosen: Letter[]; readonly skipped: Skipped[] } {
  const stays = ({ mayBeQueued = false }: Letter): boolean => mayBeQueued && ids.length > 0
  return {
    chosen: found.filter((letter) => !stays(letter)),
    skipped: found.filter(stays).map((letter) => ({ letter, why: WHY })),
  }
}

/** If a letter would stay, it waits and looks again, because SQS's count can still show an earlier look. @throws the SDK's error */
export async function surveyToRemove(source: DeadLetters, search: Search): Promise<Survey> {
  const { ids = [], filters = {} } = search
  const survey = await source.survey(search)
  const { skipped } = splitByCopies(matching(survey.letters, ids, filters), ids)
  return survey.unseen > 0 && skipped.length > 0 ? surveyAfterLag(source, survey, search) : survey
}
