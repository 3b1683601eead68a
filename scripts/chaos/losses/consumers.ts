import { Duration, Stack } from 'aws-cdk-lib'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import { addChaosConsumer } from '../consumers.js'
import { CONSUMERS, type ConsumerName } from '../protocol.js'
import type { AddTargets, ChaosStack } from '../stack.js'

/** `Hold` takes the events of one aggregate type only. */
export const REMINDED: readonly ConsumerName[] = CONSUMERS.filter((name) => name !== 'Hold')

/** `verify` reads the rows in another way with an archive, so every other seed has one. */
export function lossesStack(seed: number): Omit<ChaosStack, 'bus'> {
  const props = { sweeper: { interval: Duration.minutes(5) }, archive: seed % 2 === 0 }
  return { props, addTargets: addRelease(1) }
}

/** The second release adds the type `Reminder` to the writer and the consumers, and its writer goes live first. */
export function addRelease(release: 1 | 2): AddTargets {
  return async (outbox, bundle) => {
    const writer = Stack.of(outbox).node.findChild('Writer') as LambdaFunction
    writer.addEnvironment('RELEASE', String(release))
    for (const name of CONSUMERS) {
      await addChaosConsumer(outbox, bundle, name, {
        retry: { backoffBase: Duration.seconds(30), backoffCap: Duration.minutes(2) },
        hold: { retryAfter: Duration.minutes(2) },
        takesReminders: release === 2 && REMINDED.includes(name),
        keepsTotal: name === 'Standard',
      })
      outbox.node.findChild(name).node.addDependency(writer)
    }
  }
}
