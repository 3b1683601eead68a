import { Duration, type Stack } from 'aws-cdk-lib'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import { RateLimit, type TransactionalOutbox } from 'serverless-outbox/cdk'
import { receipts } from './receipts.js'

/** @param mailer the function that runs mailer.ts */
export function addLimitedReceipts(stack: Stack, outbox: TransactionalOutbox, mailer: LambdaFunction): void {
  const rateLimit = new RateLimit(stack, 'MailProvider', {
    events: 5,
    per: Duration.seconds(1),
    handlerTime: Duration.seconds(1),
  })
  outbox.addConsumer(receipts, { handler: mailer, batchSize: 1, rateLimit })
}
