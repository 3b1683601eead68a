// Goes through the stacks' deployments, to learn what each consumer was subscribed to after each of them.

import { ENVIRONMENT, MIGRATION_BUS_VARIABLE } from '../../../../lib/environment.js'
import { parseSubscribed } from '../../../../lib/subscribed-variable.js'
import { groupBy } from '../../../../lib/util/collections.js'
import type { OutboxResources } from '../aws/find-outbox.js'
import { busName } from '../aws/outbox-buses.js'
import { type MatchedEvent, matchPatterns } from '../aws/pattern-match.js'
import type { ConsumerAddress } from './consumer.js'
import { queueName } from './consumer-queue.js'
import type { DeployedRoute } from './deployed-route.js'
import type { Period, Subscription } from './expected-delivery.js'
import {
  type Change,
  NESTED_STACK,
  nameOf,
  type StackDeployment,
  type StackHistory,
} from './stack-history.js'

/** Its `deployment` is the outermost stack's, because a writer in any of the nested stacks may go live first. */
interface Step extends Change {
  readonly stack: string
  readonly isUndone: boolean
}

export interface Timeline {
  /** Oldest first. */
  readonly steps: readonly Step[]
  /** The last step of each resource that exists today. */
  readonly current: readonly Step[]
  /** Every bus that the outbox has had. A consumer that was left on a former one still wants its events. */
  readonly buses: ReadonlySet<string>
  readonly sources: Subscription['sources']
}

export interface DeployedConsumer extends ConsumerAddress {
  readonly stack: string
}

export function timelineOf(
  histories: readonly StackHistory[],
  outbox: Pick<OutboxResources, 'sweeperFunctionName' | 'eventBusArn' | 'environment'>,
): Timeline {
  const steps = histories
    .flatMap(({ name: stack, changes }) =>
      [...groupBy([...changes].reverse(), ({ deployment }) => deployment)].flatMap(([own, its]) => {
        const deployment = outermost(histories, stack, own)
        return its.map((change) => ({ ...change, stack, deployment, isUndone: isRolledBack(own) }))
      }),
    )
    .sort((a, b) => a.at - b.at)
  const sweeps = steps.filter(
    ({ physicalId, isUndone }) => physicalId === outbox.sweeperFunctionName && !isUndone,
  )
  const buses = [
    outbox.eventBusArn,
    outbox.environment[MIGRATION_BUS_VARIABLE],
    ...sweeps.map(({ variables }) => variables?.[ENVIRONMENT.eventBusArn]),
  ]
  const sources = sweeps
    .flatMap(({ variables, deployment }) => {
      const source = variables?.[ENVIRONMENT.source]
      return source === undefined ? [] : { from: deployment.startedAt, source }
    })
    .filter(({ source }, index, all) => source !== all[index - 1]?.source)
    .reverse()
  const source = outbox.environment[ENVIRONMENT.source]
  return {
    steps,
    current: applied(new Map(), steps),
    buses: new Set(buses.flatMap((bus) => (bus ? busName(bus) : []))),
    sources: sources.length > 0 || source === undefined ? sources : [{ from: 0, source }],
  }
}

function outermost(histories: readonly StackHistory[], stack: string, own: StackDeployment): StackDeployment {
  const parent = histories.find(({ resources }) =>
    resources.some(({ type, physicalId }) => type === NESTED_STACK && nameOf(physicalId) === stack),
  )
  const outer = parent?.deployments.find(({ startedAt }) => startedAt <= own.startedAt)
  if (parent === undefined || outer === undefined || endOf(outer) < own.startedAt) return own
  return outermost(histories, parent.name, outer)
}

const isRolledBack = ({ status = '' }: StackDeployment): boolean => status.includes('ROLLBACK')
const endOf = ({ endedAt }: StackDeployment): number => endedAt ?? Number.POSITIVE_INFINITY
const isRemoval = ({ status }: Step): boolean => status.startsWith('DELETE_')
const idOf = ({ stack, logicalId }: Step): string => `${stack} ${logicalId}`

