import type { TransactionalOutboxProps } from 'serverless-outbox/cdk'

export { defineConsumer, defineEvent } from 'serverless-outbox'
export { TransactionalOutbox } from 'serverless-outbox/cdk'
export { z } from 'zod'
export { orderPlaced } from './order-writer.js'

export declare const yourProps: TransactionalOutboxProps
