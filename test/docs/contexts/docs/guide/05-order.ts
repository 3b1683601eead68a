import type { TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import type { IFunction } from 'aws-cdk-lib/aws-lambda'

export { orderCancelled, orderPaid } from '../../../guide-shop-events.js'
export { outbox } from '../consumers.js'
export { orderPlaced } from '../order-writer.js'

export declare const table: TableV2
export declare const listFunction: IFunction
export declare const stockFunction: IFunction
