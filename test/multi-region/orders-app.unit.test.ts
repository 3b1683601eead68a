import { App, Stack } from 'aws-cdk-lib'
import { Annotations, Match, Template } from 'aws-cdk-lib/assertions'
import {
  AttributeType,
  MultiRegionConsistency,
  StreamViewType,
  TableV2,
  TableV2MultiAccountReplica,
} from 'aws-cdk-lib/aws-dynamodb'
import { OUTBOX_INDEX, TransactionalOutbox } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { messageOf } from '../support/cdk/outbox-stack.js'
import { ordersApp, REGIONS } from './orders-app.js'

const ACCOUNT = '111122223333'
const app = new App()
const orders = ordersApp(app, ACCOUNT)

describe.each(REGIONS)('the stack in %s', (region) => {
  const stack = orders[region]
  const template = Template.fromStack(stack)

  it("has an outbox on its Region's replica, and looks up the replica's stream during deployment", () => {
    template.resourceCountIs('AWS::DynamoDB::GlobalTable', 0)
    template.resourceCountIs('AWS::Events::EventBus', 1)
    const [stream] = Object.keys(template.findResources('Custom::AWS'))
    template.hasResourceProperties('AWS::Lambda::EventSourceMapping', {
      EventSourceArn: { 'Fn::GetAtt': [stream, 'Table.LatestStreamArn'] },
    })
    const arn = {
      'Fn::Join': ['', ['arn:', { Ref: 'AWS::Partition' }, `:dynamodb:${region}:${ACCOUNT}:table/orders`]],
    }
    expect(JSON.stringify(template.toJSON())).toContain(JSON.stringify(arn))
    expect(stack.outbox.table.tableName).toBe('orders')
  })

  it('has no warnings', () => {
    expect(
      Annotations.fromStack(stack).findWarning('*', Match.stringLikeRegexp('serverless-outbox')),
    ).toEqual([])
  })
})

/** Creates a table with replicas in other Regions than the stack's. */
function globalTable(stack: Stack, multiRegionConsistency?: MultiRegionConsistency): TableV2 {
  const others = multiRegionConsistency === undefined ? ['eu-west-1'] : ['us-east-2', 'us-west-2']
  return new TableV2(stack, 'Table', {
    partitionKey: { name: 'pk', type: AttributeType.STRING },
    sortKey: { name: 'sk', type: AttributeType.STRING },
    tableName: 'orders',
    dynamoStream: StreamViewType.NEW_IMAGE,
    globalSecondaryIndexes: [OUTBOX_INDEX],
    replicas: others.map((region) => ({ region })),
    ...(multiRegionConsistency === undefined
      ? { timeToLiveAttribute: 'expiresAt' }
      : { multiRegionConsistency }),
  })
}

const homeStack = (id: string): Stack =>
  new Stack(new App(), id, { env: { account: ACCOUNT, region: 'us-east-1' } })

it('a table from `TableV2.replica` is refused, with the command that prints its stream ARN', () => {
  const table = globalTable(homeStack('Home')).replica('eu-west-1')
  const tableHas = { ownerIndex: true, timeToLive: true, newImages: true }
  expect(messageOf(() => new TransactionalOutbox(homeStack('There'), 'Outbox', { table, tableHas }))).toMatch(
    /must be imported with `tableStreamArn`[\s\S]*describe-table[\s\S]*LatestStreamArn/,
  )
})

it("a replica of another account's table needs `tableHas`, because the construct cannot see its indexes", () => {
  const setUpReplica = (): { stack: Stack; table: TableV2MultiAccountReplica } => {
    const stack = new Stack(new App(), 'There', { env: { account: '444455556666', region: 'eu-west-1' } })
    const source = `arn:aws:dynamodb:us-east-1:${ACCOUNT}:table/orders`
    const replicaSourceTable = TableV2.fromTableArn(stack, 'Source', source)
    return { stack, table: new TableV2MultiAccountReplica(stack, 'Table', { replicaSourceTable }) }
  }
  const undeclared = setUpReplica()
  expect(
    messageOf(() => new TransactionalOutbox(undeclared.stack, 'Outbox', { table: undeclared.table })),
  ).toContain('set `tableHas.ownerIndex: true`')
  const { stack, table } = setUpReplica()
  const tableHas = { ownerIndex: true, timeToLive: true, newImages: true }
  new TransactionalOutbox(stack, 'Outbox', { table, tableHas })
  Template.fromStack(stack).hasResourceProperties('AWS::Lambda::EventSourceMapping', {
    EventSourceArn: { 'Fn::GetAtt': [Match.stringLikeRegexp('^Table'), 'StreamArn'] },
  })
})

it('a table with strong multi-Region consistency is refused, because it has no transactions', () => {
  const stack = homeStack('Strong')
  new TransactionalOutbox(stack, 'Outbox', { table: globalTable(stack, MultiRegionConsistency.STRONG) })
  expect(messageOf(() => Template.fromStack(stack))).toContain('strong multi-Region consistency')
})
