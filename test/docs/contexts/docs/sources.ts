import type { ITable } from 'aws-cdk-lib/aws-dynamodb'
import type { IFunction } from 'aws-cdk-lib/aws-lambda'
import type { IBucket } from 'aws-cdk-lib/aws-s3'
import type { ITopic } from 'aws-cdk-lib/aws-sns'
import { defineConsumer } from 'serverless-outbox'
import type { LocalCloud } from 'serverless-outbox/local'
import { orderPlaced } from './order-writer.js'

export { createConsumer } from 'serverless-outbox'
export { outbox } from './consumers.js'

export const shipping = defineConsumer('Shipping', { events: [orderPlaced], effects: 'transaction' })
export const fulfilment = defineConsumer('Fulfilment', { events: [orderPlaced], effects: 'outside' })

export declare const handler: IFunction
export declare const handlers: { 'Object Created'(): Promise<void> }
export declare const accounts: ITable
export declare const bucket: IBucket
export declare const cloud: LocalCloud
export declare const topic: ITopic
export declare const stateMachineArn: string
/** The project does not depend on the client of Step Functions. */
export declare const sfn: {
  startExecution(input: { stateMachineArn: string; name: string; input: string }): Promise<unknown>
}
