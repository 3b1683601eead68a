import { parseSources } from '../../../lib/environment.js'
import { metadataIn } from '../../../lib/event/detail.js'
import { HEARTBEAT } from '../../../lib/telemetry/names.js'
import type { BusEvent } from '../../../local/cloud/index.js'
import type { AwsClients } from '../../commands/shared/aws/clients.js'
import type { OutboxResources } from '../../commands/shared/aws/find-outbox.js'
import { findNearMisses, type ListeningRules, type NearMiss } from '../../commands/shared/aws/near-miss.js'
import { busName } from '../../commands/shared/aws/outbox-buses.js'
import { createAccount } from '../../commands/shared/deployment/deployment.js'
import {
  listPublished,
  readListeningRules,
  withTargets,
} from '../../commands/shared/deployment/listening-rules.js'

interface ListenedBus {
  readonly rules: ListeningRules
  /** The sources of its outboxes. */
  readonly sources: readonly string[]
  /** Those sources, and the sources and types of all events since the last deployment. */
  readonly names: Set<string>
}

/** Explains the near misses of a local cloud's events. It reads the rules in advance, so an event costs no call. */
export class NearMissWatch {
  #buses: ReadonlyMap<string, ListenedBus> = new Map()
  #sourcesOnDefaultBus = new Set<string>()

  /** Call this at the start, and after each deployment. */
  async follow(clients: AwsClients, outboxes: readonly OutboxResources[]): Promise<void> {
    const account = createAccount(clients)
    const buses = new Map<string, ListenedBus>()
    for (const [arn, onBus] of Map.groupBy(outboxes, ({ eventBusArn = '' }) => eventBusArn)) {
      const sources = onBus.flatMap(({ environment }) => parseSources(environment))
      const events = sources.map((source) => ({ source }))
      const rules = await withTargets(await readListeningRules(account, arn, events))
      buses.set(busName(arn), { rules, sources, names: new Set(sources) })
    }
    this.#buses = buses
    this.#sourcesOnDefaultBus = new Set(listPublished(outboxes, 'default').sourcesOnDefaultBus)
  }

  /** Call this for every event, because the others show which names are in use. Only an outbox's events get hints. */
  onEvent({ busName: name, envelope, eventGroupId }: BusEvent): NearMiss[] {
    const [source, type] = [String(envelope['source']), String(envelope['detail-type'])]
    const isOnCustomBus = eventGroupId !== undefined
    if (isOnCustomBus || type === HEARTBEAT.detailType) return []
    if (name === 'default') this.#sourcesOnDefaultBus.add(source)
    const bus = this.#buses.get(name)
    if (bus === undefined) return []
    const { rules, sources, names } = bus
    names.add(source).add(type)
    const { detail } = envelope
    if (!sources.includes(source) && metadataIn(detail)['eventId'] === undefined) return []
    const published = { names, sourcesOnDefaultBus: this.#sourcesOnDefaultBus }
    return findNearMisses(rules, { source, type, detail }, published)
  }
}
