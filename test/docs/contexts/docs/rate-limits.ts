import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'

export { Duration } from 'aws-cdk-lib'
export { createConsumer, RetryLaterError } from 'serverless-outbox'
export { RateLimit } from 'serverless-outbox/cdk'
export { newsletter, passwordReset } from '../../mail-consumers.js'
export { mail } from './reference/serverless-outbox.js'

export declare const newsletterFunction: LambdaFunction
export declare const resetFunction: LambdaFunction
export declare const outbox: TransactionalOutbox
export declare const response: Response
export declare function isStopped(event: object): Promise<boolean>
export declare function send(event: object): Promise<void>
