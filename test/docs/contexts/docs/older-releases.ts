import type { Stack } from 'aws-cdk-lib'
import type { ConsumedEvent } from 'serverless-outbox'
import type { OutboxConsumer, OutboxMonitoring } from 'serverless-outbox/cdk'

export { AlarmRule, CompositeAlarm } from 'aws-cdk-lib/aws-cloudwatch'
export { createConsumer, defineConsumer, on } from 'serverless-outbox'
export { orderPaid, outbox, shippingFunction, shippingTable } from './consumers.js'
export declare function shipmentOf(event: ConsumedEvent): Record<string, unknown>
export declare const stack: Stack
export declare const monitoring: OutboxMonitoring
export declare const consumers: OutboxConsumer[]
