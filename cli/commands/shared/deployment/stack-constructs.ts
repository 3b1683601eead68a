// Recognises the outboxes and consumers among a stack's resources. The CDK makes a logical ID from the construct's path
// and a hash, so the parts of one construct share a prefix.

import type { StackResourceSummary } from '@aws-sdk/client-cloudformation'
import { CONSUMER_MARK, OUTBOX_MARK, PART, pathOf, withoutHash } from '../../../../lib/deployed-names.js'
import type { OutboxResources } from '../aws/find-outbox.js'
import { busName, outboxBuses } from '../aws/outbox-buses.js'
import type { StackContents } from '../aws/stack-contents.js'
import { queueName } from './consumer-queue.js'
import { RULE, SUBSCRIBER } from './deployed-route.js'

/** A consumer as its stack lists it. Any of its parts may have been deleted since. */
export interface ConsumerParts {
  readonly prefix: string
  readonly undeliveredQueueNames: readonly string[]
  readonly rule?: { readonly name: string; readonly bus: string }
  readonly subscriberArn?: string
}

/** A listed consumer, in relation to one outbox. */
export interface ConsumerConstruct {
  readonly prefix: string
  readonly parts: ConsumerParts
  /** The outbox whose construct contains the consumer, as it does by default. */
  readonly parent: 'this outbox' | 'another outbox' | 'none'
  readonly undeliveredQueueNames: readonly string[]
  /** Only if the rule is on the outbox's classic bus. */
  readonly ruleName?: string
  /** Only if the outbox has a v2 bus. The ARN does not show the subscriber's bus. */
  readonly subscriberArn?: string
}

export function listConsumerConstructs(stack: StackContents, outbox: OutboxResources): ConsumerConstruct[] {
  const { classic, custom } = outboxBuses(outbox)
  const outboxes = listPrefixes(stack, OUTBOX_MARK)
  const sweeper = stack.resources.find((one) => one.PhysicalResourceId === outbox.sweeperFunctionName)
  const thisOutbox = sweeper && findInnermost(outboxes, sweeper.LogicalResourceId)
  return listConsumerParts(stack).map((parts) => {
    const { prefix, undeliveredQueueNames, rule, subscriberArn } = parts
    const parent = findInnermost(outboxes, prefix)
    return {
      prefix,
      parts,
      parent: parent === undefined ? 'none' : parent === thisOutbox ? 'this outbox' : 'another outbox',
      undeliveredQueueNames,
      ruleName:
        rule && classic !== undefined && busName(rule.bus) === busName(classic) ? rule.name : undefined,
      subscriberArn: custom === undefined ? undefined : subscriberArn,
    }
  })
}

export function listConsumerParts(stack: StackContents): ConsumerParts[] {
  const consumers = listPrefixes(stack, CONSUMER_MARK)
  return consumers.filter(Boolean).map((prefix) => {
    const queueUrls = stack.physicalIds(
      'AWS::SQS::Queue',
      ({ LogicalResourceId = '' }) => CONSUMER_MARK.exec(LogicalResourceId)?.[1] === prefix,
    )
    // A rule's physical ID is `<bus>|<rule>`, or only the name.
    const [ruleName, bus = 'default'] =
      stack.physicalIds(RULE, isPart(prefix, PART.rule))[0]?.split('|').reverse() ?? []
    const [subscriberArn] = stack.physicalIds(
      SUBSCRIBER,
      (one) => findInnermost(consumers, one.LogicalResourceId) === prefix,
    )
    const rule = ruleName === undefined ? undefined : { name: ruleName, bus }
    return { prefix, undeliveredQueueNames: queueUrls.map(queueName), rule, subscriberArn }
  })
}

/** The prefix of each construct that has a resource with this mark. */
export function listPrefixes({ resources }: StackContents, mark: RegExp): string[] {
  return [
    ...new Set(resources.flatMap(({ LogicalResourceId = '' }) => mark.exec(LogicalResourceId)?.[1] ?? [])),
  ]
}

/** The longest of the prefixes that the logical ID starts with. */
export function findInnermost(prefixes: readonly string[], logicalId: string = ''): string | undefined {
  return prefixes.filter((prefix) => logicalId.startsWith(prefix)).sort((a, b) => b.length - a.length)[0]
}

export type ResourceTest = (resource: StackResourceSummary) => boolean

export function isPart(prefix: string, part: string): ResourceTest {
  return ({ LogicalResourceId, ResourceStatus = '' }) =>
    !ResourceStatus.startsWith('DELETE_') && withoutHash(LogicalResourceId) === pathOf(prefix, part)
}
