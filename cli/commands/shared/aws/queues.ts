import { GetQueueAttributesCommand, GetQueueUrlCommand } from '@aws-sdk/client-sqs'
import { errorName } from '../../../../lib/errors.js'
import type { AwsClients } from './clients.js'
import type { OutboxResources } from './find-outbox.js'
import { findRelayMapping, listMappings } from './mappings.js'

/** SQS's approximate counts. They can lag, so they are a hint and never proof. */
export interface QueueCounts {
  /** This includes the messages of a FIFO group that wait behind one in flight. */
  readonly waiting: number
  readonly inFlight: number
}

/**
 * Null if the queue is unknown or gone.
 *
 * @throws the SDK's error
 */
export async function queueCounts(
  { sqs }: AwsClients,
  url: Promise<string | undefined>,
): Promise<QueueCounts | null> {
  try {
    const QueueUrl = await url
    if (QueueUrl === undefined) return null
    const { Attributes = {} } = await sqs.send(
      new GetQueueAttributesCommand({
        QueueUrl,
        AttributeNames: ['ApproximateNumberOfMessages', 'ApproximateNumberOfMessagesNotVisible'],
      }),
    )
    return {
      waiting: Number(Attributes.ApproximateNumberOfMessages ?? 0),
      inFlight: Number(Attributes.ApproximateNumberOfMessagesNotVisible ?? 0),
    }
  } catch (error) {
    if (isNoQueue(error)) return null
    throw error
  }
}

/** Waiting and in-flight messages together. Null if the queue is unknown or gone. @throws the SDK's error */
export async function queueDepth(
  clients: AwsClients,
  url: Promise<string | undefined>,
): Promise<number | null> {
  const counts = await queueCounts(clients, url)
  return counts && counts.waiting + counts.inFlight
}

/** SQS has two error names for a missing queue. */
function isNoQueue(error: unknown): boolean {
  return /NonExistentQueue|QueueDoesNotExist/.test(errorName(error))
}

/** @throws the SDK's error */
export async function queueUrl({ sqs }: AwsClients, arn: string): Promise<string> {
  const [, , , , QueueOwnerAWSAccountId, QueueName] = arn.split(':')
  const { QueueUrl = '' } = await sqs.send(new GetQueueUrlCommand({ QueueName, QueueOwnerAWSAccountId }))
  return QueueUrl
}

/**
 * Finds the redrive queue through its mapping, because no function has it in its environment. Undefined if it is
 * unknown.
 *
 * @throws the SDK's error
 */
export async function redriveQueueUrl(
  clients: AwsClients,
  { redriveFunctionName: FunctionName }: OutboxResources,
): Promise<string | undefined> {
  if (FunctionName === undefined) return undefined
  const arn = (await listMappings(clients, { FunctionName }))[0]?.EventSourceArn
  return arn === undefined ? undefined : queueUrl(clients, arn)
}

/**
 * The stream mapping's on-failure queue. Undefined if it is unknown.
 *
 * @throws the SDK's error
 */
export async function relayFailureQueueUrl(
  clients: AwsClients,
  outbox: OutboxResources,
): Promise<string | undefined> {
  const arn = (await findRelayMapping(clients, outbox))?.DestinationConfig?.OnFailure?.Destination
  return arn === undefined ? undefined : queueUrl(clients, arn)
}

/**
 * A queue's attributes. Undefined if this call or the URL lookup finds no such queue.
 * https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_GetQueueAttributes.html
 *
 * @throws the SDK's error
 */
export async function queueAttributes(
  { sqs }: AwsClients,
  url: Promise<string>,
): Promise<Readonly<Record<string, string>> | undefined> {
  try {
    const { Attributes = {} } = await sqs.send(
      new GetQueueAttributesCommand({ QueueUrl: await url, AttributeNames: ['All'] }),
    )
    return Attributes
  } catch (error) {
    if (isNoQueue(error)) return undefined
    throw error
  }
}
