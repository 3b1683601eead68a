import { isCustomBusArn } from '../../../lib/destination/custom-bus-ids.js'
import type { ReplayPlan, ReplayRecord } from '../../replay/replay-plan.js'
import type { ReplayRecords } from '../../replay/replay-records.js'
import type { SourceItem } from '../../replay/source.js'
import { filterText } from '../filter-options.js'
import type { OperateOptions } from '../options.js'
import { filterHints } from '../shared/selection/no-match.js'
import { EXIT_CODE, type ExitCode, type Terminal } from '../terminal.js'
import { jsonText, printable, shellWord, textTable } from '../text.js'
import type { ReplayOptions } from './options.js'

/** Prints the result. `unreadObjects` counts the archive objects that were left out because of their names. */
export function report(
  record: ReplayRecord,
  options: ReplayOptions & { readonly unreadObjects: number },
  terminal: Terminal,
): ExitCode {
  const { state, plan, progress, reason } = record
  if (options.json === true)
    terminal.out(jsonText({ ...replayResult(record), unreadObjects: options.unreadObjects }))
  else terminal.out(printable(resultLine(record)))
  if (reason !== undefined) terminal.error(printable(reason))
  const { sent, failed, denied = 0 } = progress
  const isNothing = state === 'done' && plan.from !== 'event-bridge' && sent + failed + denied === 0
  if (isNothing) terminal.error(nothingFound(plan, progress))
  // A replay that EventBridge has ended cannot be resumed.
  const isOver = state === 'done' || (state === 'failed' && plan.from === 'event-bridge')
  if (!isOver) terminal.error(`Resume with: ${resumeCommand(record.id, options)}`)
  // An empty time range is fine, but an event named by ID must exist.
  const isMissing = isNothing && plan.filters.eventId !== undefined
  return state === 'done' && failed === 0 && !isMissing ? EXIT_CODE.done : EXIT_CODE.failed
}

/** The `--json` output. */
interface ReplayResult {
  readonly id: string
  readonly outbox: string
  readonly state: string
  readonly from: string
  /** The bus's ARN, or `<stack>/<name>` for a consumer. */
  readonly to: string
  /**
   * Null for EventBridge's own replays, because it reports no count. All counts are totals across the replay's runs.
   */
  readonly sent: number | null
  readonly failed: number
  /** Denied events that were skipped because of `--skip-denied`. */
  readonly denied: number
  readonly malformed: number
  readonly duplicates: number
  readonly unpublished: number
  /** When the last processed event occurred. */
  readonly reached: string | null
  /** The first 100 events that failed, or were denied and skipped. */
  readonly failedEvents: ReplayRecord['failedEvents']
  readonly reason: string | null
  readonly by: string
  readonly resumedBy: string | null
  readonly startedAt: string
  readonly updatedAt: string
}

function replayResult(record: ReplayRecord): ReplayResult {
  const { plan, progress } = record
  return {
    id: record.id,
    outbox: record.outbox,
    state: record.state,
    from: plan.from,
    to: plan.consumer === undefined ? plan.eventBusArn : `${plan.consumer.stack}/${plan.consumer.name}`,
    sent: plan.from === 'event-bridge' ? null : progress.sent,
    failed: progress.failed,
    denied: progress.denied ?? 0,
    malformed: progress.malformed,
    duplicates: progress.duplicates,
    unpublished: progress.unpublished,
    reached: progress.reached ?? null,
    failedEvents: record.failedEvents,
    reason: record.reason ?? null,
    by: record.by,
    resumedBy: record.resumedBy ?? null,
    startedAt: record.startedAt,
    updatedAt: record.updatedAt,
  }
}

/** One line that tells the user what a replay has done so far. */
export function resultLine({ id, state, plan, progress }: ReplayRecord): string {
  const { sent, failed, denied = 0, malformed, duplicates, unpublished, reached } = progress
  const counts = [
    plan.from === 'event-bridge' ? 'by EventBridge' : `${sent} sent`,
    ...(failed === 0 ? [] : [`${failed} failed`]),
    ...(denied === 0 ? [] : [`${denied} denied and skipped`]),
    ...(malformed === 0 ? [] : [`${malformed} malformed and skipped`]),
    ...(duplicates === 0 ? [] : [`${duplicates} archived twice, sent once`]),
    ...(unpublished === 0 ? [] : [`${unpublished} not delivered yet, left out`]),
    ...(reached === undefined ? [] : [`up to ${reached}`]),
  ]
  return `Replay ${id} ${state}: ${counts.join(', ')}`
}

