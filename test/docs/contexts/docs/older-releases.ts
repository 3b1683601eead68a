import type { Stack } from 'aws-cdk-lib'
import type { OutboxConsumer, OutboxMonitoring, TransactionalOutbox } from 'serverless-outbox/cdk'

export { AlarmRule, CompositeAlarm } from 'aws-cdk-lib/aws-cloudwatch'
export declare const stack: Stack
export declare const outbox: TransactionalOutbox
export declare const monitoring: OutboxMonitoring
export declare const consumers: OutboxConsumer[]
