import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import type { OutboxEvent } from 'serverless-outbox'

export declare const event: OutboxEvent
export declare const notesFunction: LambdaFunction
export declare const ordersFunction: LambdaFunction
