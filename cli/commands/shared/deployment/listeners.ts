// Reads the rules of the outbox's classic bus, to find who gets its events besides its consumers.

import type { Rule, Target } from '@aws-sdk/client-eventbridge'
import { CONSUMER_TARGET_ID, consumerIn } from '../../../../lib/deployed-names.js'
import { ENVIRONMENT } from '../../../../lib/environment.js'
import { isNotFound } from '../../../../lib/errors.js'
import { HEARTBEAT } from '../../../../lib/telemetry/names.js'
import { mapConcurrently } from '../../../../lib/util/collections.js'
import { isPlainObject, parseJson } from '../../../../lib/util/json.js'
import { isDenied } from '../../errors.js'
import type { AwsClients } from '../aws/clients.js'
import type { OutboxResources } from '../aws/find-outbox.js'
import { outboxBuses } from '../aws/outbox-buses.js'
import type { RuleCache } from '../aws/rules.js'
import { matchPatterns } from '../events/pattern-match.js'
import { CONCURRENT_CONSUMERS, type ConsumerRoute, findConsumers } from './routes.js'

interface RuleFacts {
  readonly name: string
  readonly arn?: string
  readonly pattern: unknown
  readonly isEnabled: boolean
  readonly isOfConsumer: boolean
  /** False only if its pattern rules out the outbox's source. */
  readonly getsOurEvents: boolean
}

export interface BusRule extends RuleFacts {
  /** Those that the user added. Undefined if the role may not list them. */
  readonly targets?: readonly Target[]
  /** The error that says so. */
  readonly denial?: unknown
}

/** It makes one call for each wanted rule. @throws the SDK's error */
export async function readBusRules(
  cache: RuleCache,
  outbox: OutboxResources,
  isWanted: (rule: RuleFacts) => boolean = () => true,
): Promise<BusRule[]> {
  const { classic } = outboxBuses(outbox)
  if (classic === undefined) return []
  const source = outbox.environment[ENVIRONMENT.source]
  const read = async (rule: Rule): Promise<BusRule[]> => {
    const facts = factsOf(rule, source)
    if (!isWanted(facts)) return []
    try {
      const targets = await cache.targets(classic, rule)
      return [
        { ...facts, targets: targets.filter(({ Id }) => !facts.isOfConsumer || Id !== CONSUMER_TARGET_ID) },
      ]
    } catch (error) {
      if (isNotFound(error)) return [{ ...facts, targets: [] }]
      if (!isDenied(error)) throw error
      return [{ ...facts, denial: error }]
    }
  }
  const rules = (await cache.rules(classic)).filter(mayCarryEvents)
  return (await mapConcurrently(rules, read, { concurrency: CONCURRENT_CONSUMERS })).flat()
}

function factsOf(
  { Name = '', Arn, Description, EventPattern, State }: Rule,
  source: string | undefined,
): RuleFacts {
  const pattern = parseJson(EventPattern)
  return {
    name: Name,
    arn: Arn,
    pattern,
    isEnabled: State !== 'DISABLED',
    isOfConsumer: consumerIn(Description) !== undefined,
    getsOurEvents: matchPatterns([pattern], { source }) !== 'no',
  }
}

/** False for a schedule, for an outbox's heartbeat, and for the rule of an archive. */
function mayCarryEvents({ Name, EventPattern, ManagedBy }: Rule): boolean {
  const pattern = parseJson(EventPattern)
  const isOfArchive = ManagedBy !== undefined && Name?.startsWith('Events-Archive-') === true
  return isPlainObject(pattern) && String(pattern['source']) !== HEARTBEAT.source && !isOfArchive
}

/** Other sources' consumers that also get this source's events, through a second rule. @throws the SDK's error */
export async function sharedConsumers(
  { clients, outbox }: { readonly clients: AwsClients; readonly outbox: OutboxResources },
  cache: RuleCache,
  rules: readonly BusRule[],
  known: readonly ConsumerRoute[],
): Promise<ConsumerRoute[]> {
  const queues = new Set(rules.flatMap(({ targets = [] }) => targets.map(({ Arn }) => Arn)))
  for (const { queueArn } of known) queues.delete(queueArn)
  if (![...queues].some((arn) => arn?.split(':')[2] === 'sqs')) return []
  const environment = { ...outbox.environment, [ENVIRONMENT.source]: undefined }
  const { routes } = await findConsumers(clients, { ...outbox, environment }, cache)
  return routes.filter(({ queueArn }) => queues.has(queueArn))
}
