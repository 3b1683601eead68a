import { Duration, type Stack } from 'aws-cdk-lib'
import type { TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import { RateLimit, type TransactionalOutbox } from 'serverless-outbox/cdk'
import { payments } from './definitions.js'

/** Replaces only the call of `addConsumer` in add-payments.ts. `charger` still needs that file's grants and variable. */
export function addLimitedPayments(
  stack: Stack,
  outbox: TransactionalOutbox,
  subscriptions: TableV2,
  charger: LambdaFunction,
): void {
  const rateLimit = new RateLimit(stack, 'PaymentProvider', {
    events: 5,
    per: Duration.seconds(1),
    handlerTime: Duration.seconds(1),
  })
  outbox.addConsumer(payments, {
    handler: charger,
    inbox: { table: subscriptions },
    batchSize: 1,
    rateLimit,
    retry: { giveUpAfter: Duration.days(2) }, // longer than your longest backlog
  })
}