/** Updates the resources, and returns them. A replaced resource is deleted after its successor was created. */
function applied(resources: Map<string, Step>, steps: readonly Step[]): Step[] {
  for (const step of steps.filter(({ isUndone }) => !isUndone)) {
    const last = resources.get(idOf(step))
    const isReplaced = last?.deployment === step.deployment && last.physicalId !== step.physicalId
    if (!isRemoval(step)) resources.set(idOf(step), step)
    else if (!isReplaced) resources.delete(idOf(step))
  }
  return [...resources.values()]
}

const nameIn = ({ variables }: Step): string | undefined => variables?.[ENVIRONMENT.consumerName]
const queueIn = ({ variables }: Step): string | undefined =>
  variables?.[ENVIRONMENT.partialResponsesQueueArn] ?? variables?.[ENVIRONMENT.consumerQueueArn]

/** The consumers that the stacks have today, of any outbox. */
export function deployedConsumers({ current }: Timeline): DeployedConsumer[] {
  const all = current.flatMap((step) => {
    const [name, queueArn] = [
      step.route?.consumer ?? nameIn(step),
      step.route?.targets[0]?.arn ?? queueIn(step),
    ]
    return name === undefined || queueArn === undefined ? [] : { name, queueArn, stack: step.stack }
  })
  return [...new Map(all.map((one) => [one.queueArn, one])).values()]
}

/** Whether one of its routes is on a bus of the outbox, and takes one of its sources. */
export function listensToOutbox(
  { current, buses, sources }: Timeline,
  { queueArn }: ConsumerAddress,
): boolean {
  return routesTo(current, queueArn).some(
    ({ bus, pattern }) =>
      buses.has(bus) && sources.some(({ source }) => matchPatterns([pattern], { source }) !== 'no'),
  )
}

function routesTo(resources: readonly Step[], queueArn: string | undefined): DeployedRoute[] {
  return resources.flatMap(({ route }) =>
    route?.targets.some(({ arn }) => arn && arn === queueArn) ? route : [],
  )
}

/** The function of an early release does not name its queue. */
function serves(step: Step, { name, queueArn, stack }: DeployedConsumer): boolean {
  return queueIn(step) === undefined
    ? nameIn(step) === name && step.stack === stack
    : queueIn(step) === queueArn
}

/**
 * @param since the start of the range that matters
 * @param undeployed the patterns of the live rules that fill its queue, and that none of the stacks has
 * @returns undefined if the events do not show its function and its route
 */
export function subscriptionOf(
  timeline: Timeline,
  consumer: DeployedConsumer,
  since: number,
  undeployed: readonly unknown[] = [],
): Subscription | undefined {
  const { steps, current, sources } = timeline
  const fn = current.find((step) => serves(step, consumer))
  const routes = routesTo(current, consumer.queueArn)
  if (fn === undefined || routes.length === 0) return undefined
  const periods = periodsOf(timeline, consumer, fn, undeployed)
  // Steps that were rolled back count here, because the function ran with their settings for a while.
  const states = steps.filter(
    (step) => !isRemoval(step) && (serves(step, consumer) || idOf(step) === idOf(fn)),
  )
  const sameInbox = states.slice(
    states.findLastIndex((step) => !serves(step, consumer) || inboxIn(step) !== inboxIn(fn)) + 1,
  )
  const memories = sameInbox
    .slice(
      Math.max(
        0,
        sameInbox.findLastIndex(({ deployment }) => endOf(deployment) < since),
      ),
    )
    .flatMap(({ variables }) => Number(variables?.[ENVIRONMENT.inboxTtlSeconds]) || [])
  const undelivered = routes.flatMap((route) => (route.consumer && route.targets[0]?.undeliveredArn) || [])
  return {
    ...consumer,
    undeliveredArns: [...new Set(undelivered)],
    patterns: periods.slice(0, 1).flatMap((today) => [...today.patterns, ...today.unprovenPatterns]),
    periods,
    sources,
    sameInboxSince: endOf((sameInbox[0] ?? states.at(-1) ?? fn).deployment),
    functionDeployments: [...new Set(states.map(({ deployment }) => deployment))].reverse(),
    shortestMemory: memories.length === 0 ? undefined : Math.min(...memories),
  }
}

