import { CliError } from '../../errors.js'
import { awsCommand } from '../../printed-command.js'
import { type OutboxResources, requireResource } from '../../shared/aws/find-outbox.js'
import { queueAttributes, redriveQueueUrl, relayFailureQueueUrl } from '../../shared/aws/queues.js'
import { plural, shellWord } from '../../text.js'
import { type Check, ok, problem, undoManualChange } from '../check.js'

export const deadLetterQueue: Check = {
  name: 'dead-letter queue',
  run: async ({ clients, outbox }) => {
    const url = requireResource(outbox, 'deadLetterQueueUrl')
    return (await queueAttributes(clients, Promise.resolve(url))) === undefined
      ? problem(`There is no queue ${url}, so dead-letter notices cannot be sent`, undoManualChange(outbox))
      : ok(url)
  },
}

/** https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_StartMessageMoveTask.html */
export const redriveQueue: Check = {
  name: 'redrive queue',
  run: async ({ clients, outbox }) => {
    const url = redriveQueueUrl(clients, outbox).then(
      (found) => found ?? throwNotFound(outbox, 'the redrive function has no event source mapping'),
    )
    const attributes = await queueAttributes(clients, url)
    if (attributes === undefined)
      return problem(
        'The queue is missing, so you cannot redrive from the SQS console',
        undoManualChange(outbox),
      )
    const deadLetterUrl = requireResource(outbox, 'deadLetterQueueUrl')
    const deadLetter = await queueAttributes(clients, Promise.resolve(deadLetterUrl))
    const arn = deadLetter?.['QueueArn']
    return arn !== undefined && attributes['RedrivePolicy']?.includes(`"${arn}"`)
      ? ok("linked to the outbox's dead-letter queue")
      : problem(
          'Its redrive policy does not name the dead-letter queue, so the SQS console cannot move notices',
          undoManualChange(outbox),
        )
  },
}

export const relayFailureQueue: Check = {
  name: 'relay-failure queue',
  run: async ({ clients, outbox }) => {
    const url = relayFailureQueueUrl(clients, outbox).then(
      (found) => found ?? throwNotFound(outbox, 'the relay has no mapping with an on-failure queue'),
    )
    const attributes = await queueAttributes(clients, url)
    if (attributes === undefined)
      return problem(
        'The queue is missing, so records that the stream mapping discards are not reported',
        undoManualChange(outbox),
      )
    const count = Number(attributes['ApproximateNumberOfMessages'])
    const purge = awsCommand(`sqs purge-queue --queue-url ${shellWord(await url)}`)
    return count === 0
      ? ok('empty')
      : problem(
          `The stream mapping discarded records: ${plural(count, 'message')}`,
          `the sweeper delivers their events, so purge the queue afterwards with \`${purge}\`; docs/operations.md#relay-failures`,
        )
  },
}

/** Only a mapping leads to these queues. */
function throwNotFound({ stack }: OutboxResources, why: string): never {
  throw new CliError(`Cannot find the queue${stack === undefined ? ' without --stack' : `, because ${why}`}`)
}
