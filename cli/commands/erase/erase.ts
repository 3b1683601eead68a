import type { AggregateName } from '../arguments.js'
import type { Feedback, Operation } from '../operation.js'
import { hasArchive } from '../shared/aws/archive.js'
import { createDeployment } from '../shared/deployment/deployment.js'
import { archivePlace, otherFoldersPlace } from './archive-places.js'
import { consumerPlaces } from './consumer-places.js'
import { formerPlaces } from './former-places.js'
import { type NotChecked, Notes, type OtherCopy } from './notes.js'
import { otherCopies } from './other-copies.js'
import { noticesPlace, tablePlace } from './outbox-places.js'
import { type Erasure, type Finding, type Outcome, orGap, type Place } from './place.js'
import { countUnsearched, type UnsearchedConsumer } from './unsearched-consumers.js'

export type Named<Result> = Result & { readonly place: string }

export interface ErasePlan {
  readonly outbox: string
  readonly aggregate: AggregateName
  readonly found: readonly Named<Finding>[]
  readonly copies: readonly OtherCopy[]
  readonly notChecked: readonly NotChecked[]
  readonly otherConsumers: readonly UnsearchedConsumer[]
  readonly consumersToCheck: ReadonlySet<string>
  /** If the name has no events: the aggregates that it may mean. Nothing is erased then. */
  readonly similar: readonly AggregateName[]
  /** Whether events that may not be delivered were found, and if so, whether `--undelivered` allows erasing them. */
  readonly undelivered: 'none' | 'allowed' | 'refused'
}

/**
 * Finds an aggregate's events, and erases them. It erases the places in the order in which an event moves, so
 * one that moves on meanwhile is still found. It stores nothing, so a second run finishes the first. Only a table that
 * cannot be read is an error.
 */
export function erase(request: Omit<Erasure, 'notes'>): Operation<ErasePlan, readonly Named<Outcome>[]> {
  const { clients, outbox, aggregate, options } = request
  const notes = new Notes(aggregate)
  const erasure = { ...request, notes }
  const places: Place[] = []
  const ofConsumers: Place[] = []
  return {
    select: async (feedback) => {
      // The table and the archive are searched first, because their events' sources lead to the consumers.
      const table = tablePlace(erasure)
      const findings = new Map<Place, Outcome>([[table, await table.find()]])
      const archives = hasArchive(outbox)
        ? [archivePlace(erasure, feedback), otherFoldersPlace(erasure, feedback)]
        : []
      for (const place of archives) findings.set(place, await orGap(erasure, place.find()))

      const deployment = createDeployment(clients, outbox)
      const { letters, unlisted, queues, routes, consumers, other } = await consumerPlaces(
        erasure,
        deployment,
        feedback,
      )
      ofConsumers.push(...letters, ...unlisted.letters, ...queues)
      places.push(...unlisted.letters, table, noticesPlace(erasure), ...letters, ...archives, ...queues)
      places.push(...(await formerPlaces(erasure, deployment, { routes, consumers }, unlisted)))
      const found: Named<Finding>[] = []
      for (const place of places) {
        const finding = findings.get(place) ?? (await orGap(erasure, place.find()))
        if (isWorthListing(place, finding)) found.push({ place: place.name, undelivered: [], ...finding })
      }
      const isUnknown = found.every(({ events }) => events === 0)
      if (isUnknown) await notes.similar.searchTable(clients, outbox)
      const verdict = options.undelivered === true ? 'allowed' : 'refused'
      return {
        outbox: outbox.name,
        aggregate,
        found,
        copies: await otherCopies(erasure, [...consumers, ...unlisted.consumers]),
        notChecked: notes.notChecked,
        otherConsumers: await countUnsearched(erasure, deployment, other),
        consumersToCheck: notes.consumersToCheck,
        similar: isUnknown ? notes.similar.found : [],
        undelivered: found.some((one) => one.undelivered.length > 0) ? verdict : 'none',
      }
    },
    apply: async ({ found, similar, undelivered }, feedback) => {
      if (similar.length > 0) return found
      // A dead letter of the plan may have been redriven since, and then its row must stay.
      if (undelivered === 'allowed') for (const place of ofConsumers) await orGap(erasure, place.find())
      return eraseAll(erasure, places, feedback)
    },
    close: () => {
      for (const place of places) place.close?.()
    },
  }
}

function isWorthListing({ isOnlyChecked }: Place, { gaps }: Outcome): boolean {
  return isOnlyChecked !== true || gaps.length > 0
}

async function eraseAll(
  erasure: Erasure,
  places: readonly Place[],
  feedback: Feedback,
): Promise<Named<Outcome>[]> {
  const { isInterrupted } = feedback
  const outcomes: Named<Outcome>[] = []
  for (const place of places) {
    const { events, gaps } = isInterrupted()
      ? { events: 0, gaps: [] }
      : await orGap(erasure, place.erase(feedback))
    if (!isWorthListing(place, { events, gaps })) continue
    outcomes.push({ place: place.name, events, gaps: isInterrupted() ? ['interrupted: run it again'] : gaps })
  }
  return outcomes
}
