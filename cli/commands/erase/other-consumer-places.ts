// The consumers on the bus that no known source leads to. An erasure searches those of its own app, and only counts the
// rest. Reading a dead-letter queue hides its messages for a while, which could fail another service's commands.

import { mapConcurrently } from '../../../lib/util/collections.js'
import { aggregateWord, outboxCommand } from '../printed-command.js'
import { readConsumer } from '../shared/consumers/consumer-status.js'
import type { Deployment } from '../shared/deployment/deployment.js'
import type { OtherRoute } from '../shared/deployment/other-consumers.js'
import { CONCURRENT_CONSUMERS, type ConsumerRoute, type FoundConsumers } from '../shared/deployment/routes.js'
import { listPatternSources } from '../shared/deployment/sources.js'
import { lettersPlace } from './letters-place.js'
import type { Erasure, Place } from './place.js'
import { findConsumerFlags, unlistedPlace } from './unlisted-place.js'

/** The counts are of all aggregates, and can lag by a minute. Null means unknown. */
export interface UnsearchedConsumer {
  readonly name: string
  readonly sources: readonly string[] | null
  readonly dead: number | null
  readonly undelivered: number | null
  /** Lists the aggregate's dead letters there. Null unless the consumer is known to have dead letters. */
  readonly command: string | null
}

export interface OtherPlaces {
  readonly letters: readonly Place[]
  /** The consumers that were not searched in full, sorted by name. Call it after the places' `find`. Never throws. */
  readonly countUnsearched: () => Promise<UnsearchedConsumer[]>
}

/** Never throws. */
export async function createOtherPlaces(
  erasure: Erasure,
  deployment: Deployment,
  { routes, unread }: FoundConsumers<OtherRoute>,
): Promise<OtherPlaces> {
  const letters: Place[] = []
  const unsearched = new Set<ConsumerRoute>()
  for (const route of routes) {
    const consumer = route.isInApp ? await deployment.consumer(route).catch(() => undefined) : undefined
    if (consumer === undefined) unsearched.add(route)
    else
      letters.push(
        unlistedPlace(erasure, {
          name: route.name,
          flags: await findConsumerFlags(deployment, consumer),
          taken: [],
          createPlace: (judge) => lettersPlace(erasure, route, consumer, judge),
          onUnsearched: () => unsearched.add(route),
        }),
      )
  }
  return {
    letters,
    countUnsearched: () => countAll(erasure, deployment, { routes: [...unsearched], unread }),
  }
}

async function countAll(
  { aggregate, options }: Erasure,
  deployment: Deployment,
  { routes, unread }: FoundConsumers,
): Promise<UnsearchedConsumer[]> {
  const count = async (route: ConsumerRoute): Promise<UnsearchedConsumer> => {
    const { status, consumer } = await readConsumer(deployment, route, options)
    const dead = status.dead === 0 && status.isDeadLowerBound ? null : status.dead
    const flags = consumer && dead ? await findConsumerFlags(deployment, consumer) : null
    return {
      name: route.name,
      sources: listPatternSources(route.patterns) ?? null,
      dead,
      undelivered: status.undelivered,
      command: flags && outboxCommand(`list --status dead --aggregate ${aggregateWord(aggregate)} ${flags}`),
    }
  }
  return [
    ...(await mapConcurrently(routes, count, { concurrency: CONCURRENT_CONSUMERS })),
    ...unread.map(({ name }) => ({ name, sources: null, dead: null, undelivered: null, command: null })),
  ].sort((a, b) => a.name.localeCompare(b.name))
}
