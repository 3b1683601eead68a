import type { FailureNote } from '../../../lib/consumer/notes/note.js'
import type { Preview, Printer, Report } from '../operation.js'
import { inlineCommand } from '../printed-command.js'
import { noteLines, shownNote } from '../shared/consumers/shown-note.js'
import { failingGaps } from '../shared/selection/explain-failing.js'
import { plural, printable, shellWord } from '../text.js'
import type { Release, ReleasePlan, Releases } from './release-failing.js'

export const RELEASE_PRINTER: Printer<ReleasePlan, Releases> = {
  dryRun: (plan) => report(plan),
  preview,
  result: (releases, plan) => report(plan, releases),
}

/** The number of events shown before asking for confirmation. */
const SHOWN = 20

function preview({ consumer, chosen, now }: ReleasePlan): Preview | undefined {
  if (chosen.length === 0) return undefined
  const lines = noteLines(chosen.slice(0, SHOWN), now)
  if (chosen.length > SHOWN) lines.push(`and ${chosen.length - SHOWN} more`)
  return { lines, question: `Release ${plural(chosen.length, 'failing event')} of ${consumer.name}` }
}

type Outcome = Release['outcome'] | 'chosen' | 'left'

/** @param releases undefined for a dry run */
function report(plan: ReleasePlan, releases?: Releases): Report {
  const { consumer, notes, chosen, missing, unaccounted = null, inboxError, now } = plan
  const dryRun = releases === undefined
  const isChosen = new Set(chosen)
  const outcomeOf = (note: FailureNote): Outcome => {
    if (!isChosen.has(note)) return 'due'
    return dryRun ? 'chosen' : (releases.get(note)?.outcome ?? 'left')
  }
  const whyFailed = (note: FailureNote): string | null => releases?.get(note)?.why ?? null
  const events = notes.map((note) => ({ ...shownNote(note), outcome: outcomeOf(note), why: whyFailed(note) }))
  const byOutcome = Map.groupBy(events, ({ outcome }) => outcome)
  const count = (outcome: Outcome): number => byOutcome.get(outcome)?.length ?? 0
  const released = count(dryRun ? 'chosen' : 'released')
  const counts = { released, due: count('due'), failed: count('failed'), left: count('left') }
  const { due, failed, left } = counts
  const gaps = failingGaps(plan)

  const lines = dryRun && released > 0 ? noteLines(chosen, now) : []
  for (const { eventId, messageId, why } of byOutcome.get('failed') ?? [])
    lines.push(printable(`failed  ${eventId ?? messageId}  ${why}`))
  for (const id of missing) lines.push(printable(`missing  ${id}  was not found among the failing events`))
  const first = dryRun ? `Dry run: ${released} would be released` : `${released} released`
  const last = left > 0 ? `, ${left} left: run it again` : ''
  lines.push(`${first}, ${due} already due, ${failed} failed, ${missing.length} missing${last}`)

  const dueHints =
    due > 0 ? ['An event whose try is due is left alone, because its handler may be running.'] : []
  const couldDoNothing = released === 0 && due + gaps.length + plan.others.length > 0
  return {
    json: {
      consumer: consumer.name,
      status: 'retrying',
      dryRun,
      ...counts,
      missing,
      unaccounted,
      gaps,
      events,
    },
    lines,
    hints: [...dueHints, ...gaps],
    warnings: pauseWarnings(plan),
    isFailed: failed + left + missing.length > 0 || inboxError !== undefined || couldDoNothing,
  }
}

function pauseWarnings({ consumer: { name, mappingState } }: ReleasePlan): string[] {
  if (mappingState !== 'Disabled') return []
  return [
    `${name} is paused, so no event is tried until you run ${inlineCommand(`resume --consumer ${shellWord(name)}`)}.`,
  ]
}
