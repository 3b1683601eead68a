import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import type DataLoader from 'dataloader'
import type { Outbox } from 'serverless-outbox'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'

export { orderPlaced, productReserved } from './order-writer.js'

/** The page uses this name both in functions and in the stack. */
export declare const outbox: Outbox & TransactionalOutbox
export declare const apiFunction: LambdaFunction
export declare const giftsFunction: LambdaFunction
export type ReservationRequest = Record<'userId' | 'requestKey' | 'productId', string>
export declare function userIdOf(request: object): string
export declare function placeOrder(products: DataLoader<string, { left: number } | undefined>): Promise<void>
export declare const limiter: { readonly add: (task: () => unknown) => Promise<void> }
