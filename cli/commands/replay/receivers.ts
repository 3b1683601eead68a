import { isNotFound } from '../../../lib/errors.js'
import { mapConcurrently } from '../../../lib/util/collections.js'
import { CliError, isDenied } from '../errors.js'
import { type Consumer, type ConsumerAddress, MissingPart, NoMapping } from '../shared/deployment/consumer.js'
import type { Deployment } from '../shared/deployment/deployment.js'
import { CONCURRENT_CONSUMERS, findSubscribedRoutes } from '../shared/deployment/routes.js'
import { getsReplay } from './forgotten-events.js'

/**
 * The consumers that get a replay, without those that are broken or that the role may not read. A denial counts, because
 * the replay's checks then miss a consumer.
 *
 * @param to the consumer, unless the replay goes to the bus
 * @param onBroken gets each consumer whose queue keeps the events, although its mapping or its function is gone
 * @throws the SDK's error
 */
export async function findReceivers(
  deployment: Deployment,
  to: ConsumerAddress | undefined,
  onBroken?: (address: ConsumerAddress) => void,
): Promise<Consumer[]> {
  const onBus = to === undefined ? await findSubscribedRoutes(deployment).catch(skipIfLasting) : undefined
  for (const { error } of onBus?.unread ?? []) skipIfLasting(error)
  const consumers = await mapConcurrently(
    to === undefined ? (onBus?.routes ?? []).filter((one) => getsReplay(one)) : [to],
    (address: ConsumerAddress) =>
      deployment.consumer(address).catch((error: unknown) => {
        if (error instanceof NoMapping || error instanceof MissingPart) onBroken?.(address)
        return skipIfLasting(error)
      }),
    { concurrency: CONCURRENT_CONSUMERS },
  )
  return consumers.filter((consumer) => consumer !== undefined)
}

/** @throws the error, if another run may not meet it */
export function skipIfLasting(error: unknown): undefined {
  if (!isDenied(error) && !isNotFound(error) && !(error instanceof CliError)) throw error
}
