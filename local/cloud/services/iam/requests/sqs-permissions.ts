import type { Permissions, PermissionsOf } from './requested-action.js'
import { text } from './requested-action.js'

/** A batch operation needs the same permission as its single-message version. */
const onQueue =
  (action: string): PermissionsOf =>
  (input, { arns }) => [{ action: `sqs:${action}`, resource: arns.queue(text(input, 'QueueUrl')) }]

const byName =
  (action: string): PermissionsOf =>
  (input, { arns }) => [{ action: `sqs:${action}`, resource: arns.queue(text(input, 'QueueName')) }]

/** The actions that a redrive performs on the dead-letter queue. */
const REDRIVE = ['ReceiveMessage', 'DeleteMessage', 'GetQueueAttributes']

/**
 * https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazonsqs.html
 * https://docs.aws.amazon.com/AWSSimpleQueueService/latest/SQSDeveloperGuide/sqs-api-permissions-reference.html
 */
export const SQS_PERMISSIONS: Permissions = {
  AddPermission: onQueue('AddPermission'),
  CancelMessageMoveTask: (input, { arns }) =>
    ['CancelMessageMoveTask', ...REDRIVE].map((action) => ({
      action: `sqs:${action}`,
      resource: arns.queue(sourceOfTask(text(input, 'TaskHandle'))),
    })),
  ChangeMessageVisibility: onQueue('ChangeMessageVisibility'),
  ChangeMessageVisibilityBatch: onQueue('ChangeMessageVisibility'),
  CreateQueue: byName('CreateQueue'),
  DeleteMessage: onQueue('DeleteMessage'),
  DeleteMessageBatch: onQueue('DeleteMessage'),
  DeleteQueue: onQueue('DeleteQueue'),
  GetQueueAttributes: onQueue('GetQueueAttributes'),
  GetQueueUrl: byName('GetQueueUrl'),
  ListDeadLetterSourceQueues: onQueue('ListDeadLetterSourceQueues'),
  // Read-only access is enough: https://docs.aws.amazon.com/aws-managed-policy/latest/reference/AmazonSQSReadOnlyAccess.html
  ListMessageMoveTasks: (input, { arns }) =>
    ['ListMessageMoveTasks', 'GetQueueAttributes'].map((action) => ({
      action: `sqs:${action}`,
      resource: arns.queue(text(input, 'SourceArn')),
    })),
  ListQueueTags: onQueue('ListQueueTags'),
  ListQueues: () => [{ action: 'sqs:ListQueues', resource: '*' }],
  PurgeQueue: onQueue('PurgeQueue'),
  ReceiveMessage: onQueue('ReceiveMessage'),
  RemovePermission: onQueue('RemovePermission'),
  SendMessage: onQueue('SendMessage'),
  SendMessageBatch: onQueue('SendMessage'),
  SetQueueAttributes: onQueue('SetQueueAttributes'),
  // https://docs.aws.amazon.com/AWSSimpleQueueService/latest/SQSDeveloperGuide/sqs-configure-dead-letter-queue-redrive.html
  StartMessageMoveTask: (input, { arns }) => {
    const source = arns.queue(text(input, 'SourceArn'))
    const destination = text(input, 'DestinationArn')
    return [
      ...['StartMessageMoveTask', ...REDRIVE].map((action) => ({
        action: `sqs:${action}`,
        resource: source,
      })),
      ...(destination === '' ? [] : [{ action: 'sqs:SendMessage', resource: arns.queue(destination) }]),
    ]
  },
  TagQueue: onQueue('TagQueue'),
  UntagQueue: onQueue('UntagQueue'),
}

/** Extracts the queue's ARN from a task handle, where it is either plain text or base64. */
function sourceOfTask(handle: string): string {
  const opened = Buffer.from(handle, 'base64').toString('utf8')
  return /arn:aws[\w-]*:sqs:[^"|/\s]+/.exec(`${handle} ${opened}`)?.[0] ?? '*'
}
