import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'

export { Duration } from 'aws-cdk-lib'
export { newsletter, passwordReset } from '../../mail-consumers.js'

export declare const newsletterFunction: LambdaFunction
export declare const resetFunction: LambdaFunction
export declare const outbox: TransactionalOutbox
