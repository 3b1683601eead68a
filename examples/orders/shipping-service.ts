import { RemovalPolicy } from 'aws-cdk-lib'
import { AttributeType, Billing, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { Construct } from 'constructs'
import type { OutboxConsumer, TransactionalOutbox } from 'serverless-outbox/cdk'
import { shipping } from './consumers.js'
import { exampleFunction } from './example-function.js'

/** Ships each paid order once. Its inbox is in its own table, so that effect and inbox commit together. */
export class Shipping extends Construct {
  readonly table: TableV2
  readonly consumer: OutboxConsumer

  constructor(scope: Construct, id: string, outbox: TransactionalOutbox) {
    super(scope, id)
    this.table = new TableV2(this, 'Table', {
      partitionKey: { name: 'pk', type: AttributeType.STRING },
      billing: Billing.onDemand(),
      pointInTimeRecoverySpecification: { pointInTimeRecoveryEnabled: true },
      timeToLiveAttribute: 'obExpiresAt',
      removalPolicy: RemovalPolicy.RETAIN,
    })
    const handler = exampleFunction(this, 'Function', { entry: 'shipping.ts' })
    const inbox = { table: this.table, keys: { partitionKey: 'pk' } }
    this.consumer = outbox.addConsumer(shipping, { scope: this, id: 'Consumer', handler, inbox })
    this.table.grant(handler, 'dynamodb:PutItem')
    // For the items that it reads with `tx.get`.
    this.table.grant(handler, 'dynamodb:GetItem', 'dynamodb:UpdateItem', 'dynamodb:ConditionCheckItem')
  }
}
