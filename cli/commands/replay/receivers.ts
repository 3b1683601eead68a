import { isNotFound } from '../../../lib/errors.js'
import { mapConcurrently } from '../../../lib/util/collections.js'
import { ignoreDenials } from '../denied-reads.js'
import { CliError, isDenied } from '../errors.js'
import type { Consumer, ConsumerAddress } from '../shared/deployment/consumer.js'
import type { Deployment } from '../shared/deployment/deployment.js'
import { CONCURRENT_CONSUMERS, findSubscribedRoutes } from '../shared/deployment/routes.js'
import { getsReplay } from './forgotten-events.js'

/**
 * The consumers that get a replay, as far as they can be read. A role that may replay need not be able to read the bus
 * or its consumers, and a consumer can be broken.
 *
 * @param to the consumer, unless the replay goes to the bus
 * @throws the SDK's error
 */
export function findReceivers(deployment: Deployment, to: ConsumerAddress | undefined): Promise<Consumer[]> {
  return ignoreDenials(async () => {
    const addresses: readonly ConsumerAddress[] | undefined =
      to === undefined
        ? (await findSubscribedRoutes(deployment).catch(skipIfLasting))?.routes.filter((one) =>
            getsReplay(one),
          )
        : [to]
    const consumers = await mapConcurrently(
      addresses ?? [],
      (address) => deployment.consumer(address).catch(skipIfLasting),
      { concurrency: CONCURRENT_CONSUMERS },
    )
    return consumers.filter((consumer) => consumer !== undefined)
  })
}

/** @throws the error, if another run may not meet it */
export function skipIfLasting(error: unknown): undefined {
  if (!isDenied(error) && !isNotFound(error) && !(error instanceof CliError)) throw error
}
