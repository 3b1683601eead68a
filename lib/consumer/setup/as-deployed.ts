// A function and its construct can come from different commits, or from different settings. This compares them.

import { ENVIRONMENT, isInLambda } from '../../environment.js'
import { OutboxError } from '../../errors.js'
import type { ConsumerSettings } from './consumer-settings.js'
import { type ConsumerDefinition, orderedAggregateType } from './define-consumer.js'
import type { Environment } from './read-environment.js'
import { unreachableHandlerWarnings } from './subscribed.js'

/**
 * Checks that the handler's options match the construct's props. Otherwise, a consumer could silently fail to
 * deduplicate or hold events, or lack a permission when the first event arrives.
 *
 * @throws OutboxError INVALID_CONFIGURATION naming the option
 */
export function assertAsDeployed(
  { inbox, hold }: Pick<ConsumerSettings, 'inbox' | 'hold'>,
  environment: Environment,
): void {
  const effects = environment[ENVIRONMENT.inboxEffects]
  if (effects !== undefined && inbox?.effects !== effects)
    throw differs(
      'inbox.effects',
      effects,
      inbox?.effects,
      'give `createConsumer` and the construct the same inbox',
    )
  // Check the TTL variable and not the table name, because tests set the table name for all consumers in the process.
  const isDeployedWithInbox = environment[ENVIRONMENT.inboxTtlSeconds] !== undefined
  if (isDeployedWithInbox && inbox === undefined)
    throw differs(
      'inbox',
      'present',
      'nothing',
      'pass it to `createConsumer`, or remove it from the construct',
    )
  const isDeployedToHold = environment[ENVIRONMENT.holdDeadlineSeconds] !== undefined
  if (isDeployedToHold && hold === undefined)
    throw differs(
      'hold',
      'present',
      'nothing',
      'pass it to `createConsumer`, or remove it from the construct',
    )
}

/** @throws OutboxError INVALID_CONFIGURATION if the construct was given another definition */
export function assertDefinitionAsDeployed(definition: ConsumerDefinition, environment: Environment): void {
  // A test, or a stack that was written by hand, sets only the variables that it needs.
  if (!isUnderConstruct(environment)) return
  const { name, effects, order } = definition
  const fix =
    'pass the same definition to `addConsumer` and to `createConsumer`, and deploy both. Give each consumer a module of its own'
  // The older form's construct has no definition.
  const deployedName = environment[ENVIRONMENT.consumerDefinition] ?? name
  if (name !== deployedName) throw differs('definition.name', deployedName, name, fix)
  const hasInbox = environment[ENVIRONMENT.inboxTableName] !== undefined
  // The older form's construct need not say which kind of inbox it has.
  const anyInbox = effects === 'repeatable' ? 'transaction` or `outside' : effects
  const deployed = hasInbox ? (environment[ENVIRONMENT.inboxEffects] ?? anyInbox) : 'repeatable'
  if (effects !== deployed) throw differs('effects', deployed, effects, fix)
  const holds = environment[ENVIRONMENT.holdDeadlineSeconds] !== undefined
  if (holds !== (orderedAggregateType(definition) !== undefined))
    throw differs('order', holds ? 'an order that waits' : 'no order that waits', JSON.stringify(order), fix)
}

function isUnderConstruct(environment: Environment): boolean {
  const queueArn =
    environment[ENVIRONMENT.partialResponsesQueueArn] ?? environment[ENVIRONMENT.consumerQueueArn]
  return isInLambda(environment) && queueArn !== undefined
}

/** The parts of the guarantee that this deployment lacks, although the function can run. */
export function deploymentWarnings(
  { subscriptions, expectsRetries }: ConsumerSettings,
  environment: Environment,
): string[] {
  const lacksRetry = isInLambda(environment) && environment[ENVIRONMENT.retryGiveUpSeconds] === undefined
  return [
    ...unreachableHandlerWarnings(subscriptions, environment),
    ...(expectsRetries && lacksRetry ? [NO_RETRIES] : []),
  ]
}

const NO_RETRIES: string =
  'This consumer was deployed without retries, so a failing event is given up after a few tries, and its dead letter ' +
  'expires. Pass the definition to `addConsumer` or `OutboxConsumer` as well'

function differs(path: string, expected: string, got: string | undefined, fix: string): OutboxError {
  return new OutboxError(
    'INVALID_CONFIGURATION',
    `Expected \`${path}\` to be \`${expected}\` to match this consumer's construct, got \`${got}\`: ${fix}`,
    { path },
  )
}
