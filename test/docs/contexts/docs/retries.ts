import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'

export { orderPaid, outbox } from './consumers.js'
export declare const mailFunction: LambdaFunction
export declare const mailUrl: string
