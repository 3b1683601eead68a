import type { Role } from 'aws-cdk-lib/aws-iam'
import type { LogGroup } from 'aws-cdk-lib/aws-logs'
import type { OutboxConsumer, TransactionalOutbox } from 'serverless-outbox/cdk'

export { ordersFunction } from '../README.js'
export declare const outbox: TransactionalOutbox
export declare const onCallRole: Role
export declare const consumer: OutboxConsumer
export declare const logGroup: LogGroup
