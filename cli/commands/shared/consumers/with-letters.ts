import { systemClock } from '../../../../lib/util/clock.js'
import type { ConsumerOptions } from '../../options.js'
import type { ExitCode, Terminal } from '../../terminal.js'
import type { AwsClients } from '../aws/clients.js'
import type { OutboxResources } from '../aws/find-outbox.js'
import type { Consumer } from '../deployment/consumer.js'
import {
  createConsumerScope,
  createDeployment,
  type Deployment,
  type Scope,
} from '../deployment/deployment.js'
import { namedConsumer } from '../deployment/find-consumers.js'
import { findCustomBus, findOwnOrForeign } from '../deployment/foreign-consumers.js'
import { withOutbox } from '../with-outbox.js'
import { DeadLetters } from './dead-letters.js'

/** Finds the outbox and its consumer, and runs `work` on the consumer's dead letters. */
export function withLetters(
  name: string,
  options: ConsumerOptions,
  terminal: Terminal,
  work: (source: DeadLetters, deployment: Deployment) => Promise<ExitCode>,
): Promise<ExitCode> {
  const run = async (clients: AwsClients, outbox: OutboxResources): Promise<ExitCode> => {
    const deployment = createDeployment(clients, outbox)
    const consumer = await namedConsumer(deployment, name, options)
    return useLetters(deployment, consumer, options, (source) => work(source, deployment))
  }
  // The outbox's rows cannot tell how to split `--aggregate`, because they may have expired.
  return withOutbox({ ...options, aggregate: undefined }, terminal, run)
}

/** Like `withLetters`, for work that needs no table. So the consumer can also be a foreign one. */
export function withAnyLetters(
  name: string,
  options: ConsumerOptions,
  terminal: Terminal,
  work: (source: DeadLetters, outbox: OutboxResources | undefined) => Promise<ExitCode>,
): Promise<ExitCode> {
  const run = async (scope: Scope): Promise<ExitCode> =>
    useLetters(scope, await findOwnOrForeign(scope, name, options), options, (source) =>
      work(source, scope.outbox),
    )
  return withOutbox(
    { ...options, aggregate: undefined },
    terminal,
    (clients, outbox) => run(createDeployment(clients, outbox)),
    {
      withoutOutbox: (clients, stack) => run(createConsumerScope(clients, stack)),
    },
  )
}

async function useLetters(
  scope: Scope,
  consumer: Consumer,
  options: ConsumerOptions,
  work: (source: DeadLetters) => Promise<ExitCode>,
): Promise<ExitCode> {
  const { foreignStack, isFifo, bucket } = consumer
  // The bus only matters for the FIFO groups of letters in the bucket.
  const eventBusArn =
    foreignStack !== undefined && isFifo && bucket !== undefined
      ? await findCustomBus(scope, foreignStack, consumer)
      : scope.outbox?.eventBusArn
  const source = new DeadLetters(scope.clients, consumer, { ...options, eventBusArn }, systemClock)
  try {
    return await work(source)
  } finally {
    source.close()
  }
}
