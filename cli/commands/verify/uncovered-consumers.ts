// Names the consumers that `verify` did not check, because they take none of the outbox's sources.
//
// Most of them consume another service's events, which is not a gap in this outbox's check. But a writer can give a row any
// source, and the relay sends it. So if rows have a source that the construct does not list, the search for consumers
// runs again as if it did. Each further consumer that wants such a row fails the command. So does such a row that no consumer
// wants, although one handles its type: the writer's source is then probably wrong.

import { consumerIn } from '../../../lib/deployed-names.js'
import { parseSources } from '../../../lib/environment.js'
import { inlineCommand } from '../printed-command.js'
import { type MatchedEvent, matchPatterns } from '../shared/aws/pattern-match.js'
import { asRulePattern } from '../shared/deployment/deployed-route.js'
import type { Deployment } from '../shared/deployment/deployment.js'
import { periodsSince, type Subscription, wantsNow } from '../shared/deployment/expected-delivery.js'
import { findConsumers } from '../shared/deployment/find-consumers.js'
import { findForeignConsumers } from '../shared/deployment/foreign-consumers.js'
import {
  findOtherRules,
  findOtherSubscribers,
  isBusTarget,
  withoutRetiredTargets,
} from '../shared/deployment/listeners.js'
import type { ConsumerRoute } from '../shared/deployment/routes.js'
import { listUnlistedSources, withRowSources } from '../shared/deployment/row-sources.js'
import { mayTakeSources } from '../shared/deployment/sources.js'
import { type FoundSubscriptions, readSubscriptions } from '../shared/deployment/subscriptions.js'
import { listFirst, shellWord } from '../text.js'
import type { VerifyContext } from './options.js'
import type { TypesBySource } from './reconciler.js'

interface CheckedScope {
  /** The start of the range, in milliseconds since the epoch. */
  readonly since: number
  /** The consumers that were checked, or are reported as failed. */
  readonly covered: Pick<FoundSubscriptions, 'subscriptions' | 'unread'>
  /** What the rows in the range have. */
  readonly typesBySource: TypesBySource
}

interface UnlistedConsumer {
  readonly name: string
  readonly error: string
  readonly isInApp: boolean
}

interface Uncovered {
  readonly foreign: string[]
  readonly errors: string[]
  /** Whether a consumer of an unlisted source was not checked. */
  readonly hasUnchecked: boolean
  readonly uncheckedInApp: string[]
  readonly plainRules?: number
  readonly forwardingRules?: string[]
  readonly plainSubscribers?: number
}

/** Finds nothing with `--consumer`. @throws the SDK's error */
export async function findUncoveredConsumers(
  context: VerifyContext,
  deployment: Deployment,
  scope: CheckedScope,
): Promise<Uncovered> {
  const { options } = context
  if (options.consumer !== undefined)
    return { foreign: [], errors: [], hasUnchecked: false, uncheckedInApp: [] }
  const { unlisted, wrongSources } = await checkUnlistedSources(context, deployment, scope)
  const search = await findConsumers(deployment, { consumerStack: options.consumerStack })
  const { routes, unread } = await findForeignConsumers(deployment, search, options)
  const reported = [...scope.covered.subscriptions, ...scope.covered.unread, ...unlisted].map(
    ({ name }) => name,
  )
  const rules = withoutRetiredTargets(await findOtherRules(deployment, search.routes))
  return {
    foreign: [...routes, ...unread].map(({ name }) => name).filter((name) => !reported.includes(name)),
    errors: [...unlisted.map(({ error }) => error), ...wrongSources],
    hasUnchecked: unlisted.length > 0,
    uncheckedInApp: unlisted.filter(({ isInApp }) => isInApp).map(({ name }) => name),
    plainRules: rules.length,
    forwardingRules: rules.filter(({ targets }) => targets?.some(isBusTarget)).map(({ name }) => name),
    plainSubscribers: await countPlainSubscribers(deployment, search.routes),
  }
}

