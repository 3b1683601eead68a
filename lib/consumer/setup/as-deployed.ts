// A function and its construct can come from different commits, or from different settings. This compares them.

import { ENVIRONMENT, isInLambda } from '../../environment.js'
import { OutboxError } from '../../errors.js'
import type { ConsumerSettings } from './consumer-settings.js'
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
  const fix = 'pass it to `createConsumer`, or remove it from the construct'
  // Check the TTL variable and not the table name, because tests set the table name for all consumers in the process.
  if (environment[ENVIRONMENT.inboxTtlSeconds] !== undefined && inbox === undefined)
    throw differs('inbox', 'present', 'nothing', fix)
  if (environment[ENVIRONMENT.holdDeadlineSeconds] !== undefined && hold === undefined)
    throw differs('hold', 'present', 'nothing', fix)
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

export function differs(path: string, expected: string, got: string | undefined, fix: string): OutboxError {
  return new OutboxError(
    'INVALID_CONFIGURATION',
    `Expected \`${path}\` to be \`${expected}\` to match this consumer's construct, got \`${got}\`: ${fix}`,
    { path },
  )
}
