import type { ManagedPolicy } from 'aws-cdk-lib/aws-iam'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'

export { Runtime } from 'aws-cdk-lib/aws-lambda'
export { NodejsFunction } from 'aws-cdk-lib/aws-lambda-nodejs'
export { shipping } from './guide/07-deploy.js'
export { topic } from './operations.js'
export declare const outbox: TransactionalOutbox
export declare const boundary: ManagedPolicy
