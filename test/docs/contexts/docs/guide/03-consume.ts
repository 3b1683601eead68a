import type { TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import type { IFunction } from 'aws-cdk-lib/aws-lambda'

export { invoiceIssued, outbox, shippingFunction } from '../consumers.js'
export { orderPlaced } from '../order-writer.js'
export { topic } from '../sources.js'

export declare const billingFunction: IFunction
export declare const mailFunction: IFunction
export declare const giftFunction: IFunction
export declare const shipments: TableV2
export declare function sendReceipt(
  orderId: string,
  options: { readonly idempotencyKey: string },
): Promise<void>
export declare const labelFunction: IFunction
export declare function findLabel(reference: string): Promise<{ readonly trackingCode: string } | undefined>
export declare function buyLabel(reference: string): Promise<{ readonly trackingCode: string }>
