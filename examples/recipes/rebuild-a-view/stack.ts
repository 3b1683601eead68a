import type { Stack } from 'aws-cdk-lib'
import { AttributeType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'
import { balances } from './definitions.js'

export function addBalances(stack: Stack, outbox: TransactionalOutbox, handler: LambdaFunction): void {
  const table = new TableV2(stack, 'BalancesV2Table', {
    partitionKey: { name: 'pk', type: AttributeType.STRING },
    sortKey: { name: 'sk', type: AttributeType.STRING },
    timeToLiveAttribute: 'obExpiresAt',
    pointInTimeRecoverySpecification: { pointInTimeRecoveryEnabled: true },
  })
  outbox.addConsumer(balances, { handler, inbox: { table } })
  table.grant(handler, 'dynamodb:UpdateItem')
}
