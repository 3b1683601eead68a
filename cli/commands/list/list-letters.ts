import type { Query } from '../operation.js'
import { matching } from '../shared/consumers/choose-letters.js'
import type { Consumer } from '../shared/consumers/consumer.js'
import type { DeadLetters, Survey } from '../shared/consumers/dead-letters.js'
import type { Letter } from '../shared/consumers/letter.js'
import { plural } from '../text.js'
import type { ListOptions } from './command.js'

export interface LetterListing {
  readonly consumer: Consumer
  readonly survey: Survey
  /** The letters that match, up to the limit. */
  readonly listed: readonly Letter[]
  readonly matches: number
}

/** Lists a consumer's dead letters. */
export function listLetters(source: DeadLetters, options: ListOptions): Query<LetterListing> {
  const { consumer } = source
  return {
    select: async () => {
      const survey = await source.survey()
      const found = matching(survey.letters, [], options)
      return { consumer, survey, listed: found.slice(0, options.limit), matches: found.length }
    },
    explain: ({ survey: { letters }, matches }) => {
      if (matches > 0) return { hints: [] }
      const nothing =
        letters.length > 0
          ? `The filters match none of ${plural(letters.length, 'dead letter')} of ${consumer.name}`
          : `Found no dead letters of ${consumer.name}`
      return { nothing, hints: [] }
    },
  }
}
