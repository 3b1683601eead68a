// Waits for a queue's messages and metrics.

import {
  type Message,
  ReceiveMessageCommand,
  type ReceiveMessageRequest,
  SQSClient,
} from '@aws-sdk/client-sqs'
import { CannotRun, type CheckContext } from '../check.js'
import { METRIC_DELAY } from './cloudwatch.js'
import { poll } from './context.js'

/** How long SQS can take to report the first metrics of a queue. */
const FIRST_METRIC_MINUTES = 15

export async function receiveMessage(
  { client }: CheckContext,
  input: ReceiveMessageRequest,
): Promise<Message | undefined> {
  const { Messages } = await client(SQSClient).send(
    new ReceiveMessageCommand({ WaitTimeSeconds: 1, ...input }),
  )
  return Messages?.[0]
}

/** @throws CannotRun if the queue stays empty */
export async function waitForMessage(context: CheckContext, input: ReceiveMessageRequest): Promise<Message> {
  const message = await poll(context, { within: 60, every: 2 }, () => receiveMessage(context, input), Boolean)
  if (message === undefined) throw new CannotRun('The message never came.')
  return message
}

/**
 * Waits until a queue's metric is above zero. Returns false if SQS reports only zeros.
 *
 * @throws CannotRun if SQS reports nothing
 */
export async function waitForCount(context: CheckContext, read: () => Promise<number[]>): Promise<boolean> {
  const patience = { ...METRIC_DELAY, within: FIRST_METRIC_MINUTES * 60 }
  const values = await poll(context, patience, read, (found) => found.some(Boolean))
  if (values.length === 0)
    throw new CannotRun(`The queue's metric has no data after ${FIRST_METRIC_MINUTES} minutes.`)
  return values.some(Boolean)
}
