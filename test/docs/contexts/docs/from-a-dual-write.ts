import type { DynamoDBDocument, TransactWriteCommandInput } from '@aws-sdk/lib-dynamodb'
import type { TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import type { Rule } from 'aws-cdk-lib/aws-events'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import type { Outbox, OutboxEvent } from 'serverless-outbox'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'

export { Duration } from 'aws-cdk-lib'
export { SqsQueue } from 'aws-cdk-lib/aws-events-targets'
export { SqsEventSource } from 'aws-cdk-lib/aws-lambda-event-sources'
export { Queue } from 'aws-cdk-lib/aws-sqs'
export { createConsumer, defineConsumer } from 'serverless-outbox'
export { ordering } from '../../../../examples/existing-service/src/consumers.js'
export { orderPlaced } from './order-writer.js'

export declare const transactionalOutbox: TransactionalOutbox
export declare const rule: Rule
export declare const createOrder: LambdaFunction
export declare const salesTable: TableV2
export declare const salesFunction: LambdaFunction
export declare const documents: DynamoDBDocument
/** The page uses this name both in functions and in the stack. */
export declare const outbox: Outbox & TransactionalOutbox
export declare const event: OutboxEvent
export declare const TransactItems: NonNullable<TransactWriteCommandInput['TransactItems']>
