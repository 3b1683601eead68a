export { Duration } from 'aws-cdk-lib'
export { TransactionalOutbox } from 'serverless-outbox/cdk'
