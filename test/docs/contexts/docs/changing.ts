import type { TransactionalOutboxProps } from 'serverless-outbox/cdk'

export { defineConsumer, defineEvent } from 'serverless-outbox'
export { TransactionalOutbox } from 'serverless-outbox/cdk'
export { z } from 'zod'
export { orderPlaced } from './order-writer.js'

export declare const yourProps: TransactionalOutboxProps
export declare const TableName: string
export declare const oldName: string
export declare const newName: string

export { consumer, onCallRole } from './security.js'
