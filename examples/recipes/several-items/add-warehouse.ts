import type { TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'
import { warehouse } from './definitions.js'

export function addWarehouse(outbox: TransactionalOutbox, handler: LambdaFunction, stock: TableV2): void {
  outbox.addConsumer(warehouse, { handler, inbox: { table: stock } })
  outbox.grantWrite(handler)
  handler.addEnvironment('STOCK_TABLE', stock.tableName)
  stock.grant(
    handler,
    'dynamodb:GetItem',
    'dynamodb:PutItem',
    'dynamodb:UpdateItem',
    'dynamodb:ConditionCheckItem',
  )
}
