import type { EventBus } from 'aws-cdk-lib/aws-events'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'

export declare const eventBus: EventBus
export declare const checkout: LambdaFunction
export declare const sendReceipt: LambdaFunction
export declare const basketsTable: string
export declare const userName: string
export declare const requestKey: string | undefined
export declare const body: string | null
export declare function sendEmail(email: { orderId: string; idempotencyKey: string }): Promise<void>

/** An interface, because TypeScript gives it no index signature, which `z.looseObject` asks for. */
export interface Basket {
  userName: string
  total: number
  coupon?: string
}
