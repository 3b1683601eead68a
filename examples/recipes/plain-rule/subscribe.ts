import { Duration } from 'aws-cdk-lib'
import { type IEventBus, Rule } from 'aws-cdk-lib/aws-events'
import { SqsQueue } from 'aws-cdk-lib/aws-events-targets'
import type { IFunction } from 'aws-cdk-lib/aws-lambda'
import { SqsEventSource } from 'aws-cdk-lib/aws-lambda-event-sources'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import type { Construct } from 'constructs'

export function subscribe(scope: Construct, eventBus: IEventBus, handler: IFunction): void {
  const failed = new Queue(scope, 'Failed', { retentionPeriod: Duration.days(14) })
  const queue = new Queue(scope, 'Orders', {
    visibilityTimeout: Duration.minutes(3), // six times the function's timeout
    deadLetterQueue: { queue: failed, maxReceiveCount: 20 },
  })
  new Rule(scope, 'OrderPlaced', {
    eventBus,
    eventPattern: { source: ['shop.orders'], detailType: ['OrderPlaced'] },
    targets: [new SqsQueue(queue, { deadLetterQueue: failed })],
  })
  handler.addEventSource(new SqsEventSource(queue, { batchSize: 1 }))
}
