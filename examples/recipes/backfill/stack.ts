import type { ITable } from 'aws-cdk-lib/aws-dynamodb'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'
import { orderList } from './definitions.js'

export function addOrderList(outbox: TransactionalOutbox, table: ITable, handler: LambdaFunction): void {
  outbox.addConsumer(orderList, { handler, inbox: { table } })
  table.grant(handler, 'dynamodb:UpdateItem')
}
