import type { TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'
import { expiry, mailing, newsletter } from './definitions.js'

export function addMailing(
  outbox: TransactionalOutbox,
  table: TableV2,
  writerFunction: LambdaFunction,
  mailingFunction: LambdaFunction,
  newsletterFunction: LambdaFunction,
): void {
  for (const fn of [writerFunction, mailingFunction, newsletterFunction])
    fn.addEnvironment('ITEMS_TABLE', table.tableName)

  outbox.grantWrite(writerFunction)
  table.grantReadWriteData(writerFunction)

  outbox.addConsumer(mailing, { handler: mailingFunction, inbox: { table } })
  outbox.grantWrite(mailingFunction)
  table.grant(mailingFunction, 'dynamodb:Query')

  outbox.addConsumer(newsletter, { handler: newsletterFunction, batchSize: 1, maxConcurrency: 2 })
  table.grant(newsletterFunction, 'dynamodb:GetItem')
}

export function addExpiry(outbox: TransactionalOutbox, table: TableV2, expiryFunction: LambdaFunction): void {
  outbox.addConsumer(expiry, { handler: expiryFunction, inbox: { table } })
  outbox.grantWrite(expiryFunction)
  table.grantReadWriteData(expiryFunction)
  expiryFunction.addEnvironment('ITEMS_TABLE', table.tableName)
}
