import { fileURLToPath } from 'node:url'
import { Duration } from 'aws-cdk-lib'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { defineConsumer } from 'serverless-outbox'
import { override } from '../../support/cdk/outbox-stack.js'
import { type OutboxCloudSetup, setUpOutboxCloud } from '../../support/cloud/outbox-cloud.js'
import { thingHappened } from '../../support/events.js'

export const PUT_EVENTS = { service: 'eventsv2', operation: 'PutEvents' } as const

interface CustomBusSetup extends OutboxCloudSetup {
  /** Commits one transaction. The event `a2` is version 2 of the aggregate `a`. */
  readonly commit: (...names: string[]) => Promise<void>
  /** The events of an aggregate, in the order in which the FIFO consumer's handler got them. */
  readonly handled: (aggregateId: string) => string[]
}

/**
 * Starts an outbox on a v2 bus, with a FIFO consumer as well as the ledger's queue. Tests invoke each sweep.
 *
 * @param relayVariables replace the relay's own, for settings that synth would refuse
 */
export async function setUpCustomBus(relayVariables: Record<string, string> = {}): Promise<CustomBusSetup> {
  const setup = await setUpOutboxCloud(
    () => ({ customEventBus: true, sweeper: { interval: Duration.hours(1) }, monitoring: false }),
    {},
    // One shard, so that all aggregates are neighbours. Records are shuffled, but a transaction is not split.
    { streams: { shards: 1, delayedTransactions: 0 } },
    (stack, outbox) => {
      for (const [name, value] of Object.entries(relayVariables))
        override(outbox.relayFunction, `Environment.Variables.${name}`, value)
      const code = Code.fromAsset(
        fileURLToPath(new URL('../../support/cloud/logging-handler', import.meta.url)),
      )
      const handler = new LambdaFunction(stack, 'Handler', {
        runtime: Runtime.NODEJS_26_X,
        handler: 'index.handler',
        code,
        timeout: Duration.seconds(30),
      })
      const ordered = defineConsumer('Ordered', { events: [thingHappened], effects: 'repeatable' })
      outbox.addConsumer(ordered, { handler, fifo: true })
    },
  )
  const { cloud, outbox, ledger } = setup
  return {
    ...setup,
    commit: async (...names) => {
      const events = names.map((text) =>
        thingHappened.create({
          aggregateId: text.slice(0, 1),
          aggregateVersion: Number(text.slice(1)),
          data: { text },
        }),
      )
      await outbox.transact((tx) => tx.publish(...events))
      for (const { eventId } of events) ledger.acknowledge(eventId)
    },
    handled: (aggregateId) =>
      cloud
        .logLines('Shop/Handler')
        .flatMap((line) => new RegExp(`handled (${aggregateId}\\d+)`).exec(line)?.[1] ?? []),
  }
}
