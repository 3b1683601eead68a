import type { IKey } from 'aws-cdk-lib/aws-kms'
import type { Bucket } from 'aws-cdk-lib/aws-s3'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'

export { Duration } from 'aws-cdk-lib'
export declare const bucket: Bucket
export declare const outbox: TransactionalOutbox
export declare const busKey: IKey
