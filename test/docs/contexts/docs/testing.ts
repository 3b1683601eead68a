import type { ConsumerHandlers } from 'serverless-outbox'
import type { shipping } from '../../guide-shop-events.js'

export declare const definition: typeof shipping
export declare const handlers: ConsumerHandlers<typeof shipping>
