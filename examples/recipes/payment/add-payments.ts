import { Duration } from 'aws-cdk-lib'
import type { TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'
import { payments } from './definitions.js'

/** @param charger the function that runs charger.ts */
export function addPayments(
  outbox: TransactionalOutbox,
  subscriptions: TableV2,
  charger: LambdaFunction,
): void {
  outbox.addConsumer(payments, {
    handler: charger,
    inbox: { table: subscriptions },
    batchSize: 1,
    maxConcurrency: 5,
    retry: { giveUpAfter: Duration.days(2) }, // longer than your longest backlog
  })
  outbox.grantWrite(charger)
  subscriptions.grant(charger, 'dynamodb:GetItem', 'dynamodb:UpdateItem', 'dynamodb:ConditionCheckItem')
  charger.addEnvironment('SUBSCRIPTIONS_TABLE', subscriptions.tableName)
}
