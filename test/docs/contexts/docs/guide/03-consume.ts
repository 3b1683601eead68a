import type { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import type { TableV2 } from 'aws-cdk-lib/aws-dynamodb'

export { invoiceIssued, outbox, shippingFunction } from '../consumers.js'
export { orderPlaced } from '../order-writer.js'
export { topic } from '../sources.js'

export declare const db: DynamoDBDocument
export declare const TableName: string
export declare const shipments: TableV2
export declare function sendReceipt(
  orderId: string,
  options: { readonly idempotencyKey: string },
): Promise<void>
