// Events that the operator names one by one, or by their aggregate. They expect each of those to have an effect, so the
// replay says if it has none.

import { matchesFilters, namedEventIds, type ReplayFilters } from '../../replay/filters.js'
import type { LeftOut, ReplayPlan, ReplayRecord } from '../../replay/replay-plan.js'
import { inBatches, type ReplaySource, type SourceItem } from '../../replay/source.js'
import { CliError } from '../errors.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { Consumer } from '../shared/deployment/consumer.js'
import { readInbox } from '../shared/outcomes/inbox-records.js'
import { filterHints } from '../shared/selection/no-match.js'
import { listFirst, plural } from '../text.js'

interface Replay {
  readonly plan: ReplayPlan
  readonly source?: ReplaySource
  /** The record of the run being resumed. */
  readonly before?: ReplayRecord
}

const USE_AGAIN = 'To run its handler once more, use --again: see docs/replay.md#run-a-handler-again'

const namesEvents = ({ eventId, aggregate }: ReplayFilters): boolean => (eventId ?? aggregate) !== undefined

/** `--to` with `--event` sends everything but what the consumer has handled, under any `effects`. */
export function withoutHandled(
  source: ReplaySource,
  { clients, consumer, filters }: { clients: AwsClients; consumer: Consumer; filters: ReplayFilters },
): ReplaySource {
  const mark = async (items: readonly SourceItem[]): Promise<SourceItem[]> => {
    const ids = items.flatMap((item) =>
      item.kind === 'event' && matchesFilters(item.event, filters) ? item.event.eventId : [],
    )
    const records = await readInbox(clients, consumer, ids, {})
    if (records[0]?.kind === 'unread')
      throw new CliError(`Cannot read the inbox of ${consumer.name}: ${records[0].error}`)
    const handled = new Set(ids.filter((_, at) => records[at]?.kind === 'handled'))
    return items.map((item) =>
      item.kind === 'event' && handled.has(item.event.eventId) ? { ...item, leftOut: 'handled' } : item,
    )
  }
  return {
    async *read(after) {
      for await (const batch of inBatches(source.read(after))) yield* await mark(batch)
    },
  }
}

/** A time range may well have nothing that the consumer lacks, and a resumed run must be able to end. @throws what the source throws */
export async function describeAllHandled({ plan, source, before }: Replay): Promise<string | undefined> {
  const { consumer, filters } = plan
  if (consumer === undefined || source === undefined || before !== undefined || !namesEvents(filters))
    return undefined
  let hasHandled = false
  for await (const item of source.read()) {
    if (item.kind !== 'event' || item.leftOut === 'unwanted' || !matchesFilters(item.event, filters)) continue
    if (item.leftOut !== 'handled') return undefined
    hasHandled = true
  }
  return hasHandled
    ? `${consumer.name} has already handled every event that you named. ${USE_AGAIN}`
    : undefined
}

/** For a time range that had nothing to send. Named events get the refusal of `describeAllHandled` instead. */
export function handledRangeHints({ consumer, filters }: ReplayPlan, { handled }: LeftOut = {}): string[] {
  return consumer === undefined || handled === undefined || namesEvents(filters)
    ? []
    : [`${consumer.name} has already handled ${plural(handled, 'event')} of this range. ${USE_AGAIN}`]
}

/** If none of the IDs is found, the report says so. @throws what the source throws */
export async function describeUnfoundIds({ plan: { filters }, source }: Replay): Promise<string | undefined> {
  const named = namedEventIds(filters)
  if (source === undefined || named.length < 2) return undefined
  const unfound = new Set(named)
  for await (const item of source.read())
    if (item.kind === 'event' && matchesFilters(item.event, filters)) unfound.delete(item.event.eventId)
  return unfound.size === 0 || unfound.size === named.length
    ? undefined
    : `Found no delivered event with the ID ${listFirst([...unfound])}`
}

/** Sentences to append if the filters match nothing, such as for an ID in upper case. */
export function spellingHints(filters: ReplayFilters): string {
  const { eventTypes: type, aggregate, context } = filters
  const ofIds = namedEventIds(filters).flatMap((event) => filterHints({ event }))
  return [...filterHints({ type, aggregate, context }), ...ofIds].map((hint) => ` ${hint}`).join('')
}