const PLACE = {
  rows: 'the rows',
  archive: 'the archive',
  both: 'the archive and the rows that wait for it',
  'event-bridge': "EventBridge's archive",
} as const satisfies Record<ReplayPlan['from'], string>

/** The message for a replay that found no events. */
export function nothingFound(
  { from, filters }: Pick<ReplayPlan, 'from' | 'filters'>,
  { unpublished }: { readonly unpublished: number },
): string {
  const undelivered =
    unpublished === 0
      ? ''
      : ` ${unpublished} ${unpublished === 1 ? 'row is' : 'rows are'} not delivered yet. A replay only sends delivered events.`
  const { eventTypes: type, aggregate, context, eventId: event } = filters
  const hints = filterHints({ type, aggregate, context, event }).map((hint) => ` ${hint}`)
  return printable(
    `Nothing was found: ${PLACE[from]} ${from === 'both' || from === 'rows' ? 'have' : 'has'} no delivered event ${filterText(filters)}.${undelivered}${hints.join('')}`,
  )
}

const FLAGS: Readonly<Partial<Record<keyof OperateOptions, string>>> = {
  stack: '--stack',
  outbox: '--outbox',
  region: '--region',
  endpointUrl: '--endpoint-url',
  local: '--local',
  table: '--table',
  partitionKey: '--partition-key',
  sortKey: '--sort-key',
  ttlAttribute: '--ttl-attribute',
  bus: '--bus',
}

/** The command that resumes a replay on the same outbox. */
export function resumeCommand(id: string, options: OperateOptions): string {
  const flags = Object.entries(FLAGS).flatMap(([name, flag]) => {
    const value: unknown = Object.entries(options).find(([option]) => option === name)?.[1]
    if (value === true) return [flag]
    return typeof value === 'string' ? [flag, shellWord(value)] : []
  })
  return ['outbox', 'replay', '--resume', shellWord(id), ...flags].join(' ')
}

/** The default number of replays that `--history` lists. */
const DEFAULT_LIMIT = 50

/** Lists the records. @throws ReplayError, the SDK's error */
export async function showHistory(
  records: ReplayRecords,
  { json, limit = DEFAULT_LIMIT }: Pick<ReplayOptions, 'json' | 'limit'>,
  terminal: Terminal,
): Promise<void> {
  const { records: found, unreadable, hasMore } = await records.latest(limit)
  if (json === true) {
    const replays = found.map((record) => ({ ...replayResult(record), plan: record.plan }))
    terminal.out(jsonText({ replays, unreadable, hasMore }))
    return
  }
  if (found.length + unreadable.length === 0) terminal.out('No replays.')
  if (found.length > 0)
    for (const line of textTable(
      ['started', 'id', 'state', 'from', 'to', 'sent', 'failed', 'events', 'by'],
      found.map((record) => {
        const { startedAt, id, state, from, to, sent, failed, by } = replayResult(record)
        return [
          startedAt,
          id,
          state,
          from,
          record.plan.consumer === undefined ? (to.split('/').at(isCustomBusArn(to) ? -2 : -1) ?? to) : to,
          sent === null ? '-' : String(sent),
          String(failed),
          filterText(record.plan.filters),
          by,
        ]
      }),
    ))
      terminal.out(line)
  for (const id of unreadable)
    terminal.error(printable(`unreadable  ${id}: its record was edited and is no longer valid`))
  if (hasMore) terminal.error(`Only the latest ${limit} are shown. Use --limit <n> to see more`)
}

/** Describes where an invalid line or row is, and what is wrong with it. */
export function malformedLine({ place, reason }: Extract<SourceItem, { kind: 'malformed' }>): string {
  return `malformed  ${place}: ${reason}`
}
