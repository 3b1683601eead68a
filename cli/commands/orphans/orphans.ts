import { isCustomBusArn } from '../../../lib/destination/custom-bus-ids.js'
import { EventBridgeDestination } from '../../../lib/destination/event-bridge-destination.js'
import type { EventDestination, OutgoingEvent } from '../../../lib/destination/event-destination.js'
import { systemClock } from '../../../lib/util/clock.js'
import { CliError, errorLine } from '../errors.js'
import { interruptible } from '../interrupt.js'
import type { AwsClients } from '../shared/aws/clients.js'
import { type OutboxResources, requireResource } from '../shared/aws/find-outbox.js'
import { meantIds, possibleIds } from '../shared/selection/event-ids.js'
import { confirmed, EXIT_CODE, type ExitCode, type Terminal } from '../terminal.js'
import { jsonText, plural, printable, printableLines, textTable } from '../text.js'
import type { OrphanAction, OrphanOptions } from './command.js'
import { deleteOrphans, findOrphans, type Orphan } from './find-orphans.js'
import { orphanEvent } from './orphan-event.js'

interface OrphanRun {
  readonly clients: AwsClients
  readonly outbox: OutboxResources
  readonly eventIds: readonly string[]
  readonly options: OrphanOptions
  readonly terminal: Terminal
}

interface Failure {
  readonly eventId: string
  readonly errorCode: string
}

/** The subcommands of `outbox orphans`. Each may throw a CliError or the SDK's error. */
export const ORPHAN_ACTIONS: Readonly<Record<OrphanAction, (run: OrphanRun) => Promise<ExitCode>>> = {
  list,
  show,
  send,
  drop,
}

const PARTLY_READ =
  'The dead-letter queue was too long to read completely. Redrive the other dead letters first.'

async function list({ clients, outbox, options, terminal }: OrphanRun): Promise<ExitCode> {
  const { orphans, isComplete } = await findOrphans(clients, outbox)
  if (options.json === true)
    terminal.out(jsonText({ outbox: outbox.name, events: orphans.map(summary), complete: isComplete }))
  else if (orphans.length === 0) terminal.out('No orphaned notices.')
  else for (const line of table(orphans)) terminal.out(line)
  if (!isComplete) terminal.error(PARTLY_READ)
  return EXIT_CODE.done
}

async function show(run: OrphanRun): Promise<ExitCode> {
  const { options, terminal } = run
  const orphans = await namedOrphans(run)
  if (new Set(orphans.map(({ identity }) => identity.eventId)).size > 1)
    throw new CliError('`outbox orphans show` prints one event: give only one ID')
  for (const orphan of orphans) {
    const detail = orphan.event?.detail ?? null
    if (options.json === true) terminal.out(jsonText({ ...summary(orphan), detail }))
    else {
      // Only the detail goes to stdout, so that it can be saved, corrected and passed to `send --detail`.
      for (const line of table([orphan])) terminal.error(line)
      terminal.out(typeof detail === 'string' ? printableLines(detail) : jsonText(detail))
    }
  }
  return EXIT_CODE.done
}

async function send(run: OrphanRun): Promise<ExitCode> {
  const orphans = await namedOrphans(run)
  const bus = await outboxBus(run.clients, run.outbox)
  const planned = await Promise.all(
    orphans.map(async (orphan) => ({ orphan, event: await orphanEvent(orphan, run.options.detail) })),
  )
  const question = `Send ${plural(orphans.length, 'event')} that may have been delivered before`
  return afterConfirmation(run, orphans, question, () =>
    interruptible(async (isInterrupted) => {
      const sent: Orphan[] = []
      const failed: Failure[] = []
      for (const { orphan, event } of planned) {
        const errorCode = isInterrupted() ? 'Interrupted' : await sendOrphan(bus, event)
        if (errorCode === undefined) sent.push(orphan)
        else failed.push({ eventId: orphan.identity.eventId, errorCode })
      }
      return deleteAndReport(run, 'sent', sent, failed)
    }),
  )
}

async function drop(run: OrphanRun): Promise<ExitCode> {
  const orphans = await namedOrphans(run)
  const question = `Permanently delete what may be the last copy of ${plural(orphans.length, 'event')}`
  return afterConfirmation(run, orphans, question, () => deleteAndReport(run, 'dropped', orphans, []))
}

