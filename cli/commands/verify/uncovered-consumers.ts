// Names the consumers that `verify` did not check, because they take none of the outbox's sources.
//
// Most of them consume another service's events, which is no gap in this outbox's check. But a writer can give a row any
// source, and the relay sends it. So if rows have a source that the construct does not list, the search for consumers
// runs again as if it did. Each further consumer that wants such a row is a gap.

import { inlineCommand } from '../printed-command.js'
import type { Deployment } from '../shared/deployment/deployment.js'
import { wantsNow } from '../shared/deployment/expected-delivery.js'
import { findConsumers } from '../shared/deployment/find-consumers.js'
import { findForeignConsumers } from '../shared/deployment/foreign-consumers.js'
import { listUnlistedSources, withRowSources } from '../shared/deployment/row-sources.js'
import { type FoundSubscriptions, readSubscriptions } from '../shared/deployment/subscriptions.js'
import { shellWord } from '../text.js'
import type { VerifyContext } from './options.js'

interface CheckedScope {
  /** The start of the range, in milliseconds since the epoch. */
  readonly since: number
  /** The consumers that were checked, or are reported as failed. */
  readonly covered: Pick<FoundSubscriptions, 'subscriptions' | 'unread'>
  /** What the rows in the range have. */
  readonly typesBySource: ReadonlyMap<string, ReadonlySet<string>>
}

interface UnlistedConsumer {
  readonly name: string
  readonly gap: string
  readonly isInApp: boolean
}

/** Finds nothing with `--consumer`. @throws the SDK's error */
export async function findUncoveredConsumers(
  context: VerifyContext,
  deployment: Deployment,
  scope: CheckedScope,
): Promise<{ readonly foreign: string[]; readonly gaps: string[]; readonly uncheckedInApp: string[] }> {
  const { options } = context
  if (options.consumer !== undefined) return { foreign: [], gaps: [], uncheckedInApp: [] }
  const unlisted = await findUnlistedGaps(context, deployment, scope)
  const search = await findConsumers(deployment, { consumerStack: options.consumerStack })
  const { routes, unread } = await findForeignConsumers(deployment, search, options)
  const reported = [...scope.covered.subscriptions, ...scope.covered.unread, ...unlisted].map(
    ({ name }) => name,
  )
  return {
    foreign: [...routes, ...unread].map(({ name }) => name).filter((name) => !reported.includes(name)),
    gaps: unlisted.map(({ gap }) => gap),
    uncheckedInApp: unlisted.filter(({ isInApp }) => isInApp).map(({ name }) => name),
  }
}

async function findUnlistedGaps(
  { options, clock }: VerifyContext,
  deployment: Deployment,
  { since, covered, typesBySource }: CheckedScope,
): Promise<UnlistedConsumer[]> {
  const unlisted = listUnlistedSources(
    deployment,
    [...typesBySource.keys()].map((source) => ({ source })),
  ).sort()
  if (unlisted.length === 0) return []
  const { subscriptions, unread, findUnreadInApp } = await readSubscriptions(
    withRowSources(deployment, unlisted),
    { now: clock.now(), since, reach: { stateAt: since }, consumerStack: options.consumerStack },
  )
  const readable = subscriptions
    .filter(({ queueArn }) => !covered.subscriptions.some((one) => one.queueArn === queueArn))
    .flatMap((subscription) => {
      const { name, stack } = subscription
      const wanted = unlisted.filter((source) =>
        [...(typesBySource.get(source) ?? [])].some(
          (type) => wantsNow(subscription, { source, type }) !== 'no',
        ),
      )
      const command = `verify --consumer ${shellWord(name)} --consumer-stack ${shellWord(stack)} --since ${new Date(since).toISOString()}`
      return wanted.length === 0
        ? []
        : { name, isInApp: true, gap: `${describeGap(name, wanted)}, or run ${inlineCommand(command)}.` }
    })
  const inApp = await findUnreadInApp()
  const unreadable = unread
    .filter(({ name }) => !covered.unread.some((one) => one.name === name))
    .map(({ name }) => ({ name, isInApp: inApp.includes(name), gap: `${describeGap(name, unlisted)}.` }))
  return [...readable, ...unreadable]
}

function describeGap(name: string, sources: readonly string[]): string {
  return `${name} was not checked, because the outbox does not list the source of its events. Add ${sources.join(', ')} to \`additionalSources\``
}
