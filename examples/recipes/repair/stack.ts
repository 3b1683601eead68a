import { Duration } from 'aws-cdk-lib'
import type { TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'
import { repair } from './definitions.js'

export function addRepair(outbox: TransactionalOutbox, invoices: TableV2, handler: LambdaFunction): void {
  outbox.addConsumer(repair, {
    handler,
    inbox: { table: invoices },
    retry: { giveUpAfter: Duration.minutes(5) },
  })
  outbox.grantWrite(handler)
  invoices.grant(handler, 'dynamodb:GetItem', 'dynamodb:UpdateItem')
  handler.addEnvironment('INVOICES_TABLE', invoices.tableName)
}
