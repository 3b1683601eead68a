// Finds everyone who gets the outbox's events: its consumers, and the user's own rules and subscribers.

import type { Target } from '@aws-sdk/client-eventbridge'
import { mapConcurrently } from '../../../lib/util/collections.js'
import { isPlainObject, parseJson } from '../../../lib/util/json.js'
import { outboxBuses } from '../shared/aws/outbox-buses.js'
import { queueAttributes, queueUrl } from '../shared/aws/queues.js'
import { RuleCache } from '../shared/aws/rules.js'
import { type BusRule, readBusRules, sharedConsumers } from '../shared/deployment/listeners.js'
import { CONCURRENT_CONSUMERS, type ConsumerRoute, findConsumers } from '../shared/deployment/routes.js'
import type { OtherCopy } from './notes.js'
import { type Erasure, whyFailed } from './place.js'

/** A consumer's route, with every rule that fills its queue. */
export interface FullRoute extends ConsumerRoute {
  /** The patterns whose events may arrive without their source. One that is not known is undefined. */
  readonly unsourced: readonly unknown[]
}

interface Listeners {
  readonly routes: readonly FullRoute[]
  readonly unread: readonly { readonly name: string; readonly error: unknown }[]
  /** What the other rules and subscribers deliver. */
  readonly copies: readonly OtherCopy[]
}

/** @throws the SDK's error when the bus's rules or subscribers cannot be listed */
export async function findListeners(erasure: Erasure): Promise<Listeners> {
  const cache = new RuleCache(erasure.clients)
  const { routes: direct, unread } = await findConsumers(erasure.clients, erasure.outbox, cache)
  const rules = await readBusRules(cache, erasure.outbox)
  noteDenied(erasure, rules)
  const ours = rules.filter(({ getsOurEvents }) => getsOurEvents)
  const routes = [...direct, ...(await sharedConsumers(erasure, cache, ours, direct))]
  const queues = new Set(routes.map(({ queueArn }) => queueArn))
  return {
    routes: await mapConcurrently(routes, (route) => withOtherRules(erasure, route, rules), {
      concurrency: CONCURRENT_CONSUMERS,
    }),
    unread,
    copies: [...ours.flatMap((rule) => copiesOf(rule, queues)), ...(await ofSubscribers(erasure, queues))],
  }
}

function noteDenied(erasure: Erasure, rules: readonly BusRule[]): void {
  const denied = rules.filter(({ targets, isOfConsumer }) => targets === undefined && !isOfConsumer)
  if (denied.length === 0) return
  const names = denied.map(({ name }) => name).sort()
  erasure.notes.notChecked.push({
    place: `targets of ${names.join(', ')}`,
    why: whyFailed(denied[0]?.denial, erasure),
  })
}

/** The queue's policy also shows the rules whose targets cannot be listed, and those of other buses. */
async function withOtherRules(
  { clients }: Erasure,
  route: ConsumerRoute,
  rules: readonly BusRule[],
): Promise<FullRoute> {
  const allowed = await queueAttributes(clients, queueUrl(clients, route.queueArn)).then(
    (attributes) => sendersInPolicy(attributes?.['Policy']),
    () => [UNKNOWN_SENDER],
  )
  const toQueue = ({ targets = [] }: BusRule): Target[] => targets.filter(({ Arn }) => Arn === route.queueArn)
  const listed = rules.filter((rule) => toQueue(rule).length > 0)
  const unlisted = rules.filter(({ arn = '', targets }) => targets === undefined && allowed.includes(arn))
  const cutting = listed.filter((rule) =>
    toQueue(rule).some(({ Input, InputPath, InputTransformer }) => Input ?? InputPath ?? InputTransformer),
  )
  const elsewhere = allowed.filter((arn) => !rules.some((rule) => rule.arn === arn)).map(() => undefined)
  const patternsOf = (some: readonly BusRule[]): unknown[] => some.map(({ pattern }) => pattern)
  const others = [...patternsOf([...cutting, ...unlisted]), ...elsewhere]
  // The construct passes the whole event, except to a FIFO queue.
  const losesSources = route.queueArn.endsWith('.fifo') || others.length > 0
  return {
    ...route,
    patterns: [...route.patterns, ...patternsOf([...listed, ...unlisted])],
    unsourced: losesSources ? [...route.patterns, ...others] : [],
  }
}

const RULE_ARN = /(?<=")arn:[\w-]+:events:[\w-]+:\d+:rule\/[^"*?]+(?=")/g
const UNKNOWN_SENDER = '*'

/** The ARNs of the allowed rules. For a queue with a key, the CDK's target allows every rule and names none. */
function sendersInPolicy(text: string | undefined): string[] {
  const policy = parseJson(text)
  return [isPlainObject(policy) ? policy['Statement'] : []]
    .flat()
    .filter((statement) => isPlainObject(statement) && statement['Effect'] === 'Allow')
    .flatMap((statement) => JSON.stringify(statement).match(RULE_ARN) ?? [UNKNOWN_SENDER])
}

function copiesOf({ name, targets, isOfConsumer }: BusRule, queues: ReadonlySet<string>): OtherCopy[] {
  const place = `targets of the rule ${name}`
  if (targets === undefined) return isOfConsumer ? [] : [copy(place, 'each target')]
  const others = targets
    .filter(({ Arn = '' }) => !queues.has(Arn))
    .flatMap(({ Arn = '', DeadLetterConfig }) => [Arn, DeadLetterConfig?.Arn ?? []].flat())
  return others.length === 0 ? [] : [copy(place, others.join(', '))]
}

async function ofSubscribers(
  { clients, outbox }: Erasure,
  queues: ReadonlySet<string>,
): Promise<OtherCopy[]> {
  const { custom } = outboxBuses(outbox)
  if (custom === undefined) return []
  return (await (await clients.customBus()).subscribers())
    .filter(({ eventBusArn, targetArn }) => eventBusArn === custom && !queues.has(targetArn))
    .map(({ name, targetArn }) => copy(`target of the subscriber ${name}`, targetArn))
}

function copy(place: string, targets: string): OtherCopy {
  return { place, holds: 'events', expires: `unknown: look in ${targets}` }
}
