import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import type { OutboxEvent, PlainConsumerOptions } from 'serverless-outbox'

export { orderPaid, outbox } from './consumers.js'
export declare const mailFunction: LambdaFunction
export declare const mailUrl: string
export declare const mail: PlainConsumerOptions
export declare const paidWithBadAddress: OutboxEvent
