import { isCustomBusArn } from '../../../lib/destination/custom-bus-ids.js'
import { EventBridgeDestination } from '../../../lib/destination/event-bridge-destination.js'
import type { EventDestination, OutgoingEvent } from '../../../lib/destination/event-destination.js'
import { systemClock } from '../../../lib/util/clock.js'
import { CliError, denialAdvice, errorLine } from '../errors.js'
import type { Operation } from '../operation.js'
import { inlineCommand } from '../printed-command.js'
import type { AwsClients } from '../shared/aws/clients.js'
import { type OutboxResources, requireResource } from '../shared/aws/find-outbox.js'
import { meantIds, possibleIds } from '../shared/rows/event-ids.js'
import { plural } from '../text.js'
import { deleteOrphans, type FoundOrphans, findOrphans, type Orphan } from './find-orphans.js'
import type { OrphanOptions } from './options.js'
import { orphanEvent } from './orphan-event.js'

export interface OrphanRun {
  readonly clients: AwsClients
  readonly outbox: OutboxResources
  readonly eventIds: readonly string[]
  readonly options: OrphanOptions
}

export interface ChosenOrphans {
  readonly orphans: readonly Orphan[]
}

interface SendPlan extends ChosenOrphans {
  readonly bus: EventDestination
  readonly planned: readonly { readonly orphan: Orphan; readonly event: OutgoingEvent }[]
}

interface Failure {
  readonly eventId: string
  readonly errorCode: string
}

export interface OrphanResult {
  /** The orphans that were sent or dropped. */
  readonly done: readonly Orphan[]
  readonly failed: readonly Failure[]
  /** Why some notices are left. */
  readonly noticesError: string | null
}

/** Undefined if the whole queue was read. */
export function whyPartlyRead({ isComplete, isCut }: FoundOrphans): string | undefined {
  if (isComplete) return undefined
  return isCut
    ? 'The dead-letter queue was too long to read completely. Redrive the other dead letters first.'
    : 'SQS counts more messages than it showed. Someone else is reading them, or its count is behind. Try again in a minute.'
}

/** The orphans with one ID. Rows that were written by hand can share it. @throws CliError, the SDK's error */
export async function readOrphan(run: OrphanRun): Promise<readonly Orphan[]> {
  const orphans = await namedOrphans(run)
  if (new Set(orphans.map(({ identity }) => identity.eventId)).size > 1)
    throw new CliError('`orphans show` prints one event: give only one ID')
  return orphans
}

/** Publishes the events, and then deletes their notices. */
export function sendOrphans(run: OrphanRun): Operation<SendPlan, OrphanResult> {
  return {
    select: async () => {
      const orphans = await namedOrphans(run)
      const bus = await outboxBus(run.clients, run.outbox)
      const planned = await Promise.all(
        orphans.map(async (orphan) => ({ orphan, event: await orphanEvent(orphan, run.options.detail) })),
      )
      return { orphans, bus, planned }
    },
    apply: async ({ bus, planned }, { isInterrupted, note }) => {
      const done: Orphan[] = []
      const failed: Failure[] = []
      for (const { orphan, event } of planned) {
        const errorCode = isInterrupted() ? 'Interrupted' : await sendOrphan(bus, event, note)
        if (errorCode === undefined) done.push(orphan)
        else failed.push({ eventId: orphan.identity.eventId, errorCode })
      }
      // This neither stops nor throws, so that nobody sends an event a second time.
      const { noticesError } = await deleteNoticesOf(run, done, () => false)
      return { done, failed, noticesError }
    },
  }
}

export function dropOrphans(run: OrphanRun): Operation<ChosenOrphans, OrphanResult> {
  return {
    select: async () => ({ orphans: await namedOrphans(run) }),
    apply: async ({ orphans }, { isInterrupted }) => {
      const { stayed, noticesError } = await deleteNoticesOf(run, orphans, isInterrupted)
      return {
        done: orphans.filter((orphan) => !stayed.includes(orphan)),
        failed: stayed.map(({ identity: { eventId } }) => ({ eventId, errorCode: 'NoticeLeft' })),
        noticesError,
      }
    },
  }
}

/** @throws CliError unless every ID names an orphan */
async function namedOrphans({ clients, outbox, eventIds }: OrphanRun): Promise<readonly Orphan[]> {
  const found = await findOrphans(clients, outbox, possibleIds(eventIds))
  const { orphans } = found
  const exists = (id: string): boolean => orphans.some(({ identity }) => identity.eventId === id)
  const meant = meantIds(eventIds, exists)
  const missing = meant.filter((id) => !exists(id))
  if (missing.length === 0) return orphans.filter(({ identity }) => meant.includes(identity.eventId))
  const hint =
    whyPartlyRead(found) ??
    `If the row still exists, use ${inlineCommand('redrive <eventId>')}. If the notice is in the redrive queue, wait until it returns.`
  throw new CliError(`There is no orphaned notice for ${missing.join(', ')}. ${hint}`)
}

async function deleteNoticesOf(
  { clients, outbox, options }: OrphanRun,
  orphans: readonly Orphan[],
  isInterrupted: () => boolean,
): Promise<Pick<OrphanResult, 'noticesError'> & { readonly stayed: readonly Orphan[] }> {
  const left = new Set(orphans.flatMap(({ messageIds }) => messageIds))
  const onDeleted = (id: string): void => void left.delete(id)
  const noticesError = await deleteOrphans(clients, outbox, orphans, { isInterrupted, onDeleted }).then(
    () => (left.size === 0 ? null : `${plural(left.size, 'notice')} stayed in the queue`),
    (error: unknown) => errorLine(error, options),
  )
  return { stayed: orphans.filter(({ messageIds }) => messageIds.some((id) => left.has(id))), noticesError }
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
async function sendOrphan(
  bus: EventDestination,
  event: OutgoingEvent,
  note: (line: string) => void,
): Promise<string | undefined> {
  const result = await bus.send([event])
  if (result.kind !== 'answered') {
    const advice = denialAdvice(result.error.message)
    if (advice !== undefined) note(`The bus denied an event: ${advice}`)
    return result.error.code
  }
  const [entry] = result.entries
  return entry?.kind === 'accepted' ? undefined : (entry?.error.code ?? 'NoAnswer')
}
