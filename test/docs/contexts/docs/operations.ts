import type { Topic } from 'aws-cdk-lib/aws-sns'

export { TableV2 } from 'aws-cdk-lib/aws-dynamodb'
export { TransactionalOutbox } from 'serverless-outbox/cdk'
export { shipping, shippingFunction } from './guide/08-deploy.js'
export { yourProps } from './guide/09-change.js'
export declare const topic: Topic
export declare const tableArn: string
export declare const tableStreamArn: string
