import { type BacklogCounts, backlogCounts } from '../../../lib/store/backlog.js'
import type { Printer } from '../operation.js'
import { plural, printable } from '../text.js'
import type { TakenRows } from './take-over-rows.js'
import type { TakeoverPlan } from './takeover.js'

/** Finding no rows counts as a failure. */
export const TAKEOVER_PRINTER: Printer<TakeoverPlan, TakenRows> = {
  dryRun: (plan) => {
    const { place, rows, isWhole, isEmpty } = plan
    return {
      json: { ...place, dryRun: true, rows, isWhole, atMostTwice: mayComeTwice(rows) },
      lines: [...planLines(plan), 'Dry run: nothing was changed'],
      warnings: isEmpty ? [noRowsLine(place.from)] : [],
      isFailed: isEmpty,
    }
  },
  preview: (plan) =>
    plan.isEmpty
      ? undefined
      : {
          lines: planLines(plan),
          question: `Deliver these events of ${plan.place.outbox} from ${plan.place.to}`,
        },
  result: (taken, { place, isEmpty }) => {
    const report = takeoverReport(place, taken)
    return {
      json: report,
      lines: takeoverLines(report),
      warnings: isEmpty ? [noRowsLine(place.from)] : [],
      isFailed: report.failed > 0 || !report.isWhole || isEmpty,
    }
  },
}

function planLines({ place: { from }, rows, isWhole }: TakeoverPlan): string[] {
  return [
    `Rows owned by ${from}: ${countsText(rows)}${isWhole ? '' : ', or more'}`,
    `At most ${plural(mayComeTwice(rows), 'event')}${isWhole ? '' : ', or more,'} may arrive twice. ` +
      `${from} may have delivered them without the update replicating, or may deliver them when it is back.`,
  ]
}

/** The `--json` output. */
interface TakeoverReport {
  readonly outbox: string
  readonly from: string
  readonly to: string
  readonly taken: BacklogCounts
  /**
   * Rows that had already left that Region or been deleted. The text output says "skipped". The name `lost` stays
   * because it appears in the `--json` output.
   */
  readonly lost: number
  readonly failed: number
  /**
   * False if rows are left, so the command must be run again. The name `isWhole` stays because it appears in the
   * `--json` output.
   */
  readonly isWhole: boolean
  /** Events that the lost Region may have delivered without the update replicating, or may deliver when it is back. */
  readonly atMostTwice: number
  readonly failures: readonly { readonly errorCode: string; readonly eventId?: string }[]
}

/** The number of failures that are listed individually. */
const SHOWN_FAILURES = 20

function takeoverReport(
  place: Pick<TakeoverReport, 'outbox' | 'from' | 'to'>,
  { taken, lost, failures, isWhole }: TakenRows,
): TakeoverReport {
  const counts = backlogCounts((owner) => taken.get(owner) ?? 0)
  return {
    ...place,
    taken: counts,
    lost,
    failed: failures.length,
    isWhole,
    atMostTwice: mayComeTwice(counts),
    failures: failures.map(({ errorCode, identity }) => ({ errorCode, ...identity })),
  }
}

/** These events may be delivered one extra time, because we cannot ask the other Region what it sent. */
function mayComeTwice({ pending, scheduled }: Pick<BacklogCounts, 'pending' | 'scheduled'>): number {
  return pending + scheduled
}

function countsText({
  pending,
  retrying,
  scheduled,
  dead,
  noticesWaiting,
  waitingForArchive,
}: BacklogCounts): string {
  return [
    `${pending} pending (${retrying} retrying)`,
    `${scheduled} scheduled`,
    `${dead} dead (${plural(noticesWaiting, 'notice')} unsent)`,
    `${waitingForArchive} waiting for archive`,
  ].join(', ')
}

/** The text output. */
function takeoverLines(report: TakeoverReport): string[] {
  const { from, taken, lost, failed, isWhole, atMostTwice, failures } = report
  return [
    ...failures
      .slice(0, SHOWN_FAILURES)
      .map(({ errorCode, eventId = 'no row' }) => printable(`failed  ${eventId}  ${errorCode}`)),
    `Taken over from ${from}: ${countsText(taken)}`,
    `${lost} skipped, ${failed} failed${isWhole ? '' : ', some left: run it again'}`,
    `At most ${plural(atMostTwice, 'event')} may arrive twice`,
  ]
}

/** The message for a takeover that found nothing. Rows do not record which Region they were taken from. */
function noRowsLine(from: string): string {
  return (
    `Nothing was found: no waiting row belongs to ${from}. Check the Region's name. If it is right, ` +
    'all its rows were already taken over or delivered'
  )
}
