// `verify` takes a deletion that the consumer did not report as a sign of another reader. A purge must not look like one.

import {
  DeleteMessageCommand,
  PurgeQueueCommand,
  ReceiveMessageCommand,
  SendMessageCommand,
  SQSClient,
} from '@aws-sdk/client-sqs'
import { CannotRun, type Check, type CheckContext } from '../check.js'
import { METRIC_DELAY, readMetric } from './cloudwatch.js'
import { poll } from './context.js'

/** A purge can take a minute, and so can its metric. Milliseconds. */
const LATE_COUNTS = 120_000

/** Deletes one of three messages, and purges the others. */
async function deleteAndPurge(context: CheckContext, QueueUrl: string): Promise<void> {
  const sqs = context.client(SQSClient)
  for (const MessageBody of ['one', 'two', 'three'])
    await sqs.send(new SendMessageCommand({ QueueUrl, MessageBody }))
  const receive = async (): Promise<string | undefined> =>
    (await sqs.send(new ReceiveMessageCommand({ QueueUrl, WaitTimeSeconds: 1 }))).Messages?.[0]?.ReceiptHandle
  const ReceiptHandle = await poll(context, { within: 60, every: 2 }, receive, Boolean)
  if (ReceiptHandle === undefined) throw new CannotRun('The message never came.')
  await sqs.send(new DeleteMessageCommand({ QueueUrl, ReceiptHandle }))
  await sqs.send(new PurgeQueueCommand({ QueueUrl }))
}

export const PURGE_METRIC: Check = {
  id: 'metric-purge',
  kind: 'observation',
  assumption: 'SQS counts a deleted message once, and does not count a purged one as deleted.',
  dependents: ['cli/commands/verify/departures.ts', 'docs/verify.md'],
  expected: '1 of 3 counted',
  run: async (context) => {
    const url = context.output('PurgedQueue')
    await deleteAndPurge(context, url)
    const count = async (): Promise<number> => {
      const values = await readMetric(context, {
        Namespace: 'AWS/SQS',
        MetricName: 'NumberOfMessagesDeleted',
        Dimensions: [{ Name: 'QueueName', Value: url.split('/').at(-1) }],
        Period: 60,
        Statistic: 'Sum',
      })
      return values.reduce((sum, value) => sum + value, 0)
    }
    if ((await poll(context, METRIC_DELAY, count, Boolean)) === 0)
      throw new CannotRun("The queue's metric has no data yet. SQS can take 15 minutes to report it.")
    await context.clock.sleep(LATE_COUNTS)
    return `${await count()} of 3 counted`
  },
}
