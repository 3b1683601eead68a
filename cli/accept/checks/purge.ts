// `verify` takes a deletion that the consumer did not report as a sign of another reader. A purge must not look like one.

import { DeleteMessageCommand, PurgeQueueCommand, SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { CannotRun, type Check, type CheckContext } from '../check.js'
import { readMetric } from './cloudwatch.js'
import { waitForCount, waitForMessage } from './queues.js'

/** A purge can take a minute, and so can its metric. Milliseconds. */
const LATE_COUNTS = 120_000

/** Deletes one of three messages, and purges the others. */
async function deleteAndPurge(context: CheckContext, QueueUrl: string): Promise<void> {
  const sqs = context.client(SQSClient)
  for (const MessageBody of ['one', 'two', 'three'])
    await sqs.send(new SendMessageCommand({ QueueUrl, MessageBody }))
  const { ReceiptHandle } = await waitForMessage(context, { QueueUrl })
  await sqs.send(new DeleteMessageCommand({ QueueUrl, ReceiptHandle }))
  await sqs.send(new PurgeQueueCommand({ QueueUrl }))
}

export const PURGE_METRIC: Check = {
  id: 'metric-purge',
  kind: 'observation',
  assumption: 'SQS counts a deleted message once, and does not count a purged one as deleted.',
  dependents: ['cli/commands/verify/queue-metrics.ts', 'docs/verify.md'],
  expected: '1 of 3 counted',
  run: async (context) => {
    const url = context.output('PurgedQueue')
    await deleteAndPurge(context, url)
    const read = (): Promise<number[]> =>
      readMetric(context, {
        Namespace: 'AWS/SQS',
        MetricName: 'NumberOfMessagesDeleted',
        Dimensions: [{ Name: 'QueueName', Value: url.split('/').at(-1) }],
        Period: 60,
        Statistic: 'Sum',
      })
    if (!(await waitForCount(context, read))) throw new CannotRun('SQS did not count the deleted message.')
    await context.clock.sleep(LATE_COUNTS)
    const count = (await read()).reduce((sum, value) => sum + value, 0)
    return `${count} of 3 counted`
  },
}
