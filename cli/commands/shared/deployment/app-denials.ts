// Notes the denials that concern the outbox's own app, and leaves out those about another team's consumers and stacks.
// Without an outbox, a command sees only the stack that it was given.

import { consumerIn } from '../../../../lib/deployed-names.js'
import { findDeniedAction, noteDenial } from '../../denied-reads.js'
import type { OutboxResources } from '../aws/find-outbox.js'
import { outboxBuses } from '../aws/outbox-buses.js'
import { listAppStacks } from './app-stacks.js'
import { queueName } from './consumer-queue.js'
import type { Account } from './deployment.js'
import type { ConsumerRoute, UnreadRoute } from './routes.js'
import { listConsumerParts } from './stack-constructs.js'
import { normalizePhysicalId } from './stack-histories.js'
import { parseStackName } from './stack-history.js'
import type { Unsearched } from './stacks-to-search.js'

type AppScope = Account & { readonly outbox?: OutboxResources }

/** Notes a denial if the consumer is the app's. Never throws, and makes no call for any other error. */
export async function noteConsumerDenial(
  scope: AppScope,
  consumer: ConsumerRoute | UnreadRoute,
  error: unknown,
): Promise<void> {
  if (findDeniedAction(error) !== undefined && (await isConsumerInApp(scope, consumer))) noteDenial(error)
}

/** Notes each denial that concerns one of the app's stacks. Never throws. */
export async function noteStackDenials(scope: AppScope, failures: readonly Unsearched[]): Promise<void> {
  for (const { stack, error } of failures) {
    if (stack === undefined || findDeniedAction(error) === undefined) continue
    const { listed, unlisted } = await listAppStacks(scope)
    const names = [...listed.map(({ name }) => parseStackName(name)), ...unlisted]
    if (names.includes(parseStackName(stack))) noteDenial(error)
  }
}

async function isConsumerInApp(scope: AppScope, consumer: ConsumerRoute | UnreadRoute): Promise<boolean> {
  const { outbox } = scope
  if (outbox === undefined) return true
  const { listed, unlisted } = await listAppStacks(scope)
  const parts = listed.flatMap(listConsumerParts)
  // Only what a stack has listed has no ID. A subscriber that cannot be read need not be a consumer's.
  if ('error' in consumer)
    return (
      consumer.id === undefined ||
      parts.some(({ rule, subscriberArn }) => [rule?.name, subscriberArn].includes(consumer.id))
    )
  const queues = consumer.undeliveredArns.map(queueName)
  if (parts.some(({ undeliveredQueueNames }) => undeliveredQueueNames.some((one) => queues.includes(one))))
    return true
  if (unlisted.length === 0) return false
  const stacks = await findRuleStacks(scope, outbox, consumer).catch(() => [])
  return stacks.some((stack) => unlisted.includes(stack))
}

/** @throws the SDK's error */
async function findRuleStacks(
  account: Account,
  outbox: OutboxResources,
  { name, queueArn }: ConsumerRoute,
): Promise<string[]> {
  const { classic } = outboxBuses(outbox)
  const bus = account.bus(classic)
  const stacks: string[] = []
  for (const rule of await bus.rules()) {
    if (consumerIn(rule.Description) !== name) continue
    if (!(await bus.targets(rule)).some(({ Arn }) => Arn === queueArn)) continue
    const stackId = await account.owningStack(normalizePhysicalId(`${classic}|${rule.Name}`))
    if (stackId !== undefined) stacks.push(parseStackName(stackId))
  }
  return stacks
}
