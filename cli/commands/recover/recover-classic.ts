import { systemClock } from '../../../lib/util/clock.js'
import { CliError } from '../errors.js'
import type { Operation } from '../operation.js'
import { inlineCommand } from '../printed-command.js'
import { queueDepth, queueUrl } from '../shared/aws/queues.js'
import type { Consumer } from '../shared/deployment/consumer.js'
import { queueName } from '../shared/deployment/consumer-queue.js'
import { createDeployment, type Deployment } from '../shared/deployment/deployment.js'
import { findConsumers, namedConsumer } from '../shared/deployment/find-consumers.js'
import { repeatsFor } from '../shared/outcomes/repeats.js'
import { moveFromQueue } from './move-letters.js'
import type { Recovered, RecoverPlan, RecoverRun } from './recover.js'
import { Tally } from './tally.js'

interface ClassicPlan extends RecoverPlan {
  readonly consumer: Consumer
  readonly patterns: readonly unknown[]
  readonly undeliveredUrl: string
}

/** Empties a rule's undelivered queue, which holds whole events, into its consumer's queue. */
export function recoverClassic(run: RecoverRun): Operation<ClassicPlan, Recovered> {
  const { clients, outbox } = run
  const deployment = createDeployment(clients, outbox)
  return {
    select: () => planOf(run, deployment),
    apply: async ({ consumer, patterns, undeliveredUrl }, feedback) => {
      const { isInterrupted, progress } = feedback
      const tally = new Tally(progress)
      await moveFromQueue({
        clients,
        leftover: { kind: 'undelivered queue', address: undeliveredUrl },
        consumer,
        patterns,
        findRepeats: await repeatsFor({ deployment, options: run.options }, consumer, feedback),
        eventBusArn: outbox.eventBusArn,
        // However old they are, the consumer would have got them if its queue had been reachable.
        includesOld: true,
        clock: systemClock,
        progress,
        tally,
        isInterrupted,
      })
      const { moved, left: kept, reasons } = tally
      const failures = reasons.map(({ why }) => ({ eventId: null, reason: why }))
      return { sent: moved, deleted: moved, kept, failures, complete: kept === 0 && !isInterrupted() }
    },
  }
}

async function planOf(
  { clients, outbox, name, options }: RecoverRun,
  deployment: Deployment,
): Promise<ClassicPlan> {
  const consumer = await namedConsumer(deployment, name, options)
  const { routes } = await findConsumers(deployment, options)
  const route = routes.find(({ queueArn }) => queueName(queueArn) === queueName(consumer.queueUrl))
  const [arn] = route?.undeliveredArns ?? []
  if (route === undefined || arn === undefined)
    throw new CliError(
      `Consumer ${name} has no rule with an undelivered queue on the bus of ${outbox.name}. Check --stack and --outbox, or run ${inlineCommand('doctor')}`,
    )
  const undeliveredUrl = await queueUrl(clients, arn)
  const records = (await queueDepth(clients, Promise.resolve(undeliveredUrl))) ?? 0
  return { name, records, consumer, patterns: route.patterns, undeliveredUrl }
}
