// Merges the histories of several stacks into one timeline of resource changes, oldest first. Applying those changes one
// deployment at a time, without those that were rolled back, gives the resources that existed after each deployment.

import { isDeepStrictEqual } from 'node:util'
import { ENVIRONMENT, MIGRATION_BUS_VARIABLE, parseSources } from '../../../../lib/environment.js'
import type { OutboxResources } from '../aws/find-outbox.js'
import { busName } from '../aws/outbox-buses.js'
import { matchPatterns } from '../aws/pattern-match.js'
import { listReverts, type Revert } from './announcements.js'
import type { ConsumerAddress } from './consumer.js'
import type { DeployedRoute } from './deployed-route.js'
import type { Subscription } from './expected-delivery.js'
import { listDefaultNames } from './sources.js'
import {
  type Change,
  isRolledBack,
  NESTED_STACK,
  parseStackName,
  type StackDeployment,
  type StackHistory,
} from './stack-history.js'

/** `deployment` is the outermost stack's deployment, because a writer in any of the nested stacks may go live first. */
export interface TimelineChange extends Change {
  readonly stack: string
  readonly wasRolledBack: boolean
}

export interface Timeline {
  /** Oldest first. */
  readonly changes: readonly TimelineChange[]
  /** The last change of each resource that exists today. */
  readonly current: readonly TimelineChange[]
  /** Every bus that the outbox has had, and any that a consumer has moved to first. A consumer there still wants its events. */
  readonly buses: ReadonlySet<string>
  readonly sources: Subscription['sources']
  /** Today's sources, and the former names of the default source. */
  readonly ownSources: readonly string[]
  /** The sweeper's physical ID. */
  readonly sweeper?: string
  readonly reverts: readonly Revert[]
}

export interface DeployedConsumer extends ConsumerAddress {
  readonly stack: string
}

export function buildTimeline(
  histories: readonly StackHistory[],
  outbox: Pick<OutboxResources, 'sweeperFunctionName' | 'eventBusArn' | 'environment'>,
  strayBuses: readonly string[] = [],
): Timeline {
  const changes = histories
    .flatMap(({ name: stack, changes }) =>
      [...Map.groupBy([...changes].reverse(), ({ deployment }) => deployment)].flatMap(
        ([own, ownChanges]) => {
          const deployment = findOutermostDeployment(histories, stack, own)
          return ownChanges.map((change) => ({
            ...change,
            stack,
            deployment,
            wasRolledBack: isRolledBack(own),
          }))
        },
      ),
    )
    .sort((a, b) => a.at - b.at)
  const sweeperChanges = changes.filter(
    ({ physicalId, wasRolledBack }) => physicalId === outbox.sweeperFunctionName && !wasRolledBack,
  )
  const buses = [
    ...strayBuses,
    outbox.eventBusArn,
    outbox.environment[MIGRATION_BUS_VARIABLE],
    ...sweeperChanges.map(({ variables }) => variables?.[ENVIRONMENT.eventBusArn]),
  ]
  const sources = sweeperChanges
    .map(({ variables = {}, deployment }) => ({
      from: deployment.startedAt,
      listed: parseSources(variables),
    }))
    .filter(({ listed }) => listed.length > 0)
    .filter(({ listed }, index, all) => !isDeepStrictEqual(listed, all[index - 1]?.listed))
    .reverse()
  const today = parseSources(outbox.environment)
  return {
    changes,
    current: applyChanges(new Map(), changes),
    buses: new Set(buses.flatMap((bus) => (bus ? busName(bus) : []))),
    sources: sources.length > 0 || today.length === 0 ? sources : [{ from: 0, listed: today }],
    ownSources: [...today, ...listDefaultNames(sources.map(({ listed }) => listed))],
    sweeper: outbox.sweeperFunctionName,
    reverts: histories.flatMap((history) => listReverts(history.changes, outbox.sweeperFunctionName)),
  }
}

function findOutermostDeployment(
  histories: readonly StackHistory[],
  stack: string,
  own: StackDeployment,
): StackDeployment {
  const parent = histories.find(({ resources }) =>
    resources.some(({ type, physicalId }) => type === NESTED_STACK && parseStackName(physicalId) === stack),
  )
  const outer = parent?.deployments.find(({ startedAt }) => startedAt <= own.startedAt)
  if (parent === undefined || outer === undefined || getEndTime(outer) < own.startedAt) return own
  return findOutermostDeployment(histories, parent.name, outer)
}

export const getEndTime = ({ endedAt }: StackDeployment): number => endedAt ?? Number.POSITIVE_INFINITY
export const isRemoval = ({ status }: TimelineChange): boolean => status.startsWith('DELETE_')
export const getResourceKey = ({ stack, logicalId }: TimelineChange): string => `${stack} ${logicalId}`

/** Updates the resources, and returns them. A replaced resource is deleted after its successor was created. */
export function applyChanges(
  resources: Map<string, TimelineChange>,
  changes: readonly TimelineChange[],
): TimelineChange[] {
  for (const change of changes.filter(({ wasRolledBack }) => !wasRolledBack)) {
    const last = resources.get(getResourceKey(change))
    const isReplaced = last?.deployment === change.deployment && last.physicalId !== change.physicalId
    if (!isRemoval(change)) resources.set(getResourceKey(change), change)
    else if (!isReplaced) resources.delete(getResourceKey(change))
  }
  return [...resources.values()]
}

export const getConsumerName = ({ variables }: TimelineChange): string | undefined =>
  variables?.[ENVIRONMENT.consumerName]
export const getQueueArn = ({ variables }: TimelineChange): string | undefined =>
  variables?.[ENVIRONMENT.partialResponsesQueueArn] ?? variables?.[ENVIRONMENT.consumerQueueArn]

/** The consumers that the stacks have today, of any outbox. */
export function listDeployedConsumers({ current }: Timeline): DeployedConsumer[] {
  const all = current.flatMap((change) => {
    const [name, queueArn] = [
      change.route?.consumer ?? getConsumerName(change),
      change.route?.targets[0]?.arn ?? getQueueArn(change),
    ]
    return name === undefined || queueArn === undefined ? [] : { name, queueArn, stack: change.stack }
  })
  return [...new Map(all.map((one) => [one.queueArn, one])).values()]
}

/** Whether one of the consumer's routes is on a bus of the outbox, and matches one of the outbox's sources. */
export function listensToOutbox(
  { current, buses, ownSources }: Timeline,
  { queueArn }: ConsumerAddress,
): boolean {
  return findRoutesTo(current, queueArn).some(
    ({ bus, pattern }) =>
      buses.has(bus) && ownSources.some((source) => matchPatterns([pattern], { source }) !== 'no'),
  )
}

export function findRoutesTo(
  resources: readonly TimelineChange[],
  queueArn: string | undefined,
): DeployedRoute[] {
  return resources.flatMap(({ route }) =>
    route?.targets.some(({ arn }) => arn && arn === queueArn) ? route : [],
  )
}
