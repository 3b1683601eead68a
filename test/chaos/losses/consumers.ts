import { Duration, Stack } from 'aws-cdk-lib'
import { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import { CfnSchedule } from 'aws-cdk-lib/aws-scheduler'
import type { ConsumerRetryProps } from 'serverless-outbox/cdk'
import { addChaosConsumer, type ConsumerPaths, pathsOf } from '../consumers.js'
import { CONSUMERS, type ConsumerName } from '../protocol.js'
import type { AddTargets, ChaosStack } from '../stack.js'

/** `Hold` takes the events of one aggregate type only. */
export const REMINDED: readonly ConsumerName[] = CONSUMERS.filter((name) => name !== 'Hold')

/** The consumer that a deployment adds in a healthy hour. */
export const ADDED = 'Added'

/** The second stack. Only `Hold` is in it: a consumer there is not owed the reminders of a writer that goes first. */
const TEAM = 'Team'

export function locate(name: string): ConsumerPaths {
  return pathsOf(name, name, name === 'Hold' ? TEAM : undefined)
}

const FAST_RETRY: ConsumerRetryProps = { backoffBase: Duration.seconds(30), backoffCap: Duration.minutes(2) }
const SLOW_RETRY: ConsumerRetryProps = { backoffBase: Duration.minutes(5), backoffCap: Duration.minutes(5) }

/** Every other seed has an archive, whose rows have no TTL. */
export function lossesStack(seed: number): Omit<ChaosStack, 'bus'> {
  const props = { sweeper: { interval: Duration.minutes(5) }, archive: seed % 2 === 0 }
  return { props, addTargets: addRelease(1) }
}

/** The second release adds the type `Reminder` to the writer and the consumers, and its writer goes live first. */
export function addRelease(release: 1 | 2, retry: ConsumerRetryProps = FAST_RETRY): AddTargets {
  return async (outbox, bundle) => {
    const writer = Stack.of(outbox).node.findChild('Writer') as LambdaFunction
    writer.addEnvironment('RELEASE', String(release))
    for (const name of CONSUMERS) {
      const scope = name === 'Hold' ? new Stack(outbox.node.root, TEAM) : undefined
      await addChaosConsumer(outbox, bundle, name, {
        scope,
        retry,
        hold: { retryAfter: Duration.minutes(2) },
        takesReminders: release === 2 && REMINDED.includes(name),
        keepsTotal: name === 'Standard',
      })
      if (scope === undefined) outbox.node.findChild(name).node.addDependency(writer)
    }
  }
}

/** Each invocation takes real time. */
export const RARE_SWEEPS: ChaosStack['props'] = { sweeper: { interval: Duration.hours(1) } }

/**
 * The second release with fewer retries and fewer runs of the keepers, so that days pass quickly. Another `build` gives
 * every function in both stacks a new version.
 */
export function addHourlyRelease(build: number, { hasAdded = false } = {}): AddTargets {
  return async (outbox, bundle) => {
    const retry = SLOW_RETRY
    await addRelease(2, retry)(outbox, bundle)
    if (hasAdded)
      await addChaosConsumer(outbox, bundle, 'Standard', {
        id: ADDED,
        prefix: ADDED,
        consumerName: ADDED,
        retry,
      })
    for (const construct of outbox.node.root.node.findAll()) {
      if (construct instanceof LambdaFunction) construct.addEnvironment('BUILD', String(build))
      if (construct instanceof CfnSchedule && construct.node.path.includes('KeeperSchedule'))
        construct.scheduleExpression = 'rate(1 day)'
    }
  }
}
