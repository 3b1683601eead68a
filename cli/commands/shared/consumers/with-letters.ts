import { systemClock } from '../../../../lib/util/clock.js'
import type { ConsumerOptions } from '../../options.js'
import type { ExitCode, Terminal } from '../../terminal.js'
import type { AwsClients } from '../aws/clients.js'
import type { OutboxResources } from '../aws/find-outbox.js'
import { createDeployment } from '../deployment/deployment.js'
import { namedConsumer } from '../deployment/find-consumers.js'
import { withOutbox } from '../with-outbox.js'
import { DeadLetters } from './dead-letters.js'

/** Finds the outbox and its consumer, and runs `work` on the consumer's dead letters. */
export function withLetters(
  name: string,
  options: ConsumerOptions,
  terminal: Terminal,
  work: (source: DeadLetters, outbox: OutboxResources) => Promise<ExitCode>,
): Promise<ExitCode> {
  const run = async (clients: AwsClients, outbox: OutboxResources): Promise<ExitCode> => {
    const consumer = await namedConsumer(createDeployment(clients, outbox), name, options)
    const source = new DeadLetters(
      clients,
      consumer,
      { ...options, eventBusArn: outbox.eventBusArn },
      systemClock,
    )
    try {
      return await work(source, outbox)
    } finally {
      source.close()
    }
  }
  // The outbox's rows cannot tell how to split `--aggregate`, because they may have expired.
  return withOutbox({ ...options, aggregate: undefined }, terminal, run)
}
