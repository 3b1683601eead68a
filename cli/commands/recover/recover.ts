import { SQSClient } from '@aws-sdk/client-sqs'
import { systemClock } from '../../../lib/util/clock.js'
import { queueTarget } from '../../replay/targets.js'
import { Recovery } from '../../replay/undelivered.js'
import { CliError } from '../errors.js'
import type { Feedback, Operation } from '../operation.js'
import { inlineCommand } from '../printed-command.js'
import { archiveClient } from '../shared/aws/archive.js'
import type { AwsClients } from '../shared/aws/clients.js'
import { disposable } from '../shared/aws/disposable.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { QueueReader } from '../shared/aws/queue-reader.js'
import { queueDepth, queueUrl } from '../shared/aws/queues.js'
import type { Consumer } from '../shared/deployment/consumer.js'
import { type ConsumerQueue, isSameQueue } from '../shared/deployment/consumer-queue.js'
import type { Deployment } from '../shared/deployment/deployment.js'
import { namedQueue } from '../shared/deployment/find-consumers.js'
import { listBusSubscribers } from '../shared/deployment/routes.js'
import { type FindRepeats, repeatsFor } from '../shared/outcomes/repeats.js'
import { plural } from '../text.js'
import { EventFinder } from './event-finder.js'
import type { RecoverOptions } from './options.js'

export interface RecoverRun {
  readonly clients: AwsClients
  readonly outbox: OutboxResources
  /** The consumer's name. */
  readonly name: string
  readonly options: RecoverOptions
}

interface Subscription {
  readonly eventBusArn: string
  readonly consumer: ConsumerQueue
  readonly undeliveredUrl: string
  readonly findRepeats: FindRepeats
  /** When the operator passed `--include-old`, if they did. */
  readonly includedAt?: number
}

/**
 * The visibility timeout, which is longer than a call's retries. If the process is killed, its records become visible
 * again after this. Seconds.
 */
const VISIBILITY = 300

const HIDDEN = 'someone else is reading it, or a killed run has left it hidden for five minutes'

export interface RecoverPlan {
  readonly name: string
  /** About how many records the undelivered queue has. */
  readonly records: number
}

export interface Recovered {
  readonly sent: number
  /** Records that were deleted. The `kept` ones stay in the undelivered queue. */
  readonly deleted: number
  readonly kept: number
  readonly failures: Recovery['failures']
  readonly complete: boolean
}

interface FoundSubscription extends Omit<Subscription, 'findRepeats'> {
  readonly describe: () => Promise<Consumer>
}

/** Empties a subscriber's undelivered queue into its consumer's queue. */
export function recover(
  run: RecoverRun,
  deployment: Deployment,
  custom: string,
): Operation<RecoverPlan & FoundSubscription, Recovered> {
  return {
    select: async () => {
      const subscription = await findSubscription(run, deployment, custom)
      const records = (await queueDepth(run.clients, Promise.resolve(subscription.undeliveredUrl))) ?? 0
      return { ...subscription, name: run.name, records }
    },
    apply: async (plan, feedback) => {
      const findRepeats = await repeatsFor({ deployment, options: run.options }, plan.describe(), feedback)
      return sendUndelivered(run, { ...plan, findRepeats }, feedback)
    },
  }
}

async function findSubscription(
  { clients, name, options }: RecoverRun,
  deployment: Deployment,
  custom: string,
): Promise<FoundSubscription> {
  const { queue: consumer } = await namedQueue(deployment, name, options)
  const subscriber = (await listBusSubscribers(deployment)).find(({ targetArn }) =>
    isSameQueue(targetArn, consumer.queueUrl),
  )
  const arn = subscriber && (await deployment.subscriberDetails(subscriber)).undeliveredArn
  if (subscriber === undefined || arn === undefined)
    throw new CliError(
      `Consumer ${name} has no subscriber with an undelivered queue on ${custom}. Check --stack and --outbox, or run ${inlineCommand('doctor')}`,
    )
  const describe = (): Promise<Consumer> => deployment.consumer({ name, queueArn: subscriber.targetArn })
  return { eventBusArn: custom, consumer, describe, undeliveredUrl: await queueUrl(clients, arn) }
}

/** @throws the SDK's error */
export async function sendUndelivered(
  run: Omit<RecoverRun, 'name'>,
  { eventBusArn, consumer, undeliveredUrl, findRepeats, includedAt }: Subscription,
  { isInterrupted, note, progress }: Feedback,
): Promise<Recovered> {
  const { clients, outbox, options } = run
  using s3 = archiveClient(clients)
  using sqs = disposable(new SQSClient({ ...clients.settings, maxAttempts: 1 }))
  const finder = new EventFinder({ clients, s3, outbox, mayScan: options.scan === true })
  const recovery = new Recovery({
    target: queueTarget({ client: sqs, ...consumer, eventBusArn, includedAt }),
    find: async (events) =>
      new Map([...(await finder.find(events)), ...(await findRepeats(events.map(({ eventId }) => eventId)))]),
    isFifo: consumer.isFifo,
    clock: systemClock,
    random: Math.random,
    isInterrupted,
    onWait: ({ code, message }) => note(`waiting  ${code}: ${message}`),
  })
  const { deleted, kept, isHidden } = await drain(clients, undeliveredUrl, recovery, progress)
  const { sent } = recovery
  const failures = isHidden ? [...recovery.failures, { eventId: null, reason: HIDDEN }] : recovery.failures
  return { sent, deleted, kept, failures, complete: kept === 0 && !recovery.isStopped }
}

/** Deletes each batch before it reads the next, because a FIFO queue holds back a group while part of it is in flight. */
async function drain(
  clients: AwsClients,
  url: string,
  recovery: Recovery,
  progress: Feedback['progress'],
): Promise<{ deleted: number; kept: number; isHidden: boolean }> {
  const isStopped = (): boolean => recovery.isStopped
  const reader = new QueueReader(clients, {
    url,
    visibility: VISIBILITY,
    clock: systemClock,
    isStopped,
    progress,
  })
  let deleted = 0
  try {
    while (!isStopped()) {
      // Once a record has to stay, the run is incomplete whatever SQS counts.
      const messages = await reader.next({ waits: reader.held === 0 })
      if (messages.length === 0) break
      const isDone = await recovery.recover(messages.map(({ Body }) => Body))
      deleted += (await reader.delete(messages.filter((_, index) => isDone[index]))).length
      progress(() => `${plural(recovery.sent, 'event')} sent`)
    }
  } finally {
    await reader.release()
  }
  const isHidden = reader.held === 0 && reader.unseen > 0 && !isStopped()
  return { deleted, kept: isHidden ? reader.unseen : reader.held, isHidden }
}
