// Finds the consumer that `--to` names.

import type { ReplayPlan } from '../../replay/replay-plan.js'
import { CliError } from '../errors.js'
import type { ConsumerAddress } from '../shared/deployment/consumer.js'
import { type ConsumerQueue, isSameQueue, queueName } from '../shared/deployment/consumer-queue.js'
import { listMappingIds } from '../shared/deployment/consumers-in-stack.js'
import type { Deployment } from '../shared/deployment/deployment.js'
import type { Subscription } from '../shared/deployment/expected-delivery.js'
import { namedQueue } from '../shared/deployment/find-consumers.js'
import { readSubscriptions } from '../shared/deployment/subscriptions.js'
import type { ReplayOptions } from './options.js'

export interface NamedConsumer {
  readonly queue: ConsumerQueue
  readonly address: ConsumerAddress
  /** How the plan names it. */
  readonly to: NonNullable<ReplayPlan['consumer']>
}

/** Undefined for a replay to the bus. A resumed replay goes where its plan says. @throws CliError, the SDK's error */
export async function findNamedConsumer(
  deployment: Deployment,
  options: ReplayOptions,
  resumed: ReplayPlan | undefined,
): Promise<NamedConsumer | undefined> {
  const given = { name: options.to, stack: options.consumerStack, queueUrl: options.toQueue }
  const wanted = resumed === undefined ? given : resumed.consumer
  if (wanted?.name === undefined) return undefined
  const where = { ...options, consumerStack: wanted.stack || undefined, toQueue: wanted.queueUrl }
  const { queue, arn, stack = '' } = await namedQueue(deployment, wanted.name, where)
  const { queueUrl } = stack === '' ? queue : wanted
  const mappingIds = stack === '' ? [] : await listMappingIds(deployment, stack)
  return {
    queue,
    address: { name: wanted.name, queueArn: arn, mappingIds },
    to: { name: wanted.name, stack, ...(queueUrl !== undefined && { queueUrl }) },
  }
}

/** @param since ISO 8601. @throws CliError when the subscription is unknown, the SDK's error */
export async function readSubscription(
  deployment: Deployment,
  { to: { name, stack }, queue: { queueUrl } }: NamedConsumer,
  since: string | undefined,
  now: number,
): Promise<Subscription> {
  const search = {
    now,
    since: Date.parse(since ?? '') || 0,
    consumer: name,
    consumerStack: stack || undefined,
  }
  const { subscriptions, unread } = await readSubscriptions(deployment, search)
  const subscription = subscriptions.find(({ queueArn }) => isSameQueue(queueArn, queueUrl))
  if (subscription !== undefined) return subscription
  throw (
    unread[0]?.error ??
    new CliError(`Found no subscription of ${name} for queue ${queueName(queueUrl)}. Check --to-queue`)
  )
}
