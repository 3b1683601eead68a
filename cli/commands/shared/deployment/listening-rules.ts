// Reads what is needed to explain near misses. They are only hints, so nothing here throws.

import type { Rule } from '@aws-sdk/client-eventbridge'
import { consumerIn } from '../../../../lib/deployed-names.js'
import { isCustomBusArn } from '../../../../lib/destination/custom-bus-ids.js'
import { parseSources } from '../../../../lib/environment.js'
import { mapConcurrently } from '../../../../lib/util/collections.js'
import { parseJson } from '../../../../lib/util/json.js'
import { ignoreDenials } from '../../denied-reads.js'
import { type OutboxResources, outboxesOfStack } from '../aws/find-outbox.js'
import {
  asksFor,
  findNearMisses,
  type ListeningRule,
  type ListeningRules,
  mayTake,
  type NearMiss,
  type Published,
  toListeningRule,
} from '../aws/near-miss.js'
import { busName } from '../aws/outbox-buses.js'
import type { MatchedEvent } from '../aws/pattern-match.js'
import type { Account, ClassicBus, Deployment } from './deployment.js'
import { mayCarryEvents } from './listeners.js'
import { CONCURRENT_CONSUMERS } from './routes.js'

const DEFAULT_BUS = 'default'
/** A command reads the targets of at most this many rules of each kind, at one call each. */
const MAX_TARGET_READS = 5

interface ReadRule extends ListeningRule {
  /** Undefined if they cannot be read. */
  readonly readTargets: () => Promise<string[] | undefined>
}

interface ReadRules extends ListeningRules {
  readonly onBus: readonly ReadRule[]
  readonly onDefaultBus: readonly ReadRule[]
}

/** The near misses of these events of the outbox. It reads targets and other outboxes only if they could change a hint. */
export async function readNearMisses(
  deployment: Deployment,
  events: readonly MatchedEvent[],
): Promise<NearMiss[]> {
  const { outbox, clients } = deployment
  const { eventBusArn = '', stack } = outbox
  if (events.length === 0) return []
  // Only a whole event can show that a rule is on the wrong bus.
  const isWhole = events.every(({ type }) => type !== undefined)
  const listed = await readListeningRules(deployment, eventBusArn, isWhole ? events : [])
  const find = (rules: ListeningRules, outboxes: readonly OutboxResources[]): NearMiss[] => {
    const published = listPublished(outboxes, eventBusArn, events)
    return events.flatMap((event) => findNearMisses(rules, event, published))
  }
  const suspects = find(listed, [outbox]).sort((a, b) => Number(b.isMistake) - Number(a.isMistake))
  if (suspects.length + listed.onDefaultBus.length === 0) return []
  const matching = listed.onBus.filter((rule) => events.some((event) => mayTake(rule, event)))
  const kinds = [
    matching.filter(({ isOfConsumer }) => isOfConsumer),
    matching.filter(({ isOfConsumer }) => !isOfConsumer),
    matching.length === 0 ? [] : [...new Set([...listed.onDefaultBus, ...suspects.map(({ rule }) => rule)])],
  ]
  const wanted = kinds.flatMap((kind) => kind.slice(0, MAX_TARGET_READS))
  const rules = await withTargets(listed, (rule) => wanted.includes(rule))
  const misses = find(rules, [outbox])
  if (stack === undefined || !misses.some(({ isMistake }) => isMistake)) return misses
  // The rule may be meant for another outbox in the stack.
  return find(rules, [
    outbox,
    ...((await ignoreDenials(() => outboxesOfStack(clients, stack)).catch(() => undefined)) ?? []),
  ])
}

/** The sources of these outboxes, and the names of the events that were seen on the bus. */
export function listPublished(
  outboxes: readonly OutboxResources[],
  busArn: string,
  seen: readonly MatchedEvent[] = [],
): Published {
  const sourcesOn = (bus: string): string[] =>
    outboxes
      .filter(({ eventBusArn = '' }) => busName(eventBusArn) === busName(bus))
      .flatMap(({ environment }) => parseSources(environment))
  const seenNames = seen.flatMap(({ source, type }) => [source ?? [], type ?? []].flat())
  return {
    names: new Set([...sourcesOn(busArn), ...seenNames]),
    sourcesOnDefaultBus: new Set(sourcesOn(DEFAULT_BUS)),
  }
}

/**
 * The rules of a classic bus, and those of the default bus that ask for one of the events.
 * A bus whose rules cannot be read counts as having none.
 */
export async function readListeningRules(
  account: Pick<Account, 'bus'>,
  busArn: string,
  events: readonly MatchedEvent[],
): Promise<ReadRules> {
  const none: ReadRules = { onBus: [], onDefaultBus: [], targets: new Map() }
  if (busArn === '' || isCustomBusArn(busArn)) return none
  const onBus = await readEnabledRules(account.bus(busArn))
  if (onBus === undefined) return none
  if (events.length === 0 || busName(busArn) === DEFAULT_BUS) return { ...none, onBus }
  const onDefaultBus = ((await readEnabledRules(account.bus(DEFAULT_BUS))) ?? []).filter((rule) =>
    events.some((event) => asksFor(rule, 'source', event.source) && mayTake(rule, event)),
  )
  return { ...none, onBus, onDefaultBus }
}

/** Makes one call for each wanted rule. */
export async function withTargets(
  rules: ReadRules,
  isWanted: (rule: ListeningRule) => boolean = () => true,
): Promise<ListeningRules> {
  const targets = new Map<ListeningRule, readonly string[]>()
  const read = async (rule: ReadRule): Promise<void> => {
    const arns = await rule.readTargets()
    if (arns !== undefined) targets.set(rule, arns)
  }
  const wanted = [...rules.onBus, ...rules.onDefaultBus].filter(isWanted)
  await mapConcurrently(wanted, read, { concurrency: CONCURRENT_CONSUMERS })
  return { ...rules, targets }
}

async function readEnabledRules(bus: ClassicBus): Promise<ReadRule[] | undefined> {
  const toReadRule = (rule: Rule): ReadRule => {
    const consumer = consumerIn(rule.Description)
    return {
      ...toListeningRule(
        consumer ?? `The rule ${rule.Name}`,
        parseJson(rule.EventPattern),
        consumer !== undefined,
      ),
      readTargets: () =>
        ignoreDenials(async () => (await bus.targets(rule)).map(({ Arn = '' }) => Arn)).catch(
          () => undefined,
        ),
    }
  }
  const rules = await ignoreDenials(() => bus.rules()).catch(() => undefined)
  return rules?.filter((rule) => rule.State !== 'DISABLED' && mayCarryEvents(rule)).map(toReadRule)
}
