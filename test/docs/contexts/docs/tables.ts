import type { IFunction } from 'aws-cdk-lib/aws-lambda'
import type { ITopic } from 'aws-cdk-lib/aws-sns'
import { TransactionalOutbox } from 'serverless-outbox/cdk'

export { StreamViewType } from 'aws-cdk-lib/aws-dynamodb'
export { OUTBOX_INDEX } from 'serverless-outbox/cdk'
export { shipping } from '../../guide-shop-events.js'
export { TransactionalOutbox }

export declare const outbox: TransactionalOutbox
export declare const shippingFunction: IFunction
export declare const topic: ITopic
export declare const tableArn: string
export declare const tableStreamArn: string
