import { ReceiveMessageCommand, StartMessageMoveTaskCommand } from '@aws-sdk/client-sqs'
import type { OutboxCloudSetup } from './outbox-cloud.js'

/** Moves what is in the dead-letter queue to the redrive queue, as the console does with a custom destination. */
export async function moveNotices(fixture: OutboxCloudSetup): Promise<void> {
  const { queues, deadLetterQueueUrl, redriveQueueUrl } = fixture
  await queues.send(
    new StartMessageMoveTaskCommand({
      SourceArn: arnOf(fixture, deadLetterQueueUrl),
      DestinationArn: arnOf(fixture, redriveQueueUrl),
    }),
  )
}

function arnOf({ cloud }: OutboxCloudSetup, queueUrl: string): string {
  return `arn:aws:sqs:${cloud.region}:${cloud.accountId}:${queueUrl.slice(queueUrl.lastIndexOf('/') + 1)}`
}

/** The bodies of up to ten messages, which then stay invisible for the queue's visibility time-out. */
export async function receiveBodies(
  { queues }: Pick<OutboxCloudSetup, 'queues'>,
  QueueUrl: string,
): Promise<readonly string[]> {
  const { Messages = [] } = await queues.send(
    new ReceiveMessageCommand({ QueueUrl, MaxNumberOfMessages: 10 }),
  )
  return Messages.map(({ Body = '' }) => Body)
}