/** @throws CliError unless every ID names an orphan */
async function namedOrphans({ clients, outbox, eventIds }: OrphanRun): Promise<readonly Orphan[]> {
  const { orphans, isComplete } = await findOrphans(clients, outbox, possibleIds(eventIds))
  const exists = (id: string): boolean => orphans.some(({ identity }) => identity.eventId === id)
  const meant = meantIds(eventIds, exists)
  const missing = meant.filter((id) => !exists(id))
  if (missing.length === 0) return orphans.filter(({ identity }) => meant.includes(identity.eventId))
  const hint = isComplete
    ? 'If the row still exists, use `outbox redrive`. If the notice is in the redrive queue, wait until it returns.'
    : PARTLY_READ
  throw new CliError(`There is no orphaned notice for ${missing.join(', ')}. ${hint}`)
}

async function afterConfirmation(
  { outbox, options, terminal }: OrphanRun,
  orphans: readonly Orphan[],
  question: string,
  work: () => Promise<ExitCode>,
): Promise<ExitCode> {
  for (const line of table(orphans)) terminal.error(line)
  if (options.dryRun === true) {
    const plan = { outbox: outbox.name, dryRun: true, events: orphans.map(summary) }
    terminal.out(options.json === true ? jsonText(plan) : 'Dry run: nothing was changed')
    return EXIT_CODE.done
  }
  if (await confirmed(terminal, question, options)) return work()
  terminal.error('Nothing was done.')
  return EXIT_CODE.failed
}

/** Reports what was sent even when the queue fails, so that nobody sends it a second time. */
async function deleteAndReport(
  { clients, outbox, options, terminal }: OrphanRun,
  verb: 'sent' | 'dropped',
  done: readonly Orphan[],
  failed: readonly Failure[],
): Promise<ExitCode> {
  const noticesError = await deleteOrphans(clients, outbox, done).then(
    (left) => (left === 0 ? null : `${plural(left, 'notice')} stayed in the queue`),
    (error: unknown) => errorLine(error, options),
  )
  if (noticesError !== null) {
    terminal.error(
      printable(
        `Not all notices were deleted. Remove the rest with \`outbox orphans drop\`: ${noticesError}`,
      ),
    )
    if (verb === 'dropped') return EXIT_CODE.failed
  }
  const ids = done.map(({ identity }) => identity.eventId)
  if (options.json === true)
    terminal.out(jsonText({ outbox: outbox.name, [verb]: ids, failed, noticesError }))
  else {
    for (const { eventId, errorCode } of failed) terminal.out(printable(`failed  ${eventId}  ${errorCode}`))
    terminal.out(`${done.length} ${verb}, ${failed.length} failed`)
  }
  return failed.length === 0 && noticesError === null ? EXIT_CODE.done : EXIT_CODE.failed
}

function summary({ identity, diedAt, event }: Orphan): Record<string, string | null> {
  return {
    ...identity,
    source: event?.source ?? null,
    type: event?.type ?? null,
    diedAt: timeOf(diedAt),
    errorCode: event?.errorCode ?? null,
  }
}

function table(orphans: readonly Orphan[]): string[] {
  return textTable(
    ['EVENT', 'SOURCE', 'TYPE', 'AGGREGATE', 'DIED', 'ERROR'],
    orphans.map(({ identity: { eventId, aggregateType, aggregateId }, diedAt, event }) => [
      eventId,
      event?.source ?? '-',
      event?.type ?? '-',
      `${aggregateType}/${aggregateId}`,
      timeOf(diedAt),
      event?.errorCode ?? '-',
    ]),
  )
}

function timeOf(diedAt: string): string {
  return diedAt.slice(0, diedAt.indexOf('#'))
}

/** Milliseconds. */
const CALL_TIMEOUT = 30_000

/** The outbox's bus. Each call has one entry, so the SDK's own retries never repeat another event. @throws CliError */
async function outboxBus(clients: AwsClients, outbox: OutboxResources): Promise<EventDestination> {
  const eventBusArn = requireResource(outbox, 'eventBusArn')
  const options = { eventBusArn, name: outbox.name, callTimeout: CALL_TIMEOUT }
  return isCustomBusArn(eventBusArn)
    ? (await clients.customBus()).destination(options)
    : new EventBridgeDestination({ ...options, client: clients.events, clock: systemClock })
}

/** @returns the error code, or undefined when EventBridge accepted the event */
async function sendOrphan(bus: EventDestination, event: OutgoingEvent): Promise<string | undefined> {
  const result = await bus.send([event])
  if (result.kind !== 'answered') return result.error.code
  const [entry] = result.entries
  return entry?.kind === 'accepted' ? undefined : (entry?.error.code ?? 'NoAnswer')
}
