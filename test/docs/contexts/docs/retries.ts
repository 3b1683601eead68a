import type { ConsumerHandlers } from 'serverless-outbox'
import type { mail } from './guide/04-failures.js'

export { createConsumer } from 'serverless-outbox'
export { Duration, mail, mailFunction, mailUrl, outbox } from './guide/04-failures.js'

export declare const handlers: ConsumerHandlers<typeof mail>
export declare const tracker: { report(error: unknown, fields: object): Promise<void> }
