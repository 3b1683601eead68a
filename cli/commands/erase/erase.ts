import type { AggregateName } from '../arguments.js'
import type { Feedback, Operation } from '../operation.js'
import { hasArchive } from '../shared/aws/archive.js'
import { consumerPlaces } from './consumer-places.js'
import { type OtherCopy, otherCopies } from './other-copies.js'
import { archivePlace, noticesPlace, tablePlace } from './outbox-places.js'
import { type Erasure, type Finding, type Outcome, type Place, whyFailed } from './place.js'

export type Named<Result> = Result & { readonly place: string }

export interface ErasePlan {
  readonly outbox: string
  readonly aggregate: AggregateName
  readonly found: readonly Named<Finding>[]
  readonly copies: readonly OtherCopy[]
  /** Whether events that may not be delivered were found, and if so, whether `--undelivered` allows erasing them. */
  readonly undelivered: 'none' | 'allowed' | 'refused'
}

/**
 * Finds an aggregate's events, and erases them. It goes through the places in the order in which an event moves, so
 * one that moves on meanwhile is still found. It stores nothing, so a second run finishes the first. Only a table that
 * cannot be read is an error.
 */
export function erase(erasure: Erasure): Operation<ErasePlan, readonly Named<Outcome>[]> {
  const { outbox, aggregate, options } = erasure
  const places: Place[] = []
  return {
    select: async (feedback) => {
      const { places: ofConsumers, consumers } = await consumerPlaces(erasure)
      const table = tablePlace(erasure)
      const others = [
        noticesPlace(erasure),
        ...ofConsumers,
        ...(hasArchive(outbox) ? [archivePlace(erasure, feedback)] : []),
      ]
      places.push(table, ...others)
      const found: Named<Finding>[] = [{ place: table.name, ...(await table.find()) }]
      for (const place of others)
        found.push({ place: place.name, undelivered: [], ...(await orGap(erasure, place.find())) })
      const copies = await otherCopies(erasure, consumers)
      const verdict = options.undelivered === true ? 'allowed' : 'refused'
      const undelivered = found.some((one) => one.undelivered.length > 0) ? verdict : 'none'
      return { outbox: outbox.name, aggregate, found, copies, undelivered }
    },
    apply: (_, feedback) => eraseAll(erasure, places, feedback),
    close: () => {
      for (const place of places) place.close?.()
    },
  }
}

/** A place that fails must not keep the others from being erased. */
function orGap(erasure: Erasure, work: Promise<Outcome>): Promise<Outcome> {
  return work.catch((error: unknown) => ({ events: 0, gaps: [whyFailed(error, erasure)] }))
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
    outcomes.push({ place: place.name, events, gaps: isInterrupted() ? ['interrupted: run it again'] : gaps })
  }
  return outcomes
}
