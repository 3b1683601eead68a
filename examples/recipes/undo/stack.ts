import type { IFunction } from 'aws-cdk-lib/aws-lambda'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'
import { stock } from './definitions.js'

export function addStock(outbox: TransactionalOutbox, handler: IFunction): void {
  outbox.addConsumer(stock, { handler, inbox: { table: outbox.table } })
  outbox.table.grant(
    handler,
    'dynamodb:PutItem',
    'dynamodb:GetItem',
    'dynamodb:UpdateItem',
    'dynamodb:ConditionCheckItem',
  )
}