/** It makes no new call: the search for consumers has read each subscriber of a queue, and has reported any failure. */
export async function countPlainSubscribers(
  deployment: Deployment,
  routes: readonly ConsumerRoute[],
): Promise<number> {
  const sources = parseSources(deployment.outbox.environment)
  let count = 0
  for (const subscriber of await findOtherSubscribers(deployment, routes)) {
    const isPlain =
      subscriber.targetArn.split(':')[2] !== 'sqs' ||
      (await deployment.subscriberDetails(subscriber).then(
        ({ description, systemFilter }) =>
          consumerIn(description) === undefined && mayTakeSources(asRulePattern(systemFilter), sources),
        () => false,
      ))
    if (isPlain) count += 1
  }
  return count
}

async function checkUnlistedSources(
  { options, clock }: VerifyContext,
  deployment: Deployment,
  { since, covered, typesBySource }: CheckedScope,
): Promise<{ readonly unlisted: UnlistedConsumer[]; readonly wrongSources: string[] }> {
  const unlisted = listUnlistedSources(
    deployment,
    [...typesBySource.keys()].map((source) => ({ source })),
  ).sort()
  if (unlisted.length === 0) return { unlisted: [], wrongSources: [] }
  const { subscriptions, unread, findUnreadInApp } = await readSubscriptions(
    withRowSources(deployment, unlisted),
    { now: clock.now(), since, pageLimit: { stateAt: since }, consumerStack: options.consumerStack },
  )
  const readable = subscriptions
    .filter(({ queueArn }) => !covered.subscriptions.some((one) => one.queueArn === queueArn))
    .flatMap((subscription) => {
      const { name, stack } = subscription
      const wanted = unlisted.filter((source) =>
        [...(typesBySource.get(source)?.keys() ?? [])].some(
          (type) => wantsNow(subscription, { source, type }) !== 'no',
        ),
      )
      const command = `verify --consumer ${shellWord(name)} --consumer-stack ${shellWord(stack)} --since ${new Date(since).toISOString()}`
      return wanted.length === 0
        ? []
        : {
            name,
            isInApp: true,
            error: `${describeUnchecked(name, wanted)}, or run ${inlineCommand(command)}.`,
          }
    })
  const inApp = await findUnreadInApp()
  const unreadable = unread
    .filter(({ name }) => !covered.unread.some((one) => one.name === name))
    .map(({ name }) => ({
      name,
      isInApp: inApp.includes(name),
      error: `${describeUnchecked(name, unlisted)}.`,
    }))
  const listed = parseSources(deployment.outbox.environment)
  const wrongSources = unlisted.flatMap((source) => {
    const types = [...(typesBySource.get(source) ?? [])]
      .filter(([type, at]) => !subscriptions.some((one) => hasWanted(one, { source, type }, at)))
      .map(([type]) => type)
      .filter((type) => covered.subscriptions.some((one) => handlesType(one, type, listed)))
    return types.length === 0 ? [] : describeWrongSource(source, types.sort())
  })
  return { unlisted: [...readable, ...unreadable], wrongSources }
}

/** Whether the consumer has subscribed to such an event at any time since `at`. */
function hasWanted(subscription: Subscription, event: MatchedEvent, at: number): boolean {
  const patterns = periodsSince(subscription, at).flatMap(({ patterns }) => patterns)
  return wantsNow(subscription, event) !== 'no' || matchPatterns(patterns, event) !== 'no'
}

/** A `'*'` handler does not count, because it says nothing about this type. */
function handlesType(subscription: Subscription, type: string, sources: readonly string[]): boolean {
  const handles = subscription.periods[0]?.handles
  if (handles !== undefined && (handles('*') || !handles(type))) return false
  return sources.some((source) => wantsNow(subscription, { source, type }) !== 'no')
}

function describeWrongSource(source: string, types: readonly string[]): string {
  return `A consumer handles ${listFirst(types)}, but no checked consumer takes such events from the unlisted source ${source}. Correct the writer's source. To deliver these events, add that source both to \`additionalSources\` and to the consumer's \`sources\`, deploy, and replay the events that \`verify\` then lists as earlier. See docs/sources.md#an-unlisted-source.`
}

function describeUnchecked(name: string, sources: readonly string[]): string {
  return `${name} was not checked, because the outbox does not list the source of its events. Add ${sources.join(', ')} to \`additionalSources\``
}
