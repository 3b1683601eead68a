import type { TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import { defineEvent } from 'serverless-outbox'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'
import { z } from 'zod'

export { Duration } from 'aws-cdk-lib'
export { createConsumer, defineConsumer, defineEvent } from 'serverless-outbox'
export { z } from 'zod'
export { bulkMail, urgentMail } from '../../consumer-page-events.js'
export { books } from '../../guide-shop-events.js'

const paid = z.object({ total: z.number() })
export const orderPaid = defineEvent('OrderPaid', { version: 1, aggregateType: 'Order', schema: paid })
export const invoiceIssued = defineEvent('InvoiceIssued', {
  version: 1,
  aggregateType: 'Invoice',
  schema: z.object({}),
})
export declare const auditFunction: LambdaFunction
export declare const booksFunction: LambdaFunction
export declare const bookings: TableV2
export declare const shippingFunction: LambdaFunction
export declare const shippingTable: TableV2
export declare const outbox: TransactionalOutbox
export declare const bulkFunction: LambdaFunction
export declare const urgentFunction: LambdaFunction
export declare const pythonFunction: LambdaFunction
