import type { IKey } from 'aws-cdk-lib/aws-kms'
import type { Bucket } from 'aws-cdk-lib/aws-s3'
import { TransactionalOutbox } from 'serverless-outbox/cdk'

export { Duration } from 'aws-cdk-lib'
export { topic } from './operations.js'
export { TransactionalOutbox }
export declare const encryptionKey: IKey
export declare const bucket: Bucket
export declare const outbox: TransactionalOutbox
export declare const busKey: IKey
