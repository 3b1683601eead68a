import { type App, RemovalPolicy, Stack, type StackProps } from 'aws-cdk-lib'
import { AttributeType, type ITable, StreamViewType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { PolicyStatement } from 'aws-cdk-lib/aws-iam'
import { AwsCustomResource, AwsCustomResourcePolicy, PhysicalResourceId } from 'aws-cdk-lib/custom-resources'
import type { Construct } from 'constructs'
import { OUTBOX_INDEX, TransactionalOutbox, type TransactionalOutboxProps } from 'serverless-outbox/cdk'

export const REGIONS = ['us-east-1', 'eu-west-1'] as const
export type Region = (typeof REGIONS)[number]

const [HOME, ...OTHERS] = REGIONS
const TABLE_NAME = 'orders'

/** The global table. It is created in one Region, and has a replica with the same name in each other Region. */
class OrdersTable extends Stack {
  constructor(scope: Construct, id: string, props: StackProps) {
    super(scope, id, props)
    new TableV2(this, 'Table', {
      tableName: TABLE_NAME,
      partitionKey: { name: 'pk', type: AttributeType.STRING },
      sortKey: { name: 'sk', type: AttributeType.STRING },
      replicas: OTHERS.map((region) => ({ region })),
      // The replicas get these settings too.
      dynamoStream: StreamViewType.NEW_IMAGE,
      timeToLiveAttribute: 'obExpiresAt',
      globalSecondaryIndexes: [OUTBOX_INDEX],
      removalPolicy: RemovalPolicy.RETAIN,
    })
  }
}

export interface OrdersProps extends StackProps {
  readonly outbox?: Pick<TransactionalOutboxProps, 'relay' | 'retry' | 'sweeper'>
}

/** Each Region has a relay, a sweeper, a bus and queues, and reads the stream of its replica. */
export class Orders extends Stack {
  readonly outbox: TransactionalOutbox

  constructor(scope: Construct, id: string, props: OrdersProps) {
    super(scope, id, props)
    this.outbox = new TransactionalOutbox(this, 'Outbox', {
      verify: false,
      ...props.outbox,
      source: 'orders',
      table: localReplica(this),
      tableHas: { ownerIndex: true, timeToLive: true, newImages: true },
      ttlAttribute: 'obExpiresAt',
    })
  }
}

/** Imports the replica in the stack's Region. Its stream's ARN ends in a timestamp, so the deployment looks it up. */
function localReplica(stack: Stack): ITable {
  const tableArn = stack.formatArn({ service: 'dynamodb', resource: 'table', resourceName: TABLE_NAME })
  const described = new AwsCustomResource(stack, 'TableStream', {
    onUpdate: {
      service: 'DynamoDB',
      action: 'DescribeTable',
      parameters: { TableName: TABLE_NAME },
      outputPaths: ['Table.LatestStreamArn'],
      physicalResourceId: PhysicalResourceId.fromResponse('Table.LatestStreamArn'),
    },
    installLatestAwsSdk: false,
    policy: AwsCustomResourcePolicy.fromStatements([
      new PolicyStatement({ actions: ['dynamodb:DescribeTable'], resources: [tableArn] }),
    ]),
  })
  return TableV2.fromTableAttributes(stack, 'Table', {
    tableArn,
    tableStreamArn: described.getResponseField('Table.LatestStreamArn'),
    grantIndexPermissions: true,
  })
}

/** One stack for the table, and one with an outbox for each Region. */
export function ordersApp(
  app: App,
  account: string,
  outbox: OrdersProps['outbox'] = {},
): Readonly<Record<Region, Orders>> {
  const table = new OrdersTable(app, 'OrdersTable', { env: { account, region: HOME } })
  const orders = (region: Region): Orders => {
    const stack = new Orders(app, `Orders-${region}`, { env: { account, region }, outbox })
    stack.addStackDependency(table)
    return stack
  }
  return { 'us-east-1': orders('us-east-1'), 'eu-west-1': orders('eu-west-1') }
}
