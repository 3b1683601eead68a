import type { Stack } from 'aws-cdk-lib'
import type { ITable } from 'aws-cdk-lib/aws-dynamodb'
import type { IFunction } from 'aws-cdk-lib/aws-lambda'
import type { ITopic } from 'aws-cdk-lib/aws-sns'
import { defineConsumer } from 'serverless-outbox'
import { orderPlaced } from './order-writer.js'

export { createConsumer, defineConsumer, defineEvent } from 'serverless-outbox'
export { TransactionalOutbox } from 'serverless-outbox/cdk'
export { z } from 'zod'
export { outbox } from './consumers.js'

export const shipping = defineConsumer('Shipping', { events: [orderPlaced], effects: 'transaction' })
export const fulfilment = defineConsumer('Fulfilment', { events: [orderPlaced], effects: 'outside' })

export declare const handler: IFunction
export declare const accounts: ITable
export declare const shipments: ITable
export declare const shop: Stack
export declare const stock: Stack
export declare const topic: ITopic
export declare const stateMachineArn: string
/** The project does not depend on the client of Step Functions. */
export declare const sfn: {
  startExecution(input: { stateMachineArn: string; name: string; input: string }): Promise<unknown>
}
