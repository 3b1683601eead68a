export { TransactionalOutbox } from 'serverless-outbox/cdk'
export { outbox } from './consumers.js'
export { topic } from './operations.js'
