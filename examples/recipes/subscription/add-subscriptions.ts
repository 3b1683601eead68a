import { Stack } from 'aws-cdk-lib'
import { AttributeType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'
import { addPayments } from '../payment/add-payments.js'
import { renewals } from './definitions.js'

export function addSubscriptions(
  outbox: TransactionalOutbox,
  api: LambdaFunction, // calls `subscribe` and `cancel`
  renewer: LambdaFunction, // runs renewer.ts
  charger: LambdaFunction, // runs the payment recipe's charger.ts
): void {
  const subscriptions = new TableV2(Stack.of(outbox), 'Subscriptions', {
    partitionKey: { name: 'pk', type: AttributeType.STRING },
    sortKey: { name: 'sk', type: AttributeType.STRING },
    timeToLiveAttribute: 'obExpiresAt', // for the inboxes' records
    pointInTimeRecoverySpecification: { pointInTimeRecoveryEnabled: true },
  })
  addPayments(outbox, subscriptions, charger)
  outbox.addConsumer(renewals, { handler: renewer, inbox: { table: subscriptions } })

  for (const fn of [api, renewer]) {
    outbox.grantWrite(fn)
    subscriptions.grant(fn, 'dynamodb:GetItem', 'dynamodb:UpdateItem', 'dynamodb:ConditionCheckItem')
    fn.addEnvironment('SUBSCRIPTIONS_TABLE', subscriptions.tableName)
  }
}
