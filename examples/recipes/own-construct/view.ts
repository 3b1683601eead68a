import { Duration } from 'aws-cdk-lib'
import { AttributeType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { Runtime } from 'aws-cdk-lib/aws-lambda'
import { NodejsFunction } from 'aws-cdk-lib/aws-lambda-nodejs'
import { Construct } from 'constructs'
import type { ConsumerDefinition } from 'serverless-outbox'
import type { OutboxConsumer, TransactionalOutbox } from 'serverless-outbox/cdk'

export interface ViewProps {
  readonly outbox: TransactionalOutbox
  readonly definition: ConsumerDefinition
  readonly entry: string
}

/** A table that a consumer keeps up to date. */
export class View extends Construct {
  readonly table: TableV2
  readonly consumer: OutboxConsumer

  constructor(scope: Construct, id: string, props: ViewProps) {
    super(scope, id)
    this.table = new TableV2(this, 'Table', {
      partitionKey: { name: 'pk', type: AttributeType.STRING },
      sortKey: { name: 'sk', type: AttributeType.STRING },
      timeToLiveAttribute: 'obExpiresAt',
      pointInTimeRecoverySpecification: { pointInTimeRecoveryEnabled: true },
    })
    const handler = new NodejsFunction(this, 'Function', {
      entry: props.entry,
      runtime: Runtime.NODEJS_26_X,
      memorySize: 256,
      timeout: Duration.seconds(30),
      bundling: { bundleAwsSDK: true, mainFields: ['module', 'main'], minify: true },
    })
    this.table.grantReadWriteData(handler)
    this.consumer = props.outbox.addConsumer(props.definition, {
      scope: this, // puts its rule, queues and alarms inside this construct
      handler,
      inbox: { table: this.table },
    })
  }
}
