// The user's own rules and subscribers: who gets the outbox's events besides its consumers, and what else fills their queues.

import type { Rule, Target } from '@aws-sdk/client-eventbridge'
import { CONSUMER_TARGET_ID, consumerIn } from '../../../../lib/deployed-names.js'
import { isCustomBusArn } from '../../../../lib/destination/custom-bus-ids.js'
import { parseSources } from '../../../../lib/environment.js'
import { isNotFound } from '../../../../lib/errors.js'
import { HEARTBEAT } from '../../../../lib/telemetry/names.js'
import { mapConcurrently } from '../../../../lib/util/collections.js'
import { isPlainObject, parseJson } from '../../../../lib/util/json.js'
import { isDenied } from '../../errors.js'
import type { Subscriber } from '../aws/custom-bus.js'
import { queueAttributes, queueUrl } from '../aws/queues.js'
import type { ClassicBus, Deployment } from './deployment.js'
import { CONCURRENT_CONSUMERS, type ConsumerRoute, listBusSubscribers } from './routes.js'
import { mayTakeSources } from './sources.js'

interface RuleSummary {
  readonly name: string
  readonly arn?: string
  readonly pattern: unknown
  readonly isEnabled: boolean
  readonly isOfConsumer: boolean
  /** False only if its pattern rules out the outbox's sources. */
  readonly getsOurEvents: boolean
}

export interface BusRule extends RuleSummary {
  /** The targets that the user added. Undefined if the role may not list them. */
  readonly targets?: readonly Target[]
  /** The error, if the role may not list the targets. */
  readonly denial?: unknown
}

/** Reads the classic bus's rules, with one call for the targets of each wanted rule. @throws the SDK's error */
export async function readBusRules(
  deployment: ClassicBus & Partial<Pick<Deployment, 'outbox'>>,
  isWanted: (rule: RuleSummary) => boolean = () => true,
): Promise<BusRule[]> {
  const sources = parseSources(deployment.outbox?.environment ?? {})
  const read = async (rule: Rule): Promise<BusRule[]> => {
    const summary = summarizeRule(rule, sources)
    if (!isWanted(summary)) return []
    try {
      const targets = await deployment.targets(rule)
      return [
        {
          ...summary,
          targets: targets.filter(({ Id }) => !summary.isOfConsumer || Id !== CONSUMER_TARGET_ID),
        },
      ]
    } catch (error) {
      if (isNotFound(error)) return [{ ...summary, targets: [] }]
      if (!isDenied(error)) throw error
      return [{ ...summary, denial: error }]
    }
  }
  const rules = (await deployment.rules()).filter(mayCarryEvents)
  return (await mapConcurrently(rules, read, { concurrency: CONCURRENT_CONSUMERS })).flat()
}

function summarizeRule(
  { Name = '', Arn, Description, EventPattern, State }: Rule,
  sources: readonly string[],
): RuleSummary {
  const pattern = parseJson(EventPattern)
  return {
    name: Name,
    arn: Arn,
    pattern,
    isEnabled: State !== 'DISABLED',
    isOfConsumer: consumerIn(Description) !== undefined,
    getsOurEvents: mayTakeSources(pattern, sources),
  }
}

/** False for a schedule, for an outbox's heartbeat, and for the rule of an archive. */
export function mayCarryEvents({ Name, EventPattern, ManagedBy }: Rule): boolean {
  const pattern = parseJson(EventPattern)
  const isArchiveRule = ManagedBy !== undefined && Name?.startsWith('Events-Archive-') === true
  return isPlainObject(pattern) && String(pattern['source']) !== HEARTBEAT.source && !isArchiveRule
}

/**
 * The rules that can send the outbox's events to something other than these consumers, with only those targets. A rule
 * whose targets cannot be listed is among them, unless it is a consumer's.
 *
 * @throws the SDK's error
 */
export async function findOtherRules(
  deployment: Deployment,
  routes: readonly ConsumerRoute[],
): Promise<BusRule[]> {
  const rules = await readBusRules(deployment, ({ getsOurEvents }) => getsOurEvents)
  return rules
    .map((rule) => ({ ...rule, targets: rule.targets?.filter(({ Arn }) => !hasQueue(routes, Arn)) }))
    .filter(({ targets, isOfConsumer }) => (targets === undefined ? !isOfConsumer : targets.length > 0))
}

