// Decides which of the chosen events a run of `--again` sends.

import type { Clock } from '../../../../lib/util/clock.js'
import type { ReplayFilters } from '../../../replay/filters.js'
import type { LeftOutReason } from '../../../replay/replay-plan.js'
import type { ReplayedEvent } from '../../../replay/replayed-event.js'
import { inBatches, type ReplaySource, type SourceItem } from '../../../replay/source.js'
import { type Deployment, once } from '../../shared/deployment/deployment.js'
import { type Subscription, wantsNow } from '../../shared/deployment/expected-delivery.js'
import { type DropRecord, readOrScanRecords } from '../../shared/events/drop-records.js'
import { isStillDropped } from '../../shared/outcomes/arrival.js'
import { toCandidate } from '../candidate.js'
import type { ChosenRuns } from './choose-runs.js'
import type { Run } from './handled-runs.js'

export interface SecondRunRequest extends ChosenRuns {
  readonly deployment: Deployment
  readonly subscription: Subscription
  readonly filters: ReplayFilters
  readonly includeOld?: boolean
  readonly clock: Clock
}

type SecondRunItem =
  Exclude<SourceItem, { kind: 'event' }> | (Extract<SourceItem, { kind: 'event' }> & { readonly run: Run })

export interface SecondRunSource extends ReplaySource {
  readonly read: (after?: string) => AsyncGenerator<SecondRunItem, void, undefined>
}

type Drops = ReadonlyMap<string | null, readonly DropRecord[]>

/** Yields the items of another source, in the same order and with the same positions. */
export function secondRunSource(source: ReplaySource, request: SecondRunRequest): SecondRunSource {
  return {
    async *read(after) {
      const readDrops = once(() => readOwnDrops(request))
      for await (const batch of inBatches(source.read(after)))
        yield* await markBatch(batch, request, readDrops)
    },
  }
}

async function markBatch(
  items: readonly SourceItem[],
  request: SecondRunRequest,
  readDrops: () => Promise<Drops>,
): Promise<SecondRunItem[]> {
  // If the bus's response was lost, the consumer has handled an event whose row is not marked as delivered.
  const eventOf = (item: SourceItem): ReplayedEvent | undefined => ('event' in item ? item.event : undefined)
  const eventIds = items
    .flatMap((item) => eventOf(item)?.eventId ?? [])
    .filter((id) => request.eventIds.has(id))
  const runs = new Map((await request.runs.read(eventIds)).map((run, at) => [eventIds[at], run]))
  const drops = runs.values().some((run) => run?.state === 'reopened') ? await readDrops() : undefined
  return items.map((item): SecondRunItem => {
    if (item.kind !== 'event' && item.kind !== 'unpublished') return item
    const { event, position } = item
    const run = runs.get(event?.eventId)
    if (event === undefined || run === undefined) return { kind: 'passed', position }
    const leftOut = whyLeftOut(event, run, drops?.get(event.eventId) ?? [], request)
    return { kind: 'event', event, position, run, leftOut }
  })
}

/** Undefined means that the event is sent. */
function whyLeftOut(
  event: ReplayedEvent,
  run: Run,
  drops: readonly DropRecord[],
  { subscription, filters, includeOld }: SecondRunRequest,
): LeftOutReason | undefined {
  if (run.state === 'ranAgain') return 'ranAgain'
  // Without a handler, the event would lose its record for nothing.
  if (subscription.periods[0]?.handles?.(event.eventType) === false) return 'unwanted'
  const isNamed = filters.eventId !== undefined
  if (!isNamed && wantsNow(subscription, toCandidate(event)) === 'no') return 'unwanted'
  if (run.state === 'handled') return undefined
  const isDropped = drops.some((drop) => isStillDropped(drop, run.reopening))
  if (isDropped && !(isNamed && includeOld)) return 'dropped'
  // If the second run fails, a duplicate would repeat its call, and make another dead letter.
  return run.isSent && !includeOld ? 'sentAgain' : undefined
}

async function readOwnDrops({ deployment: { clients, outbox }, runs }: SecondRunRequest): Promise<Drops> {
  const { drops } = await readOrScanRecords(clients, outbox)
  return Map.groupBy(
    drops.filter(({ consumer }) => consumer === runs.consumer.name),
    ({ eventId }) => eventId,
  )
}
