import { mapConcurrently } from '../../../lib/util/collections.js'
import { inlineCommand } from '../printed-command.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import type { DeadLetters } from '../shared/consumers/dead-letters.js'
import { aggregateOf, asEvent, type Letter, letterId } from '../shared/consumers/letter.js'
import type { Skipped } from '../shared/consumers/report.js'
import { explainReadError } from '../shared/deployment/consumer.js'
import { eventsInTable } from '../shared/events/find-events.js'
import { restartsIn, type Timed } from '../shared/events/places.js'
import type { RedriveOptions } from './options.js'

/** The newest rows that are read for each aggregate. */
const MAX_ROWS = 1_000
const CONCURRENT_AGGREGATES = 10

/**
 * Finds the letters from before their aggregate's versions started again. An ordered consumer goes only by the
 * version, so it would run such a letter in the place of the new event. It never throws.
 *
 * @param all every dead letter that was seen, because those can show a restart too
 */
export async function ofEarlierLives(
  { clients, consumer }: DeadLetters,
  outbox: OutboxResources | undefined,
  all: readonly Letter[],
  found: readonly Letter[],
  options: RedriveOptions,
): Promise<Skipped[]> {
  if (consumer.hasHold !== true || options.force === true) return []
  const others = Map.groupBy(all, aggregateOf)
  const check = async (letters: readonly Letter[]): Promise<Skipped[]> => {
    const [first] = letters
    const { aggregateType, aggregateId } = first?.shown ?? {}
    if (first === undefined || !aggregateType || !aggregateId) return []
    const query = { aggregate: { aggregateType, aggregateId }, limit: MAX_ROWS }
    // Without a sort key, each aggregate would need a search of the index.
    const hasRows = outbox?.keys.sortKey !== undefined && consumer.foreignStack === undefined
    const rows = hasRows ? (await eventsInTable(clients, outbox, query)).events : []
    const mentions: Timed[] = [...(others.get(aggregateOf(first)) ?? []).map(asEvent), ...rows]
    const events = [...new Map(mentions.map((event) => [event.eventId, event])).values()]
    const earlier = new Set(restartsIn(events).before.map(({ eventId }) => eventId))
    const why = `its aggregate's versions seem to have started again, so it could take a new event's place: look at ${inlineCommand('history <Type/id>')}, then use --force or drop it`
    return letters.filter(({ shown }) => earlier.has(letterId(shown))).map((letter) => ({ letter, why }))
  }
  const versioned = found.filter(({ position }) => position !== undefined)
  const skipped = await mapConcurrently(
    [...Map.groupBy(versioned, aggregateOf).values()],
    (letters) =>
      check(letters).catch((error: unknown) => {
        const cause = explainReadError(error, options, 'outbox.grantOperate')
        const why = `cannot check whether its aggregate's versions have started again (${cause}): try again, or use --force`
        return letters.map((letter) => ({ letter, why }))
      }),
    { concurrency: CONCURRENT_AGGREGATES },
  )
  return skipped.flat()
}
