import { Duration, Stack } from 'aws-cdk-lib'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import { CfnSchedule } from 'aws-cdk-lib/aws-scheduler'
import type { ConsumerRetryProps } from 'serverless-outbox/cdk'
import { addChaosConsumer } from '../consumers.js'
import { CONSUMERS, type ConsumerName } from '../protocol.js'
import type { AddTargets, ChaosStack } from '../stack.js'

/** `Hold` takes the events of one aggregate type only. */
export const REMINDED: readonly ConsumerName[] = CONSUMERS.filter((name) => name !== 'Hold')

/** The consumer that a deployment adds on the second night. */
export const ADDED = 'Added'

const FAST_RETRY: ConsumerRetryProps = { backoffBase: Duration.seconds(30), backoffCap: Duration.minutes(2) }
const SLOW_RETRY: ConsumerRetryProps = { backoffBase: Duration.minutes(5), backoffCap: Duration.minutes(5) }

/** `verify` reads the rows in another way with an archive, so every other seed has one. */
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
      await addChaosConsumer(outbox, bundle, name, {
        retry,
        hold: { retryAfter: Duration.minutes(2) },
        takesReminders: release === 2 && REMINDED.includes(name),
        keepsTotal: name === 'Standard',
      })
      outbox.node.findChild(name).node.addDependency(writer)
    }
  }
}

/** Turns the nightly check on. Sweeps become rare, because each invocation takes real time. */
export function nightlyProps(checkAt: number): ChaosStack['props'] {
  const timeOfDay = new Date(checkAt).toISOString().slice(11, 16)
  return { verify: { timeOfDay }, sweeper: { interval: Duration.hours(1) } }
}

/** The second release with fewer retries and fewer runs of the keepers, so that days pass quickly. */
export function addNightlyRelease({ hasAdded }: { readonly hasAdded: boolean }): AddTargets {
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
    for (const construct of outbox.node.findAll())
      if (construct instanceof CfnSchedule && construct.node.path.includes('KeeperSchedule'))
        construct.scheduleExpression = 'rate(1 day)'
  }
}
