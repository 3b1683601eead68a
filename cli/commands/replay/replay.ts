import type { S3Client } from '@aws-sdk/client-s3'
import { uuidv7 } from 'uuidv7'
import { isCustomBusArn } from '../../../lib/destination/custom-bus-ids.js'
import { ENVIRONMENT } from '../../../lib/environment.js'
import type { Clock } from '../../../lib/util/clock.js'
import { matchesFilters } from '../../replay/filters.js'
import { NO_PROGRESS, ReplayError, type ReplayPlan, type ReplayRecord } from '../../replay/replay-plan.js'
import { assertResumable, ReplayRecords } from '../../replay/replay-records.js'
import type { ReplaySource } from '../../replay/source.js'
import { archiveClient, explainArchiveError, hasArchive, warnOfUnread } from '../archive/archive.js'
import { CliError } from '../errors.js'
import { interruptible } from '../interrupt.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { withOutbox } from '../shared/aws/with-outbox.js'
import { findConsumer } from '../shared/consumers/consumer-queue.js'
import { unmatchedTypeHints } from '../shared/selection/no-match.js'
import { confirmed, EXIT_CODE, type ExitCode, type Terminal } from '../terminal.js'
import { printable } from '../text.js'
import type { ReplayOptions } from './options.js'
import { busArn, onCurrentBus, planOf, resumedPlan, sourceOf } from './plan.js'
import { dryRun, planLines, previewSource } from './preview.js'
import { report, resultLine, resumeCommand, showHistory } from './report.js'
import { runEventBridge, sendReplay } from './send.js'

/** @param options already checked by `usageError` */
export function replay(options: ReplayOptions, terminal: Terminal, clock: Clock): Promise<ExitCode> {
  // Only a dry run of an archive leaves the table alone. Every real replay keeps its record there.
  const usesKeys = options.dryRun !== true || (options.from !== 'archive' && options.from !== 'event-bridge')
  return withOutbox(
    options,
    terminal,
    async (clients, outbox, resolved) => {
      const s3 = archiveClient(clients)
      try {
        return await replayOutbox({ clients, s3, outbox, options: resolved, terminal, clock })
      } catch (error) {
        throw explainArchiveError(error, options.bucket ?? outbox.environment[ENVIRONMENT.archiveBucket])
      } finally {
        s3.destroy()
      }
    },
    { usesKeys },
  )
}

interface ReplayContext {
  readonly clients: AwsClients
  readonly s3: S3Client
  readonly outbox: OutboxResources
  readonly options: ReplayOptions
  readonly terminal: Terminal
  readonly clock: Clock
}

