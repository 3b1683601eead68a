import type { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import type { TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import type { EventBus, Rule } from 'aws-cdk-lib/aws-events'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'

export { Duration } from 'aws-cdk-lib'
export { SqsQueue } from 'aws-cdk-lib/aws-events-targets'
export { SqsEventSource } from 'aws-cdk-lib/aws-lambda-event-sources'
export { Queue } from 'aws-cdk-lib/aws-sqs'
export { ordering } from '../../../../examples/existing-service/src/consumers.js'
export { orderPlaced } from './order-writer.js'

export declare const rule: Rule
export declare const createOrder: LambdaFunction
export declare const salesTable: TableV2
export declare const salesFunction: LambdaFunction
export declare const documents: DynamoDBDocument
export declare const eventBus: EventBus
export declare const checkout: LambdaFunction
export declare const sendReceipt: LambdaFunction
export declare const basketsTable: string
export declare const userName: string
export declare const requestKey: string | undefined
export declare const body: string | null
export declare function sendEmail(email: { orderId: string; idempotencyKey: string }): Promise<void>

/** An interface, because TypeScript gives it no index signature, which `z.looseObject` asks for. */
export interface Basket {
  userName: string
  total: number
  coupon?: string
}
