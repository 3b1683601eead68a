// The consumers on the outbox's bus that take none of its known sources. A dead letter outlives its row, and a row can have
// any source. So they may still have the outbox's events, although most are another service's.

import { RESERVED_SOURCE } from '../../../../lib/limits.js'
import { systemClock } from '../../../../lib/util/clock.js'
import { describeRoutes, type ListedConsumer } from './consumers-in-stack.js'
import type { Deployment } from './deployment.js'
import type { ConsumerSearch } from './find-consumers.js'
import { hasQueue, listAllPatterns, readBusRules } from './listeners.js'
import { type ConsumerRoute, type FoundConsumers, findSubscribedRoutes } from './routes.js'
import { listPatternSources } from './sources.js'
import { listConsumerConstructs } from './stack-constructs.js'
import type { PageLimit } from './stack-history.js'
import { hasRoute, mayHaveBeenOnBus } from './unconnected-consumers.js'

/**
 * Looks on the bus, and in the searched stacks for those that have lost their route. The patterns include those of the user's rules.
 *
 * @param unlisted the consumers that the sources of the rows have led to
 * @throws the SDK's error
 */
export async function findRemainingConsumers(
  deployment: Deployment,
  search: Pick<ConsumerSearch, 'routes' | 'unread' | 'stacks'>,
  unlisted: FoundConsumers,
  pageLimit: PageLimit = { stateAt: systemClock.now() },
): Promise<FoundConsumers> {
  const known = {
    routes: [...search.routes, ...unlisted.routes],
    unread: [...search.unread, ...unlisted.unread],
  }
  const onBus = await findSubscribedRoutes(deployment, null)
  const unconnected: ListedConsumer[] = []
  for (const stack of search.stacks.flatMap(({ contents }) => contents))
    for (const one of listConsumerConstructs(stack, deployment.outbox))
      if (!hasRoute(onBus, one) && !hasRoute(known, one) && (await mayHaveBeenOnBus(deployment, one)))
        unconnected.push({ ...one.parts, stack, historyOptions: { now: systemClock.now(), pageLimit } })
  const inStacks = await describeRoutes(deployment, unconnected)
  const rules = await readBusRules(deployment)
  return {
    routes: [...onBus.routes, ...inStacks.routes]
      .map((route) => ({ ...route, patterns: listAllPatterns(route, rules) }))
      .filter((route) => !hasQueue(known.routes, route.queueArn) && !takesOnlyAwsEvents(route)),
    unread: [
      ...onBus.unread.filter(({ id }) => !known.unread.some((one) => one.id === id)),
      ...inStacks.unread,
    ],
  }
}

/** No outbox can publish under such a source. */
function takesOnlyAwsEvents({ patterns }: ConsumerRoute): boolean {
  return listPatternSources(patterns)?.every((source) => RESERVED_SOURCE.test(source)) ?? false
}
