import type { Stack } from 'aws-cdk-lib'
import type { OutboxConsumer, OutboxMonitoring } from 'serverless-outbox/cdk'

export { AlarmRule, CompositeAlarm } from 'aws-cdk-lib/aws-cloudwatch'
export declare const stack: Stack
export declare const monitoring: OutboxMonitoring
export declare const consumers: OutboxConsumer[]
