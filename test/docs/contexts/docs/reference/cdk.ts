import type { TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import type { Topic } from 'aws-cdk-lib/aws-sns'

export { Duration } from 'aws-cdk-lib'
export { EventBus } from 'aws-cdk-lib/aws-events'
export { OutboxConsumer, RateLimit, TransactionalOutbox } from 'serverless-outbox/cdk'
export { newsletter, newsletterFunction } from '../rate-limits.js'
export { shipping } from './serverless-outbox.js'

export declare const topic: Topic
export declare const ordersFunction: LambdaFunction
export declare const shippingFunction: LambdaFunction
export declare const shipments: TableV2
