import type { LocalCloud } from 'serverless-outbox/local'

export { localCloudTest } from 'serverless-outbox/testing/vitest'

export declare function placeOrder(cloud: LocalCloud): Promise<void>
