// Finds the stacks that can have a consumer which the bus no longer leads to. These are the outbox's stack and its
// parents, the stacks that the user or the outbox names, and the stack of each consumer's alarm whose queue has no rule.
// The search lists resources, so it takes no longer in a stack with many deployments.

import { systemClock } from '../../../../lib/util/clock.js'
import { ignoreDenials } from '../../denied-reads.js'
import { goOnIfDenied, isDenied } from '../../errors.js'
import type { ConsumerOptions } from '../../options.js'
import { isNoStack, type StackContents } from '../aws/stack-contents.js'
import { findParentStacks } from './app-stacks.js'
import type { Deployment } from './deployment.js'
import { parseNamedStacks } from './named-stacks.js'
import { parseStackName } from './stack-history.js'

export type StackOptions = Pick<ConsumerOptions, 'stack' | 'consumerStack'>

/**
 * Why a stack is searched.
 *
 * - `named`: the user, the outbox, or an alarm with the outbox's name points to the stack.
 * - `parent`: the outbox's stack is nested in this one.
 * - `possible`: the stack has a consumer's alarm that names no outbox, so the stack may be any app's.
 */
export type StackRelation = 'named' | 'parent' | 'possible'

export interface ConsumerStack {
  readonly name: string
  readonly relation: StackRelation
  /** The stack itself, and the nested stacks that the role may list. */
  readonly contents: readonly StackContents[]
}

/** A place that could not be searched. That does not mean that a consumer is there. */
export interface Unsearched {
  /** For the user, such as `stack Mailing`. */
  readonly place: string
  /** Absent if the search failed before it knew the stack. */
  readonly stack?: string
  readonly error: unknown
}

export interface ConsumerStacks {
  readonly stacks: readonly ConsumerStack[]
  readonly unsearched: readonly Unsearched[]
}

/** A role need not have access to a stack that nothing ties to the outbox's consumers. */
export function isWorthReporting(relation: StackRelation, error: unknown): boolean {
  return relation === 'named' || !isDenied(error)
}

/**
 * Never throws. Finds nothing if the outbox's stack is not known.
 *
 * @param connectedQueues the names of the consumers' queues that the bus leads to
 */
export async function findStacksToSearch(
  deployment: Deployment,
  connectedQueues: readonly string[],
  options: StackOptions,
): Promise<ConsumerStacks> {
  const { outbox } = deployment
  const search = new StackSearch(deployment)
  for (const name of [outbox.stack, options.stack, options.consumerStack])
    if (name !== undefined) await search.add(name, 'named')
  if (outbox.stack !== undefined) {
    const parents = await findParentStacks(outbox, (id) => search.addOwner(id, 'parent'))
    for (const name of parseNamedStacks(outbox).names) await search.addIfDeployed(name)
    await search.followAlarms(
      connectedQueues,
      [outbox.stack, options.stack ?? outbox.stack, ...parents].map(parseStackName),
    )
  }
  return { stacks: search.stacks, unsearched: search.unsearched }
}

/** Lists one stack at a time, because CloudFormation throttles early. */
class StackSearch {
  readonly stacks: ConsumerStack[] = []
  readonly unsearched: Unsearched[] = []
  readonly #deployment: Deployment

  constructor(deployment: Deployment) {
    this.#deployment = deployment
  }

  async add(name: string, relation: StackRelation): Promise<void> {
    if (this.#isListed(name) || this.unsearched.some(({ stack }) => stack === name)) return
    try {
      const root = await ignoreDenials(() => this.#deployment.stack(name), relation !== 'named')
      const nested = (await root.nested()).stacks.filter((stack) => !this.#isListed(stack.name))
      this.stacks.push({ name, relation, contents: [root, ...nested] })
    } catch (error) {
      this.#report(relation, { place: `stack ${name}`, stack: name, error })
    }
  }

  /** The right to list a stack comes with its deployment. Until then, `grantOnCall` can only ask for its events. */
  async addIfDeployed(name: string): Promise<void> {
    const { stack, history } = this.#deployment
    try {
      if ((await ignoreDenials(() => stack(name)).catch(goOnIfDenied)) === undefined)
        await history(name, { now: systemClock.now(), pageLimit: 'glance' })
    } catch (error) {
      if (isNoStack(error)) return
    }
    await this.add(name, 'named')
  }

  /** The bus and the outbox's variables lead to the app's own consumers, so this looks only for other apps' stacks. */
  async followAlarms(connectedQueues: readonly string[], outboxStacks: readonly string[]): Promise<void> {
    const { alarms: readAlarms, outbox } = this.#deployment
    const alarms = await ignoreDenials(readAlarms).catch((error: unknown) =>
      this.#report('named', { place: "other apps' stacks", error }),
    )
    if (alarms === undefined) return
    const anonymous = alarms.ofOtherQueues(connectedQueues, [])
    for (const alarm of alarms.ofOtherQueues(connectedQueues, outboxStacks, outbox.name))
      if (!this.#listed().some((stack) => stack.physicalIds('AWS::CloudWatch::Alarm').includes(alarm)))
        await this.addOwner(alarm, anonymous.includes(alarm) ? 'possible' : 'named')
  }

  /** Adds the stack that has this resource, and returns that stack's ID. */
  async addOwner(physicalId: string, relation: StackRelation): Promise<string | undefined> {
    const stackId = await ignoreDenials(() => this.#deployment.owningStack(physicalId)).catch(
      (error: unknown) => this.#report(relation, { place: `the stack of ${physicalId}`, error }),
    )
    if (stackId !== undefined) await this.add(parseStackName(stackId), relation)
    return stackId
  }

  #report(relation: StackRelation, failure: Unsearched): undefined {
    if (isWorthReporting(relation, failure.error)) this.unsearched.push(failure)
  }

  #listed(): StackContents[] {
    return this.stacks.flatMap(({ contents }) => contents)
  }

  #isListed(name: string): boolean {
    return this.#listed().some((stack) => parseStackName(stack.name) === parseStackName(name))
  }
}
