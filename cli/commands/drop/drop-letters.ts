import { PutCommand } from '@aws-sdk/lib-dynamodb'
import { parseSources } from '../../../lib/environment.js'
import { CliError } from '../errors.js'
import type { Operation, Preview, Printer, Report } from '../operation.js'
import { inlineCommand } from '../printed-command.js'
import { matching, missingIds, unseenMatches } from '../shared/consumers/choose-letters.js'
import type { DeadLetters, Survey } from '../shared/consumers/dead-letters.js'
import { splitByCopies, surveyToRemove } from '../shared/consumers/hidden-copies.js'
import type { Letter, ListedEvent } from '../shared/consumers/letter.js'
import { Removal } from '../shared/consumers/remove-letters.js'
import {
  type ChosenLetters,
  lettersPrinter,
  type Plan,
  type RemovedLetters,
} from '../shared/consumers/report.js'
import { removeInRounds } from '../shared/consumers/rounds.js'
import type { Scope } from '../shared/deployment/deployment.js'
import { putDropRecord } from '../shared/events/drop-records.js'
import { explainLetters } from '../shared/selection/explain-letters.js'
import { printable, shellWord } from '../text.js'
import { dropTimers, findFormerTypes } from './dropped-timers.js'
import { LostEvents, type LostSelection } from './lost-events.js'
import { type NeededSkip, neededSkips, skipLines } from './needed-skips.js'
import type { DropOptions } from './options.js'

interface Refusals {
  /** Why the IDs without a dead letter cannot be dropped as lost events. */
  readonly refusals: readonly string[]
}

interface ChosenDrops extends ChosenLetters, Refusals {
  readonly isForeign: boolean
  readonly isRecorded: boolean
  /** The types that the consumer no longer takes, and whose timers are given up. */
  readonly timerTypes: readonly string[]
  /** The outbox's sources. Empty if they are not known. */
  readonly sources: readonly string[]
}

interface DroppedLetters extends RemovedLetters, Refusals {
  readonly skips?: readonly NeededSkip[]
}

/** Another service's events have no rows here, so only their dead letters can be dropped. */
const WITHOUT_ROWS: Pick<LostEvents, 'find'> = {
  find: async (): Promise<LostSelection> => ({ lost: [], failed: [], refusals: [] }),
}

/**
 * Discards a consumer's dead letters, each after its record is written. It leaves those that its plan did not have.
 * With `--aggregate`, an ID can also name a lost event. `--type` can also give up a former type's timers.
 * A stack without an outbox has no table for the records.
 */
export function dropLetters(
  source: DeadLetters,
  scope: Scope,
  ids: readonly string[],
  options: DropOptions,
): Operation<ChosenDrops, DroppedLetters> {
  const { clients, consumer, clock } = source
  const { outbox } = scope
  const isForeign = consumer.foreignStack !== undefined
  const publisher = outbox === undefined || isForeign ? undefined : scope
  const lostEvents = publisher === undefined ? WITHOUT_ROWS : new LostEvents(source, publisher, options)
  const search = { ids, filters: options, withNeighbours: consumer.hasHold }
  const select = (letters: readonly Letter[]): Letter[] => matching(letters, ids, options)
  const planOf = (seen: Survey, found: readonly Letter[]): Plan => ({
    ...splitByCopies(found, ids),
    gaps: seen.gaps,
    unseen: unseenMatches(seen, ids),
  })
  const record = async ({ shown }: ListedEvent, droppedBy: string): Promise<void> => {
    if (outbox === undefined) return
    const { messageId, eventId, type: eventType, aggregateType, aggregateId, reason } = shown
    const event = { messageId, eventId, eventType, aggregateType, aggregateId, reason }
    const droppedAt = new Date(clock.now()).toISOString()
    await clients.documents.send(
      new PutCommand(putDropRecord(outbox, { droppedAt, droppedBy, consumer: consumer.name, ...event })),
    )
  }
  return {
    select: async () => {
      const lookedAt = clock.now()
      const survey = await surveyToRemove(source, search)
      const plan = planOf(survey, select(survey.letters))
      // The record would go to the wrong outbox, and the sender's `verify --resend` would bring the event back.
      if (isForeign && outbox !== undefined && plan.chosen.some(({ writtenFor }) => writtenFor))
        throw new CliError(
          `Another outbox sent these events to ${consumer.name}, so drop them with that outbox's stack. To record the drop in this one anyway, add --consumer-stack ${consumer.foreignStack}`,
        )
      // An ID may belong to a letter that is out of sight, which a record alone would not remove.
      const hasSeenAll = plan.gaps.length + plan.unseen === 0
      const { lost, refusals } = await lostEvents.find(hasSeenAll ? missingIds(survey.letters, ids) : [])
      return {
        consumer: consumer.name,
        ids,
        survey,
        plan: { ...plan, lost },
        lookedAt,
        refusals,
        isForeign,
        isRecorded: outbox !== undefined,
        timerTypes: publisher === undefined ? [] : await findFormerTypes(source, publisher, options),
        sources: parseSources(outbox?.environment ?? {}),
      }
    },
    explain: ({ survey, plan, timerTypes }) =>
      plan.lost?.length || timerTypes.length > 0
        ? { hints: [] }
        : explainLetters(consumer.name, survey, ids, options),
    apply: async ({ survey, plan, lookedAt, refusals, timerTypes }, { isInterrupted, progress }) => {
      const lostIds = (plan.lost ?? []).map(({ shown }) => shown.eventId)
      if (plan.chosen.length + lostIds.length + timerTypes.length === 0) return { plan, refusals }
      const droppedBy = await clients.caller()
      if (publisher !== undefined) await dropTimers(source, publisher, timerTypes, droppedBy)
      // The consumer may have handled one of them while the user was asked.
      const recorded = await lostEvents.find(lostIds, (event) => record(event, droppedBy))
      const removal = new Removal(source, {
        first: (letter) => record(letter, droppedBy),
        keepsOrder: false,
        isInterrupted,
        onRemoved: (count) => progress(() => `${count} dropped`),
      })
      const isNew = ({ sentAt }: Letter): boolean => Date.parse(sentAt) > lookedAt
      const rounds = {
        survey,
        plan,
        search,
        select,
        planOf: (seen: Survey, found: readonly Letter[]) => keepToConfirmed(planOf(seen, found), plan),
        isNew,
        whyNew: 'it died during this run',
      }
      const last = plan.chosen.length === 0 ? plan : await removeInRounds(source, removal, rounds, options)
      const stillDead = [...survey.letters, ...last.skipped.map(({ letter }) => letter)].filter(
        ({ shown }) => !removal.removed.has(shown.messageId),
      )
      return {
        plan: { ...last, lost: recorded.lost },
        refusals: [...refusals, ...recorded.refusals],
        removal,
        failedDrops: recorded.failed,
        skips: await neededSkips(source, [...recorded.lost, ...removal.removed.values()], stillDead),
      }
    },
  }
}

