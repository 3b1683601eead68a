import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'

export { createConsumer, defineConsumer } from 'serverless-outbox'
export { readingTaken } from '../../consumer-page-events.js'
export { orderPaid, outbox } from './consumers.js'
export { orderPlaced } from './order-writer.js'

export declare const crmFunction: LambdaFunction
export declare function setStatusInCrm(orderId: string, status: string): Promise<void>
