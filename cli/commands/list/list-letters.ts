import { matching } from '../shared/consumers/choose-letters.js'
import { gapAdvice } from '../shared/consumers/consumer-hint.js'
import type { DeadLetters } from '../shared/consumers/dead-letters.js'
import { letterLines } from '../shared/consumers/letter.js'
import { printGaps } from '../shared/consumers/report.js'
import { EXIT_CODE, type ExitCode, type Terminal } from '../terminal.js'
import { jsonText, plural, printable } from '../text.js'
import type { ListOptions } from './command.js'

/** Prints a consumer's dead letters. It fails if it saw none and could not see everything. */
export async function listLetters(
  source: DeadLetters,
  options: ListOptions,
  terminal: Terminal,
): Promise<ExitCode> {
  const { name, bucket } = source.consumer
  const { letters, gaps } = await source.survey()
  const found = matching(letters, [], options)
  const listed = found.slice(0, options.limit)
  const more = found.length > listed.length
  const code = letters.length === 0 && gaps.length > 0 ? EXIT_CODE.failed : EXIT_CODE.done
  if (options.json === true) {
    const events = listed.map(({ shown }) => shown)
    const complete = !more && gaps.length === 0
    terminal.out(jsonText({ consumer: name, status: 'dead', events, more, complete, gaps }))
    return code
  }
  if (listed.length > 0) for (const line of letterLines(listed, source.clock.now())) terminal.out(line)
  else if (letters.length > 0)
    terminal.out(`The filters match none of ${plural(letters.length, 'dead letter')} of ${name}`)
  else terminal.out(`Found no dead letters of ${name}`)
  if (more)
    terminal.error(
      `There are ${found.length}: raise --limit, or filter with --type, --error and --aggregate.`,
    )
  if (listed.some(({ shown }) => shown.reason === null))
    terminal.error(
      bucket === undefined
        ? "Without `retry`, most dead letters have no reason. Search the handler's log for the event's ID."
        : "A dead letter has no reason if SQS moved it, as after a crash or a timeout. See the handler's log.",
    )
  if (listed.some(({ shown }) => shown.reason === 'GapNotFilled')) terminal.error(printable(gapAdvice(name)))
  printGaps(gaps, terminal)
  return code
}