function inboxIn(step: Step): string {
  return `${nameIn(step)} ${step.variables?.[ENVIRONMENT.inboxTableName]}`
}

/**
 * A change counts from the start of its deployment, because the same deployment's writer may go live first. A new
 * subscription counts from the end, because other code may have handled the events until then.
 */
function periodsOf(
  { steps, buses, current }: Timeline,
  consumer: DeployedConsumer,
  today: Step,
  undeployed: readonly unknown[],
): Period[] {
  const periods: Period[] = []
  const resources = new Map<string, Step>()
  let last: string | undefined
  for (const [deployment, its] of groupBy(steps, (step) => step.deployment)) {
    const before = [...resources.values()]
    const all = applied(resources, its)
    // Before a move it had the same name, and before a rename the same function.
    const fn =
      all.find((step) => serves(step, consumer)) ??
      all.find((step) => nameIn(step) === consumer.name || (nameIn(step) && idOf(step) === idOf(today)))
    const queueArn = fn && (queueIn(fn) ?? consumer.queueArn)
    const routes = routesTo(all, queueArn)
    const proven = routes.filter(({ isOn, bus }) => isOn && buses.has(bus))
    // A disabled rule stands in for one that the app only imports.
    const unproven = routes.filter((route) => proven.length === 0 || (route.isOn && !proven.includes(route)))
    const declared = declaredBy(all, fn, queueArn)
    const inbox = { name: fn && nameIn(fn), inboxTable: fn?.variables?.[ENVIRONMENT.inboxTableName] }
    const state = JSON.stringify([
      routes,
      inbox,
      declared.map((variables) => variables[ENVIRONMENT.subscribed]),
    ])
    if (state === last) continue
    last = state
    const isChange = (periods[0]?.patterns.length ?? 0) > 0 && proven.length > 0 && !isRolledBack(deployment)
    periods.unshift({
      from: isChange ? deployment.startedAt : endOf(deployment),
      patterns: proven.map(({ pattern }) => pattern),
      unprovenPatterns: [...unproven.map(({ pattern }) => pattern), ...(fn === undefined ? [] : undeployed)],
      handles: handlesIn(declared),
      isDeploying: deployment.endedAt === undefined,
      settledAt: endOf(deployment),
      ...inbox,
      isHandedOver: handedOver(before, current),
    })
  }
  return periods
}

type Variables = NonNullable<Step['variables']>

/** The handled types are in the function's variables, or in the keeper's if they don't fit. */
function declaredBy(all: readonly Step[], fn: Step | undefined, queueArn: string | undefined): Variables[] {
  const keeper =
    queueArn && all.find(({ variables }) => variables?.[ENVIRONMENT.keeperQueueName] === queueName(queueArn))
  return [fn, keeper || undefined].map((step) => step?.variables ?? {})
}

function handlesIn(declared: readonly Variables[]): Period['handles'] {
  return declared.map((variables) => parseSubscribed(variables).hasHandler).find(Boolean)
}

function handedOver(before: readonly Step[], current: readonly Step[]): Period['isHandedOver'] {
  const [formerTargets, targets] = [targetsIn(before), targetsIn(current)]
  return (event) => formerTargets(event).some((arn) => !targets(event).includes(arn))
}

/** Returns a function that names the targets that may act on an event, including those of the app's own rules. */
function targetsIn(all: readonly Step[]): (event: MatchedEvent) => string[] {
  const routes = all.flatMap(({ route }) => (route?.isOn ? route : []))
  const targets = routes.flatMap(({ pattern, targets: its }) =>
    its.map(({ arn = '' }) => {
      const fn = all.find((step) => queueIn(step) === arn)
      return { arn, pattern, handles: fn && handlesIn(declaredBy(all, fn, arn)) }
    }),
  )
  return (event) =>
    targets
      .filter(
        ({ pattern, handles }) =>
          matchPatterns([pattern], event) !== 'no' && handles?.(event.type ?? '') !== false,
      )
      .map(({ arn }) => arn)
}
