// The stacks of the outbox's own app: the outbox's stack with its parents, the stacks that the outbox names, and all that
// are nested in those. Without an outbox, a command sees only the stack that it was given, so everything is the app's.

import type { Rule, Target } from '@aws-sdk/client-eventbridge'
import { consumerIn } from '../../../../lib/deployed-names.js'
import { type AppPart, ignoreDenials } from '../../denied-reads.js'
import type { Subscriber } from '../aws/custom-bus.js'
import type { OutboxResources } from '../aws/find-outbox.js'
import { normalizePhysicalId, outboxBuses } from '../aws/outbox-buses.js'
import type { StackContents } from '../aws/stack-contents.js'
import type { ConsumerAddress } from './consumer.js'
import { isSameQueue } from './consumer-queue.js'
import { RULE } from './deployed-route.js'
import { parseNamedStacks } from './named-stacks.js'
import { listConsumerParts } from './stack-constructs.js'
import { parseStackName } from './stack-history.js'

/** A part of `Deployment`, whose file imports this one. */
interface AppScope {
  readonly outbox?: OutboxResources
  readonly stack: (name: string) => Promise<StackContents>
  readonly owningStack: (physicalId: string) => Promise<string | undefined>
  readonly accountSubscribers: () => Promise<readonly Subscriber[]>
  readonly bus: (name: string | undefined) => {
    rules(): Promise<readonly Rule[]>
    targets(rule: Rule): Promise<readonly Target[]>
  }
}

interface AppStacks {
  readonly listed: readonly StackContents[]
  /** The names of the stacks that could not be listed. */
  readonly unlisted: readonly string[]
}

/** After a failed look-up, the part may be the app's, so the answer is true. Never throws. */
export async function isInApp(scope: AppScope, part: AppPart): Promise<boolean> {
  const { outbox } = scope
  if (outbox === undefined) return true
  const { listed, unlisted } = await listAppStacks(scope)
  if ('stack' in part)
    return [...listed.map(({ name }) => parseStackName(name)), ...unlisted].includes(
      parseStackName(part.stack),
    )
  if (listed.some((stack) => hasPart(stack, part))) return true
  if (unlisted.length === 0) return false
  const isInUnlisted = await ignoreDenials(async () => {
    for (const id of 'routeId' in part ? [part.routeId] : await findRouteIds(scope, outbox, part))
      if (unlisted.includes(parseStackName((await scope.owningStack(id)) ?? ''))) return true
    return false
  }).catch(() => undefined)
  return isInUnlisted ?? true
}

/** Only a consumer's subscriber counts, because no grant covers any other. */
function hasPart(stack: StackContents, part: Exclude<AppPart, { stack: string }>): boolean {
  return 'routeId' in part
    ? stack.physicalIds(RULE).map(normalizePhysicalId).includes(part.routeId) ||
        listConsumerParts(stack).some(({ subscriberArn }) => subscriberArn === part.routeId)
    : stack.physicalIds('AWS::SQS::Queue').some((url) => isSameQueue(url, part.queueArn))
}

/** The physical IDs of a consumer's rules and subscribers. @throws the SDK's error */
async function findRouteIds(
  account: AppScope,
  outbox: OutboxResources,
  { name, queueArn }: ConsumerAddress,
): Promise<string[]> {
  const { classic, custom } = outboxBuses(outbox)
  const bus = account.bus(classic)
  const subscribers = custom === undefined ? [] : await account.accountSubscribers()
  const ids = subscribers.filter(({ targetArn }) => targetArn === queueArn).map(({ arn }) => arn)
  for (const rule of await bus.rules())
    if (
      consumerIn(rule.Description) === name &&
      (await bus.targets(rule)).some(({ Arn }) => Arn === queueArn)
    )
      ids.push(normalizePhysicalId(`${classic}|${rule.Name}`))
  return ids
}

/** Never throws. Lists one stack at a time, because CloudFormation throttles early. */
async function listAppStacks(scope: AppScope): Promise<AppStacks> {
  const [listed, unlisted]: [StackContents[], string[]] = [[], []]
  for (const name of await findOuterStacks(scope)) {
    const root = await ignoreDenials(() => scope.stack(name)).catch(() => undefined)
    const nested = root && (await ignoreDenials(() => root.nested()).catch(() => undefined))
    if (root && nested) listed.push(root, ...nested.stacks)
    unlisted.push(...(nested?.denied ?? [name]))
  }
  return { listed, unlisted }
}

async function findOuterStacks({ outbox, owningStack }: AppScope): Promise<Set<string>> {
  if (outbox?.stack === undefined) return new Set()
  const parents = await findParentStacks(outbox, (id) =>
    ignoreDenials(() => owningStack(id)).catch(() => undefined),
  )
  return new Set([parseStackName(outbox.stack), ...parents, ...parseNamedStacks(outbox).names])
}

/** The names of the stacks that the outbox is in, innermost first. */
export async function findParentStacks(
  outbox: OutboxResources,
  findOwner: AppScope['owningStack'],
): Promise<string[]> {
  const names: string[] = []
  let child = outbox.sweeperFunctionName
  while (child !== undefined) {
    child = await findOwner(child)
    if (child === undefined || names.includes(parseStackName(child))) break
    names.push(parseStackName(child))
  }
  return names
}
