import { CliError } from '../errors.js'
import { matching } from '../shared/consumers/choose-letters.js'
import type { DeadLetters } from '../shared/consumers/dead-letters.js'
import type { Letter } from '../shared/consumers/letter.js'
import { explainLetters } from '../shared/selection/explain-letters.js'
import type { ShowOptions } from './options.js'

export interface LetterWithBody {
  readonly consumer: string
  readonly letter: Letter
  readonly body: string
  /** Further letters with the same event ID. */
  readonly others: readonly Letter[]
  /** Whether the unread rest of the queue could have further ones. */
  readonly mayHaveOthers: boolean
}

/** Reads one of a consumer's dead letters, and leaves it where it is. @throws CliError, the SDK's error */
export async function readLetter(
  source: DeadLetters,
  id: string,
  options: Pick<ShowOptions, 'aggregate'>,
): Promise<LetterWithBody> {
  const { name } = source.consumer
  const survey = await source.survey({ ids: [id], filters: options, enough: 1 })
  const { letters, gaps } = survey
  const [letter, ...others] = matching(letters, [id], options)
  if (letter === undefined) {
    const doubts = gaps.map((gap) => `. There may be more: ${gap}`).join('')
    const { hints } = explainLetters(name, survey, [id], options)
    throw new CliError(
      [`${id} was not found among the dead letters of ${name}${doubts}`, ...hints].join('. '),
    )
  }
  const body = await source.body(letter)
  if (body === undefined) throw new CliError(`${id} has just moved, or someone else is reading it. Try again`)
  const mayHaveOthers = survey.unread.inQueue > 0 && id !== letter.shown.messageId
  return { consumer: name, letter, body, others, mayHaveOthers }
}
