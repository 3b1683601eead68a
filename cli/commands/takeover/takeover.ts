import { type BacklogCounts, backlogCounts, countBacklog } from '../../../lib/store/backlog.js'
import { OwnerIndex } from '../../../lib/store/owner-index.js'
import { systemClock } from '../../../lib/util/clock.js'
import { CliError } from '../errors.js'
import { interruptible } from '../interrupt.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { confirmed, EXIT_CODE, type ExitCode, progress, type Terminal } from '../terminal.js'
import { jsonText, plural, printable } from '../text.js'
import type { TakeoverOptions } from './command.js'
import { type TakenRows, takeOverRows } from './take-over-rows.js'

const NOTHING: TakenRows = {
  taken: new Map(),
  lost: 0,
  failures: [],
  isWhole: true,
}

/** Shows the plan, asks, takes over and reports. Finding no rows counts as a failure. @throws CliError, the SDK's error */
export async function runTakeover(
  clients: AwsClients,
  outbox: OutboxResources,
  options: TakeoverOptions,
  terminal: Terminal,
): Promise<ExitCode> {
  const { from } = options
  const to = await clients.region()
  if (from === to)
    throw new CliError(
      `Expected \`--from\` to be another Region, got ${from}, where this command runs. ` +
        'Set --from to the lost Region and --region to a working one',
    )
  const index = new OwnerIndex(clients.documents, outbox)
  const { lowerBounds, oldestPending: _oldest, empty: _empty, ...plan } = await countBacklog(index, from)
  const isWhole = lowerBounds.every((figure) => figure === 'oldestPendingAge')
  const isEmpty = Object.values(plan).every((count) => count === 0)
  const place = { outbox: outbox.name, from, to }
  const twice = mayComeTwice(plan)
  const lines = [
    `Rows owned by ${from}: ${countsText(plan)}${isWhole ? '' : ', or more'}`,
    `At most ${plural(twice, 'event')}${isWhole ? '' : ', or more,'} may arrive twice. ` +
      `${from} may have delivered them without the update replicating, or may deliver them when it is back.`,
  ]
  if (options.dryRun === true) {
    if (options.json === true)
      terminal.out(jsonText({ ...place, dryRun: true, rows: plan, isWhole, atMostTwice: twice }))
    else for (const line of [...lines, 'Dry run: nothing was changed']) terminal.out(line)
    if (isEmpty) terminal.error(noRowsLine(from))
    return isEmpty ? EXIT_CODE.failed : EXIT_CODE.done
  }
  if (!isEmpty) {
    for (const line of lines) terminal.error(line)
    if (!(await confirmed(terminal, `Deliver these events of ${outbox.name} from ${to}`, options))) {
      terminal.error('Nothing was done.')
      return EXIT_CODE.failed
    }
  }
  const clock = systemClock
  const showProgress = progress(terminal, clock)
  const taken = isEmpty
    ? NOTHING
    : await interruptible((isInterrupted) =>
        takeOverRows(clients, outbox, {
          from,
          to,
          clock,
          isInterrupted,
          onPage: (rows) => showProgress(() => plural(rows, 'row')),
        }),
      )
  const report = takeoverReport(place, taken)
  if (options.json === true) terminal.out(jsonText(report))
  else for (const line of takeoverLines(report)) terminal.out(line)
  if (isEmpty) terminal.error(noRowsLine(from))
  return report.failed === 0 && report.isWhole && !isEmpty ? EXIT_CODE.done : EXIT_CODE.failed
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
