import { GetQueueUrlCommand, type SQSClient } from '@aws-sdk/client-sqs'
import { CliError } from '../../errors.js'
import { isHttpUrl } from '../../input-text.js'
import { shellWord } from '../../text.js'

/**
 * Lets the client take a queue's ARN or name as `QueueUrl`. The queue is looked up when it is first used, so a command
 * that needs no queue cannot fail over one.
 */
export function withQueueLookup(sqs: SQSClient, region: () => Promise<string>): SQSClient {
  const urls = new Map<string, string | undefined>()
  sqs.middlewareStack.add(
    (next) => async (args) => {
      const queue = 'QueueUrl' in args.input ? args.input.QueueUrl : undefined
      if (!queue || isHttpUrl(queue)) return next(args)
      if (!urls.has(queue)) urls.set(queue, await lookUp(sqs, queue, await region()))
      return next({ ...args, input: { ...args.input, QueueUrl: urls.get(queue) } })
    },
    { step: 'initialize' },
  )
  return sqs
}

const QUEUE_ARN_OR_NAME = /^(?:arn:[\w-]+:sqs:([\w-]+):(\d+):)?([\w-]+(?:\.fifo)?)$/

/** @throws CliError, the SDK's error */
async function lookUp(sqs: SQSClient, queue: string, region: string): Promise<string | undefined> {
  const [, arnRegion, QueueOwnerAWSAccountId, QueueName] = QUEUE_ARN_OR_NAME.exec(queue) ?? []
  if (QueueName === undefined)
    throw new CliError(
      `Expected a queue's URL with its https://, its ARN or its name, got ${shellWord(queue)}`,
    )
  // Otherwise SQS would return the queue of the same name in this Region.
  if (arnRegion !== undefined && arnRegion !== region)
    throw new CliError(`The queue ${queue} is in another Region: use --region ${arnRegion}`)
  return (await sqs.send(new GetQueueUrlCommand({ QueueName, QueueOwnerAWSAccountId }))).QueueUrl
}
