import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import { defineConsumer } from 'serverless-outbox'
import { orderPlaced } from '../order-writer.js'

export { Duration } from 'aws-cdk-lib'
export { outbox } from '../consumers.js'

export const mail = defineConsumer('Mail', { events: [orderPlaced], effects: 'outside' })
export declare const mailFunction: LambdaFunction
export declare const mailUrl: string
