import type { TransactWriteCommandInput } from '@aws-sdk/lib-dynamodb'
import type { Rule } from 'aws-cdk-lib/aws-events'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import type { Outbox, OutboxEvent } from 'serverless-outbox'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'

export { Duration } from 'aws-cdk-lib'
export { SqsQueue } from 'aws-cdk-lib/aws-events-targets'
export { SqsEventSource } from 'aws-cdk-lib/aws-lambda-event-sources'
export { Queue } from 'aws-cdk-lib/aws-sqs'
export { ordering } from '../../../../examples/existing-service/src/consumers.js'

export declare const transactionalOutbox: TransactionalOutbox
export declare const rule: Rule
export declare const createOrder: LambdaFunction
export declare const outbox: Outbox
export declare const event: OutboxEvent
export declare const TransactItems: NonNullable<TransactWriteCommandInput['TransactItems']>
