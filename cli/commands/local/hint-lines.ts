import type { LocalCloud } from '../../../local/cloud/index.js'
import { NearMissWatch } from '../../console/watch/near-miss-watch.js'
import { awsClients } from '../shared/aws/clients.js'
import { outboxesOfStack } from '../shared/aws/find-outbox.js'
import { printable } from '../text.js'

/**
 * Prints one line for each mistake that keeps a rule from getting an event, until the cloud stops.
 *
 * @returns a function that reads the rules again. Call it after each deployment.
 */
export async function printHints(
  cloud: LocalCloud,
  print: (line: string) => void,
): Promise<() => Promise<void>> {
  const watch = new NearMissWatch()
  const printed = new Set<string>()
  cloud.listen({
    onEvent: (event) => {
      for (const { text, key, isMistake } of watch.onEvent(event)) {
        if (!isMistake || printed.has(key)) continue
        printed.add(key)
        print(`hint     ${printable(text)}`)
      }
    },
  })
  const readRules = async (): Promise<void> => {
    const { endpoint, region, clientConfig, outputs } = cloud
    using clients = awsClients({ region, endpointUrl: endpoint, credentials: clientConfig.credentials })
    // An outbox that was overlooked could cause a false hint, so one unread stack turns them all off.
    const outboxes = await Promise.all(
      Object.keys(outputs).map((stack) => outboxesOfStack(clients, stack)),
    ).catch(() => [])
    await watch.follow(clients, outboxes.flat())
  }
  await readRules()
  return readRules
}
