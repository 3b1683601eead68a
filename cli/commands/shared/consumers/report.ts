import { errorLine } from '../../errors.js'
import type { OperateOptions } from '../../options.js'
import { EXIT_CODE, type ExitCode, type Terminal } from '../../terminal.js'
import { jsonText, printable } from '../../text.js'
import { missingIds } from './choose-letters.js'
import { type Letter, letterId, letterLines } from './letter.js'
import type { Removal } from './remove-letters.js'

/** A letter that matches but stays dead, with the reason. */
export interface Skipped {
  readonly letter: Letter
  readonly why: string
}

export interface Plan {
  readonly chosen: readonly Letter[]
  readonly skipped: readonly Skipped[]
  /** Why there may be more dead letters. */
  readonly gaps: readonly string[]
  /** About how many messages of the queue were not seen. Later rounds add those that match. */
  readonly unseen: number
}

interface Reporting {
  readonly consumer: string
  readonly verb: 'redriven' | 'dropped'
  readonly ids: readonly string[]
  readonly options: OperateOptions & { readonly dryRun?: true }
  readonly terminal: Terminal
  /** The letters that were sent after a newer event of their FIFO group, with that event's letter. */
  readonly outOfOrder?: ReadonlyMap<Letter, Letter>
}

/** The number of letters shown before asking for confirmation. */
const SHOWN = 20

/** Shows what the user is asked to confirm. */
export function printPlan({ chosen, unseen }: Plan, terminal: Terminal, now: number): void {
  for (const line of letterLines(chosen.slice(0, SHOWN), now)) terminal.error(line)
  if (chosen.length > SHOWN) terminal.error(`and ${chosen.length - SHOWN} more`)
  if (unseen > 0) terminal.error(`About ${unseen} more cannot be listed yet. Those that match are included.`)
}

/** The end of a sentence, for the letters that later rounds will add. */
export function andUnseen({ unseen }: Pick<Plan, 'unseen'>): string {
  return unseen === 0 ? '' : `, and those that match among about ${unseen} more`
}

export function printGaps(gaps: readonly string[], terminal: Terminal): void {
  for (const gap of gaps) terminal.error(printable(`There may be more dead letters: ${gap}.`))
}

/** Prints what happened to each letter. Without a `removal`, nothing was tried. */
export function report(reporting: Reporting, plan: Plan, now: number, removal?: Removal): ExitCode {
  const { consumer, verb, ids, options, terminal, outOfOrder } = reporting
  const isDryRun = options.dryRun === true
  const done = isDryRun ? plan.chosen : [...(removal?.removed.values() ?? [])]
  const failed = [...(removal?.failures.values() ?? [])].map(({ letter, error, isHalfDone }) => ({
    letter,
    why: `${isHalfDone ? `it was ${verb === 'dropped' ? 'recorded' : 'sent'}, but not deleted: ` : ''}${errorLine(error, options)}`,
  }))
  const tried = new Set([...done, ...failed.map(({ letter }) => letter)].map(({ shown }) => shown.messageId))
  const left = plan.chosen.filter(({ shown }) => !tried.has(shown.messageId))
  const stayed = plan.skipped.filter(({ letter }) => !tried.has(letter.shown.messageId))
  // A letter that dies again has a new message ID, but it is the same event.
  const sent = new Set(verb === 'redriven' && !isDryRun ? done.map(({ bodyHash }) => bodyHash) : [])
  const again = stayed.filter(({ letter }) => sent.has(letter.bodyHash))
  const skipped = stayed.filter(({ letter }) => !sent.has(letter.bodyHash))
  const whyLate = (letter: Letter): string | null => {
    const newer = outOfOrder?.get(letter)
    return newer === undefined
      ? null
      : `out of order: it was sent after the newer event ${letterId(newer.shown)}`
  }
  const events = [
    ...done.map((letter) => ({ ...letter.shown, outcome: isDryRun ? 'chosen' : verb, why: whyLate(letter) })),
    ...again.map(({ letter, why }) => ({ ...letter.shown, outcome: 'dead', why })),
    ...skipped.map(({ letter, why }) => ({ ...letter.shown, outcome: 'skipped', why })),
    ...failed.map(({ letter, why }) => ({ ...letter.shown, outcome: 'failed', why })),
    ...left.map(({ shown }) => ({ ...shown, outcome: 'left', why: null })),
  ]
  const missing = missingIds([...done, ...left, ...[...skipped, ...failed].map(({ letter }) => letter)], ids)
  // If every ID was found, other dead letters don't matter.
  const { gaps, unseen } = ids.length > 0 && missing.length === 0 ? { gaps: [], unseen: 0 } : plan
  const counts = { [verb]: done.length, skipped: skipped.length, failed: failed.length, left: left.length }
  if (options.json === true)
    terminal.out(
      jsonText({
        consumer,
        dryRun: isDryRun,
        ...counts,
        deadAgain: again.length,
        unseen,
        missing,
        gaps,
        events,
      }),
    )
  else {
    // A drop cannot be undone, and may have gone beyond the letters that its plan showed.
    if (verb === 'dropped' && !isDryRun && done.length > 0) terminal.out('Dropped:')
    if ((isDryRun || verb === 'dropped') && done.length > 0)
      for (const line of letterLines(done, now)) terminal.out(line)
    for (const event of events)
      if (event.why !== null) terminal.out(printable(`${event.outcome}  ${letterId(event)}  ${event.why}`))
    for (const id of missing) terminal.out(printable(`missing  ${id}  was not found among the dead letters`))
    const more = andUnseen({ unseen })
    const first = isDryRun
      ? `Dry run: ${done.length} would be ${verb}${done.length > 0 ? more : ''}`
      : `${done.length} ${verb}${again.length > 0 ? ` (${again.length} dead again)` : ''}`
    const last = left.length > 0 ? `, ${left.length} left${more}: run it again` : ''
    terminal.out(
      `${first}, ${skipped.length} skipped, ${failed.length} failed, ${missing.length} missing${last}`,
    )
    printGaps(gaps, terminal)
  }
  return events.length === done.length && missing.length + gaps.length + (outOfOrder?.size ?? 0) === 0
    ? EXIT_CODE.done
    : EXIT_CODE.failed
}
