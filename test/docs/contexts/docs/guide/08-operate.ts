import type { IRole } from 'aws-cdk-lib/aws-iam'
import type { OutboxConsumer } from 'serverless-outbox/cdk'

export declare const consumer: OutboxConsumer
export declare const onCallRole: IRole
