import type { TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import type { IFunction, Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import type { Queue } from 'aws-cdk-lib/aws-sqs'
import { type ConsumerDefinition, defineEvent, type Transaction } from 'serverless-outbox'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'
import { z } from 'zod'

export { CfnOutput, Stack } from 'aws-cdk-lib'
export { AttributeType, StreamViewType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
export { EventBus, Rule } from 'aws-cdk-lib/aws-events'
export { EventBus as EventBusTarget } from 'aws-cdk-lib/aws-events-targets'
export { Role } from 'aws-cdk-lib/aws-iam'
export { OUTBOX_INDEX, TransactionalOutbox } from 'serverless-outbox/cdk'
export { topic } from './operations.js'
export { orderPlaced } from './order-writer.js'

const event = <Shape extends z.ZodObject>(type: string, schema: Shape) =>
  defineEvent(type, { version: 1, aggregateType: 'Order', schema })
export const orderPaid = event('OrderPaid', z.object({}))
export const reminderDue = event('ReminderDue', z.object({}))

export declare const outbox: TransactionalOutbox
export declare const tx: Transaction
export declare const id: string

export declare const tableArn: string
export declare const tableStreamArn: string
export declare const companyBusArn: string
export declare const deadLetterQueue: Queue
export declare const shipping: ConsumerDefinition
export declare const notices: TableV2
export declare const reminderFunction: IFunction
export declare const crmFunction: LambdaFunction
export declare function setStatusInCrm(orderId: string, status: string): Promise<void>
export declare const ordersRoleArn: string