async function replayOutbox(work: ReplayContext): Promise<ExitCode> {
  const { clients, s3, outbox, options, terminal, clock } = work
  const records = new ReplayRecords({
    client: clients.documents,
    tableName: outbox.tableName,
    keys: outbox.keys,
    outboxName: outbox.name,
  })
  if (options.history === true) {
    await showHistory(records, options, terminal)
    return EXIT_CODE.done
  }
  const before =
    options.resume === undefined ? undefined : await resumedRecord(records, options.resume, clock.now())
  const planned =
    before === undefined
      ? await planOf({
          clients,
          s3,
          outbox,
          options,
          eventBusArn: await busArn(clients, outbox),
          now: clock.now(),
        })
      : resumedPlan(onCurrentBus(before.plan, outbox), options)
  const source = sourceOf({ clients, s3, outbox, plan: planned, clock })
  // Find the consumer before asking for confirmation, so that a missing one is reported immediately.
  const consumer = planned.consumer === undefined ? undefined : await findConsumer(clients, planned.consumer)
  const warn = warnOfUnread(terminal)
  let unreadObjects = 0
  const found = await previewSource({
    clients,
    s3,
    outboxName: outbox.name,
    plan: planned,
    source,
    onUnread: (key) => {
      unreadObjects += 1
      warn(key)
    },
  })
  const { counted = before === undefined ? found.counted : undefined } = planned
  const plan: ReplayPlan = counted === undefined ? planned : { ...planned, counted }
  for (const line of planLines(plan, outbox, found, clock.now())) terminal.error(line)
  if (plan.from === 'rows' && plan.waiting === undefined && hasArchive(outbox)) terminal.error(ARCHIVE_NOTE)
  if (consumer?.isFifo === true && !isCustomBusArn(plan.eventBusArn)) terminal.error(FIFO_NOTE)
  if (options.dryRun === true) return dryRun(plan, source, { ...options, unreadObjects }, terminal)
  if (before !== undefined) terminal.error(printable(`So far: ${resultLine(before)}`))
  if (!(await confirmed(terminal, before === undefined ? 'Send them' : 'Resume it', options))) {
    terminal.error('Nothing was sent.')
    return EXIT_CODE.failed
  }

  const by = await clients.caller()
  const record = newRecord({ outboxName: outbox.name, by, plan, now: clock.now(), before })
  if (before === undefined) await records.create(record)
  else await records.take(record, before.run)
  const types = new Set<string>()
  try {
    const last = await interruptible((isInterrupted) => {
      const run = { clients, records, record, terminal, clock, isInterrupted }
      return source === undefined
        ? runEventBridge(run)
        : sendReplay({ ...run, source: notingTypes(source, plan, types), consumer, outboxName: outbox.name })
    })
    // Only a run from start to end has seen every selected event.
    if (before === undefined && last.state === 'done' && options.json !== true)
      for (const hint of unmatchedTypeHints(plan.filters.eventTypes, types)) terminal.error(hint)
    return report(last, { ...options, unreadObjects }, terminal)
  } catch (error) {
    // A ReplayError here means that another run took over.
    if (!(error instanceof ReplayError)) terminal.error(`Resume with: ${resumeCommand(record.id, options)}`)
    throw error
  }
}

/** Adds the type of each selected event to `types` while the source is read. */
function notingTypes(source: ReplaySource, { filters }: ReplayPlan, types: Set<string>): ReplaySource {
  return {
    async *read(position) {
      for await (const item of source.read(position)) {
        if (item.kind === 'event' && matchesFilters(item.event, filters)) types.add(item.event.eventType)
        yield item
      }
    },
  }
}

const ARCHIVE_NOTE =
  'Events that have moved to the archive are left out. To include them, use --from both --since <time>.'

const FIFO_NOTE =
  'A FIFO queue receives only the detail, so the handler cannot tell that this is a replay. ' +
  'SQS drops events that it already received in the last 5 minutes.'

interface NewRecordOptions {
  readonly outboxName: string
  readonly by: string
  readonly plan: ReplayPlan
  /** Milliseconds since the epoch. */
  readonly now: number
  /** The record of the run being resumed. */
  readonly before?: ReplayRecord
}

/** Builds the record for a new or resumed run. */
function newRecord({ outboxName, by, plan, now, before }: NewRecordOptions): ReplayRecord {
  const time = new Date(now).toISOString()
  return {
    id: before?.id ?? uuidv7(),
    outbox: outboxName,
    by: before?.by ?? by,
    ...(before === undefined ? {} : { resumedBy: by }),
    startedAt: before?.startedAt ?? time,
    updatedAt: time,
    state: 'running',
    run: uuidv7(),
    plan,
    progress: before?.progress ?? NO_PROGRESS,
    ...(before?.isStarted === undefined ? {} : { isStarted: before.isStarted }),
    failedEvents: before?.failedEvents ?? [],
  }
}

/** The record to resume. @throws CliError when there is none, ReplayError when it cannot be resumed */
async function resumedRecord(records: ReplayRecords, id: string, now: number): Promise<ReplayRecord> {
  const record = await records.get(id)
  if (record === undefined)
    throw new CliError(`There is no replay ${id} of this outbox: \`outbox replay --history\` lists them`)
  assertResumable(record, now)
  return record
}
