import type { ConsumerHandlers } from 'serverless-outbox'
import type { LocalCloud } from 'serverless-outbox/local'
import type { localCloudTest } from 'serverless-outbox/testing/vitest'
import type { shipping } from '../../guide-shop-events.js'

export { expect } from 'vitest'

export declare const definition: typeof shipping
export declare const handlers: ConsumerHandlers<typeof shipping>
export declare const cloud: LocalCloud

// The guide's `app.test.ts` declares these.
export declare const test: ReturnType<typeof localCloudTest>
export declare function write(cloud: LocalCloud, id: string): Promise<void>
export declare function previewOf(cloud: LocalCloud, id: string): Promise<object | undefined>
