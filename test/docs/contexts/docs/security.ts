import type { Role } from 'aws-cdk-lib/aws-iam'
import type { LogGroup } from 'aws-cdk-lib/aws-logs'
import type { OutboxConsumer } from 'serverless-outbox/cdk'

export declare const onCallRole: Role
export declare const consumer: OutboxConsumer
export declare const logGroup: LogGroup