/** Whether a rule's target is another bus. An API destination's ARN has the service `events` too. */
export function isBusTarget({ Arn = '' }: Target): boolean {
  return Arn.includes(':event-bus/') || isCustomBusArn(Arn)
}

/**
 * The rules that `doctor` and `verify` report. A move to a consumer ends with a disabled rule, so such a rule is left out.
 * But a bus cannot become a consumer, so a disabled rule stays with its buses, or if its targets cannot be listed.
 */
export function withoutRetiredTargets(rules: readonly BusRule[]): BusRule[] {
  return rules
    .map((rule) => (rule.isEnabled ? rule : { ...rule, targets: rule.targets?.filter(isBusTarget) }))
    .filter(({ targets }) => targets?.length !== 0)
}

/** This account's subscribers on the outbox's bus whose target is none of these consumers. @throws the SDK's error */
export async function findOtherSubscribers(
  deployment: Deployment,
  routes: readonly ConsumerRoute[],
): Promise<Subscriber[]> {
  return (await listBusSubscribers(deployment)).filter(({ targetArn }) => !hasQueue(routes, targetArn))
}

export function hasQueue(routes: readonly ConsumerRoute[], arn: string | undefined): boolean {
  return routes.some(({ queueArn }) => queueArn === arn)
}

/** The route's own patterns, and those of the rules that also fill its queue. */
export function listAllPatterns({ patterns, queueArn }: ConsumerRoute, rules: readonly BusRule[]): unknown[] {
  const filling = rules.filter(({ targets = [] }) => targets.some(({ Arn }) => Arn === queueArn))
  return [...patterns, ...filling.map(({ pattern }) => pattern)]
}

/** A consumer's route, with every rule that fills its queue. */
export interface FullRoute extends ConsumerRoute {
  /** The patterns whose events may arrive without their source. A pattern that is not known is undefined. */
  readonly unsourced: readonly unknown[]
}

/** The queue's policy also shows the rules whose targets cannot be listed, and those of other buses. */
export async function withOtherRules(deployment: Deployment, route: ConsumerRoute): Promise<FullRoute> {
  const { clients } = deployment
  const rules = await readBusRules(deployment)
  const allowed = await queueAttributes(clients, queueUrl(clients, route.queueArn)).then(
    (attributes) => parseAllowedSenders(attributes?.['Policy']),
    () => [UNKNOWN_SENDER],
  )
  const findQueueTargets = ({ targets = [] }: BusRule): Target[] =>
    targets.filter(({ Arn }) => Arn === route.queueArn)
  const listed = rules.filter((rule) => findQueueTargets(rule).length > 0)
  const unlisted = rules.filter(({ arn = '', targets }) => targets === undefined && allowed.includes(arn))
  const transforming = listed.filter((rule) =>
    findQueueTargets(rule).some(
      ({ Input, InputPath, InputTransformer }) => Input ?? InputPath ?? InputTransformer,
    ),
  )
  const elsewhere = allowed.filter((arn) => !rules.some((rule) => rule.arn === arn)).map(() => undefined)
  const toPatterns = (some: readonly BusRule[]): unknown[] => some.map(({ pattern }) => pattern)
  const others = [...toPatterns([...transforming, ...unlisted]), ...elsewhere]
  // The construct passes the whole event, except to a FIFO queue.
  const losesSources = route.queueArn.endsWith('.fifo') || others.length > 0
  return {
    ...route,
    patterns: [...route.patterns, ...toPatterns([...listed, ...unlisted])],
    unsourced: losesSources ? [...route.patterns, ...others] : [],
  }
}

const RULE_ARN = /(?<=")arn:[\w-]+:events:[\w-]+:\d+:rule\/[^"*?]+(?=")/g
const UNKNOWN_SENDER = '*'

/** The ARNs of the allowed rules. For a queue with a key, the CDK's target allows every rule and names none. */
function parseAllowedSenders(text: string | undefined): string[] {
  const policy = parseJson(text)
  return [isPlainObject(policy) ? policy['Statement'] : []]
    .flat()
    .filter((statement) => isPlainObject(statement) && statement['Effect'] === 'Allow')
    .flatMap((statement) => JSON.stringify(statement).match(RULE_ARN) ?? [UNKNOWN_SENDER])
}
