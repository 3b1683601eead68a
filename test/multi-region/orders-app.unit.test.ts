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

describe.each(REGIONS)('the stack of %s', (region) => {
  const stack = orders[region]
  const template = Template.fromStack(stack)

  it('has an outbox of its own on the replica of its Region, whose stream it asks for when it is deployed', () => {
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

  it('is warned of nothing', () => {
    expect(
      Annotations.fromStack(stack).findWarning('*', Match.stringLikeRegexp('serverless-outbox')),
    ).toEqual([])
  })
})

/** A table whose replica is in another Region than the stack. */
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

const home = (id: string): Stack =>
  new Stack(new App(), id, { env: { account: ACCOUNT, region: 'us-east-1' } })

it('`TableV2.replica` tells no stream that could be read: it is refused, with the command that prints the ARN', () => {
  const table = globalTable(home('Home')).replica('eu-west-1')
  const tableHas = { ownerIndex: true, timeToLive: true, newImages: true }
  expect(messageOf(() => new TransactionalOutbox(home('There'), 'Outbox', { table, tableHas }))).toMatch(
    /must be imported with `tableStreamArn`[\s\S]*describe-table[\s\S]*LatestStreamArn/,
  )
})

it('a replica of the table of another account takes its keys from there: its user says what it has', () => {
  const there = (): { stack: Stack; table: TableV2MultiAccountReplica } => {
    const stack = new Stack(new App(), 'There', { env: { account: '444455556666', region: 'eu-west-1' } })
    const source = `arn:aws:dynamodb:us-east-1:${ACCOUNT}:table/orders`
    const replicaSourceTable = TableV2.fromTableArn(stack, 'Source', source)
    return { stack, table: new TableV2MultiAccountReplica(stack, 'Table', { replicaSourceTable }) }
  }
  const untold = there()
  expect(messageOf(() => new TransactionalOutbox(untold.stack, 'Outbox', { table: untold.table }))).toContain(
    'set `tableHas.ownerIndex: true`',
  )
  const { stack, table } = there()
  const tableHas = { ownerIndex: true, timeToLive: true, newImages: true }
  new TransactionalOutbox(stack, 'Outbox', { table, tableHas })
  Template.fromStack(stack).hasResourceProperties('AWS::Lambda::EventSourceMapping', {
    EventSourceArn: { 'Fn::GetAtt': [Match.stringLikeRegexp('^Table'), 'StreamArn'] },
  })
})

it('strong consistency is refused: it has no transactions', () => {
  const stack = home('Strong')
  new TransactionalOutbox(stack, 'Outbox', { table: globalTable(stack, MultiRegionConsistency.STRONG) })
  expect(messageOf(() => Template.fromStack(stack))).toContain('strong multi-Region consistency')
})
