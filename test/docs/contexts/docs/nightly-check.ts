import type { IRole } from 'aws-cdk-lib/aws-iam'
import type { ITopic } from 'aws-cdk-lib/aws-sns'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'

export { TransactionalOutbox } from 'serverless-outbox/cdk'
export declare const outbox: TransactionalOutbox
export declare const topic: ITopic
export declare const onCallRole: IRole
export declare const ciRole: IRole
