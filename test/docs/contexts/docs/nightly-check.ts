export { TransactionalOutbox } from 'serverless-outbox/cdk'
export { topic } from './operations.js'
