import { Duration } from 'aws-cdk-lib'
import { Queue, QueueEncryption } from 'aws-cdk-lib/aws-sqs'
import { Construct } from 'constructs'
import type { OutboxConsumer, TransactionalOutbox } from 'serverless-outbox/cdk'
import { orderPaid } from './events.js'
import { exampleFunction } from './example-function.js'

/** Requests an email for each payment. */
export class Notifications extends Construct {
  /** The queue that an external mail service reads. */
  readonly mailQueue: Queue
  readonly consumer: OutboxConsumer

  constructor(scope: Construct, id: string, outbox: TransactionalOutbox) {
    super(scope, id)
    this.mailQueue = new Queue(this, 'MailQueue', {
      encryption: QueueEncryption.SQS_MANAGED,
      enforceSSL: true,
      retentionPeriod: Duration.days(14),
    })
    const handler = exampleFunction(this, 'Function', {
      entry: 'notifications.ts',
      environment: { MAIL_QUEUE_URL: this.mailQueue.queueUrl },
    })
    this.consumer = outbox.addConsumer('Consumer', {
      scope: this,
      consumerName: 'notifications',
      events: [orderPaid],
      handler,
      retry: true,
      inbox: { effects: 'outside' },
    })
    this.mailQueue.grant(handler, 'sqs:SendMessage')
  }
}
