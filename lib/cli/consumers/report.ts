import { errorLine } from '../errors.js'
import type { OperateOptions } from '../options.js'
import { EXIT_CODE, type ExitCode, type Terminal } from '../terminal.js'
import { jsonText, printable } from '../text.js'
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
}

interface Reporting {
  readonly consumer: string
  readonly verb: 'redriven' | 'dropped'
  readonly ids: readonly string[]
  readonly options: OperateOptions & { readonly dryRun?: true }
  readonly terminal: Terminal
}

/** The number of letters shown before asking for confirmation. */
const SHOWN = 20

/** Shows what the user is asked to confirm. */
export function printPlan({ chosen }: Plan, terminal: Terminal, now: number): void {
  for (const line of letterLines(chosen.slice(0, SHOWN), now)) terminal.error(line)
  if (chosen.length > SHOWN) terminal.error(`and ${chosen.length - SHOWN} more`)
}

export function printGaps(gaps: readonly string[], terminal: Terminal): void {
  for (const gap of gaps) terminal.error(printable(`There may be more dead letters: ${gap}.`))
}

/** Prints what happened to each letter. Without a `removal`, nothing was tried. */
export function report(reporting: Reporting, plan: Plan, now: number, removal?: Removal): ExitCode {
  const { consumer, verb, ids, options, terminal } = reporting
  const isDryRun = options.dryRun === true
  const done = isDryRun ? plan.chosen : [...(removal?.removed.values() ?? [])]
  const failed = [...(removal?.failures.values() ?? [])].map(({ letter, error, isHalfDone }) => ({
    letter,
    why: `${isHalfDone ? `it was ${verb === 'dropped' ? 'recorded' : 'sent'}, but not deleted: ` : ''}${errorLine(error, options)}`,
  }))
  const tried = new Set([...done, ...failed.map(({ letter }) => letter)].map(({ shown }) => shown.messageId))
  const left = plan.chosen.filter(({ shown }) => !tried.has(shown.messageId))
  const skipped = plan.skipped.filter(({ letter }) => !tried.has(letter.shown.messageId))
  const events = [
    ...done.map(({ shown }) => ({ ...shown, outcome: isDryRun ? 'chosen' : verb, why: null })),
    ...skipped.map(({ letter, why }) => ({ ...letter.shown, outcome: 'skipped', why })),
    ...failed.map(({ letter, why }) => ({ ...letter.shown, outcome: 'failed', why })),
    ...left.map(({ shown }) => ({ ...shown, outcome: 'left', why: null })),
  ]
  const missing = missingIds([...done, ...left, ...[...skipped, ...failed].map(({ letter }) => letter)], ids)
  // If every ID was found, other dead letters don't matter.
  const gaps = ids.length > 0 && missing.length === 0 ? [] : plan.gaps
  const counts = { [verb]: done.length, skipped: skipped.length, failed: failed.length, left: left.length }
  if (options.json === true)
    terminal.out(jsonText({ consumer, dryRun: isDryRun, ...counts, missing, gaps, events }))
  else {
    if (isDryRun && done.length > 0) for (const line of letterLines(done, now)) terminal.out(line)
    for (const event of events)
      if (event.why !== null) terminal.out(printable(`${event.outcome}  ${letterId(event)}  ${event.why}`))
    for (const id of missing) terminal.out(printable(`missing  ${id}  was not found among the dead letters`))
    terminal.out(
      `${isDryRun ? `Dry run: ${done.length} would be` : done.length} ${verb}, ${skipped.length} skipped, ` +
        `${failed.length} failed, ${missing.length} missing${left.length > 0 ? `, ${left.length} left: run it again` : ''}`,
    )
    printGaps(gaps, terminal)
  }
  return events.length === done.length && missing.length + gaps.length === 0
    ? EXIT_CODE.done
    : EXIT_CODE.failed
}
