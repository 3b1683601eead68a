import type { EventFilters } from '../filter-options.js'
import type { Query } from '../operation.js'
import { matching } from '../shared/consumers/choose-letters.js'
import type { DeadLetters, Survey } from '../shared/consumers/dead-letters.js'
import type { Letter } from '../shared/consumers/letter.js'
import type { Consumer } from '../shared/deployment/consumer.js'
import { explainLetters } from '../shared/selection/explain-letters.js'
import type { ListOptions } from './options.js'

export interface LetterListing {
  readonly consumer: Consumer
  readonly survey: Survey
  /** The letters that match, up to the limit. */
  readonly listed: readonly Letter[]
  /** How many of the letters that were read match. */
  readonly matches: number
  readonly filters: EventFilters
}

/** Lists a consumer's dead letters. */
export function listLetters(source: DeadLetters, options: ListOptions): Query<LetterListing> {
  const { consumer } = source
  return {
    select: async () => {
      // One more than the limit shows whether there are more.
      const survey = await source.survey({ filters: options, enough: options.limit + 1 })
      const found = matching(survey.letters, [], options)
      return {
        consumer,
        survey,
        listed: found.slice(0, options.limit),
        matches: found.length,
        filters: options,
      }
    },
    explain: ({ survey }) => explainLetters(consumer.name, survey, [], options),
  }
}
