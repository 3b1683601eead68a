import { CliError } from '../errors.js'
import { matching } from '../shared/consumers/choose-letters.js'
import type { DeadLetters } from '../shared/consumers/dead-letters.js'
import { letterLines } from '../shared/consumers/letter.js'
import { EXIT_CODE, type ExitCode, type Terminal } from '../terminal.js'
import { jsonText, printable } from '../text.js'
import type { ShowOptions } from './command.js'

/** Prints one of a consumer's dead letters with its body, and leaves it where it is. @throws CliError, the SDK's error */
export async function showLetter(
  source: DeadLetters,
  id: string,
  options: Pick<ShowOptions, 'aggregate' | 'json'>,
  terminal: Terminal,
): Promise<ExitCode> {
  const { name } = source.consumer
  const { letters, gaps } = await source.survey()
  const [letter, ...others] = matching(letters, [id], options)
  if (letter === undefined) {
    const doubts = gaps.map((gap) => `. There may be more: ${gap}`).join('')
    throw new CliError(`${id} was not found among the dead letters of ${name}${doubts}`)
  }
  const body = await source.body(letter)
  if (body === undefined) throw new CliError(`${id} has just moved, or someone else is reading it. Try again`)
  if (options.json === true) terminal.out(jsonText({ consumer: name, ...letter.shown, body }))
  else
    for (const line of [...letterLines([letter], source.clock.now()), '', printable(body)]) terminal.out(line)
  for (const { shown } of others)
    terminal.error(
      printable(`Another dead letter matches too. To see it, pass its message ID: ${shown.messageId}`),
    )
  return EXIT_CODE.done
}
