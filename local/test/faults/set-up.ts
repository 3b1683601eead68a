import { EventBridgeClient, PutEventsCommand } from '@aws-sdk/client-eventbridge'
import { GetQueueAttributesCommand, SQSClient } from '@aws-sdk/client-sqs'
import type { LocalCloud } from '../../cloud/index.js'

/** Client settings that turn off retries. */
export const NO_RETRIES = { maxAttempts: 1 }

export const entry = (n: number): object => ({
  Source: 'shop',
  DetailType: 'OrderPlaced',
  Detail: JSON.stringify({ n }),
})

export function putEvents(
  cloud: LocalCloud,
  numbers: readonly number[],
  config: object = NO_RETRIES,
): Promise<unknown> {
  const Entries = numbers.map(entry)
  return new EventBridgeClient({ ...cloud.clientConfig, ...config }).send(new PutEventsCommand({ Entries }))
}

/** The details of all published events. */
export const publishedDetails = (cloud: LocalCloud): string[] =>
  cloud.events().map(({ detailText }) => detailText)

/** How many messages are in the queue `Orders`. */
export async function queueDepth(cloud: LocalCloud): Promise<number> {
  const { Attributes } = await new SQSClient(cloud.clientConfig).send(
    new GetQueueAttributesCommand({
      QueueUrl: cloud.physicalId('Orders'),
      AttributeNames: ['ApproximateNumberOfMessages'],
    }),
  )
  return Number(Attributes?.ApproximateNumberOfMessages)
}