/** A drop cannot be undone. So a later round only reports what it uncovers, such as the rest of a long FIFO group. */
function keepToConfirmed(round: Plan, confirmed: Plan): Plan {
  const ids = new Set(confirmed.chosen.map(({ shown }) => shown.messageId))
  const isConfirmed = ({ shown }: Letter): boolean => ids.has(shown.messageId)
  const uncovered = round.chosen
    .filter((letter) => !isConfirmed(letter))
    .map((letter) => ({ letter, why: 'it was hidden when the plan was made: run it again' }))
  return { ...round, chosen: round.chosen.filter(isConfirmed), skipped: [...round.skipped, ...uncovered] }
}

export function droppedPrinter(options: DropOptions): Printer<ChosenDrops, DroppedLetters> {
  const printer = lettersPrinter('dropped', options)
  return {
    ...printer,
    intro: (chosen) => [...introLines(chosen), ...sourceWarnings(chosen)],
    dryRun: (chosen) => addTimers(addRefusals(printer.dryRun(chosen), chosen), chosen, 'would be dropped'),
    preview: (chosen) => askAboutTimers(printer.preview(chosen), chosen),
    result: ({ skips = [], ...removed }, chosen) => {
      const report = addTimers(addRefusals(printer.result(removed, chosen), removed), chosen, 'are dropped')
      const { json, hints = [] } = report
      return {
        ...report,
        json: { ...json, skips },
        hints: [...hints, ...skipLines(skips, chosen.isForeign)],
      }
    },
  }
}

function introLines({ plan, isForeign, isRecorded }: ChosenDrops): string[] {
  if (plan.lost?.length) return ['Dropping a missing event only writes a record.']
  if (!isForeign || plan.chosen.length === 0) return []
  return [
    ...(isRecorded ? [] : ["Warning: this drop leaves no record, because that needs an outbox's table."]),
    "If another outbox sent these events, its `verify` will call them missing. To avoid that, drop them with that outbox's stack.",
  ]
}

/** The record of a drop counts only in the sender's table. This does not refuse, because the source may be a former one. */
function sourceWarnings({ plan, sources, consumer }: ChosenDrops): string[] {
  if (sources.length === 0) return []
  const unlisted = plan.chosen.flatMap(({ writtenFor, source }) =>
    writtenFor && source && !sources.includes(source) ? source : [],
  )
  const repair = `drop <eventId> --aggregate <Type/id> --consumer ${shellWord(consumer)} --stack <stack>`
  return [...new Set(unlisted)].map(
    (source) =>
      `Warning: this outbox does not list the source ${source}. If another outbox sent those events, drop them with ` +
      "that outbox's stack, or its `verify --resend` brings them back. For each one that you have already dropped here, " +
      `run ${inlineCommand(repair, {})}, with that outbox's stack, profile and Region.`,
  )
}

function describeTimers({ consumer, timerTypes }: ChosenDrops): string {
  return printable(`timers of ${timerTypes.join(' and ')} that were written for ${consumer}`)
}

function askAboutTimers(letters: Preview | undefined, chosen: ChosenDrops): Preview | undefined {
  if (chosen.timerTypes.length === 0 || (letters && 'refusal' in letters)) return letters
  const timers = `all ${describeTimers(chosen)}`
  return {
    lines: [
      ...(letters?.lines ?? []),
      'Dropping timers only writes a record, so that `verify` neither reports nor resends them. That includes those that are still scheduled.',
    ],
    question: letters === undefined ? `Drop ${timers} for good` : `${letters.question}, and ${timers}`,
  }
}

function addTimers(report: Report, chosen: ChosenDrops, outcome: string): Report {
  const { timerTypes } = chosen
  if (timerTypes.length === 0) return report
  return {
    ...report,
    json: { ...report.json, timerTypes },
    lines: [...report.lines, `All ${describeTimers(chosen)} ${outcome}.`],
  }
}

function addRefusals(report: Report, { refusals }: Refusals): Report {
  return { ...report, warnings: [...refusals, ...(report.warnings ?? [])] }
}
