import { ReceiveMessageCommand, StartMessageMoveTaskCommand } from '@aws-sdk/client-sqs'
import type { OutboxCloudSetup } from './outbox-cloud.js'

/** Moves the dead-letter queue's messages to the redrive queue, as a redrive in the SQS console does. */
export async function moveNotices(setup: OutboxCloudSetup): Promise<void> {
  const { queues, deadLetterQueueUrl, redriveQueueUrl } = setup
  await queues.send(
    new StartMessageMoveTaskCommand({
      SourceArn: arnOf(setup, deadLetterQueueUrl),
      DestinationArn: arnOf(setup, redriveQueueUrl),
    }),
  )
}

function arnOf({ cloud }: OutboxCloudSetup, queueUrl: string): string {
  return `arn:aws:sqs:${cloud.region}:${cloud.accountId}:${queueUrl.slice(queueUrl.lastIndexOf('/') + 1)}`
}

/** Receives up to ten messages, and returns their bodies. They stay invisible until the visibility timeout ends. */
export async function receiveBodies(
  { queues }: Pick<OutboxCloudSetup, 'queues'>,
  QueueUrl: string,
): Promise<readonly string[]> {
  const { Messages = [] } = await queues.send(
    new ReceiveMessageCommand({ QueueUrl, MaxNumberOfMessages: 10 }),
  )
  return Messages.map(({ Body = '' }) => Body)
}
