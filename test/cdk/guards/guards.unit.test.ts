import { App, Duration, Stack } from 'aws-cdk-lib'
import { Match, Template } from 'aws-cdk-lib/assertions'
import { AttributeType, StreamViewType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { OUTBOX_INDEX, TransactionalOutbox, type TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { messageOf, setUpOutboxStack } from '../../support/cdk/outbox-stack.js'

describe('guardTable', () => {
  const shopTable = (scope: Stack) =>
    new TableV2(scope, 'Orders', {
      partitionKey: { name: 'pk', type: AttributeType.STRING },
      sortKey: { name: 'sk', type: AttributeType.STRING },
      dynamoStream: StreamViewType.NEW_IMAGE,
      timeToLiveAttribute: 'expiresAt',
      globalSecondaryIndexes: [OUTBOX_INDEX],
    })

  it('adds its statements to your table only once', () => {
    const statements = (times: number): unknown[] => {
      const { outbox, template } = setUpOutboxStack((stack) => ({ table: shopTable(stack) }))
      for (let time = 0; time < times; time += 1) outbox.guardTable()
      const [table] = Object.values(template().findResources('AWS::DynamoDB::GlobalTable'))
      return table?.['Properties'].Replicas[0].ResourcePolicy?.PolicyDocument.Statement ?? []
    }
    expect([0, 1, 2].map((times) => statements(times).length)).toEqual([0, 2, 2])
  })

  it("denies a put outside a transaction even to operators and the outbox's functions", () => {
    const [table] = Object.values(setUpOutboxStack().template().findResources('AWS::DynamoDB::GlobalTable'))
    const [put] = table?.['Properties'].Replicas[0].ResourcePolicy.PolicyDocument.Statement ?? []
    expect(put).toMatchObject({ Effect: 'Deny', Action: 'dynamodb:PutItem' })
    expect(put.Condition.StringNotEquals).toEqual({ 'dynamodb:EnclosingOperation': 'TransactWriteItems' })
    // Only service-linked roles and Identity Center roles are exempt.
    expect(put.Condition.ArnNotLike['aws:PrincipalArn']).toHaveLength(2)
  })

  it.each<[string, (stack: Stack) => TransactionalOutboxProps]>([
    ['a table in another stack', (stack) => ({ table: shopTable(new Stack(stack.node.root, 'There')) })],
    [
      'an imported table',
      (stack) => ({
        table: TableV2.fromTableAttributes(stack, 'Orders', {
          tableName: 'orders',
          tableStreamArn:
            'arn:aws:dynamodb:eu-west-1:111122223333:table/orders/stream/2026-01-01T00:00:00.000',
        }),
        tableHas: { newImages: true, ownerIndex: true, timeToLive: true },
      }),
    ],
  ])('rejects %s, whose policy cannot name the functions', (_, props) => {
    expect(messageOf(() => setUpOutboxStack(props).outbox.guardTable())).toContain(
      "- Expected `table` to be created in the outbox's stack 'Shop' so that it can be guarded",
    )
  })
})

describe("a replica of the outbox's table", () => {
  const withReplica = (context: Record<string, unknown>) => {
    const stack = new Stack(new App({ context }), 'Shop', { env: { region: 'eu-west-1' } })
    const { table } = new TransactionalOutbox(stack, 'Outbox')
    if (!(table instanceof TableV2)) throw new Error('Expected a TableV2')
    table.addReplica({ region: 'us-east-1' })
    return () => Template.fromStack(stack)
  }

  it("fails synth if it gets this Region's policy, which would block an outbox there", () => {
    expect(messageOf(withReplica({}))).toContain(
      "[Shop/Outbox/Table] Expected the table's policy to be only on its replica in eu-west-1, but it is also in us-east-1",
    )
  })

  it('is accepted with the feature flag `resourcePolicyPerReplica`', () => {
    expect(withReplica({ '@aws-cdk/aws-dynamodb:resourcePolicyPerReplica': true })).not.toThrow()
  })
})

describe('every guard', () => {
  it.each([
    [
      'service-linked roles, because DynamoDB abandons a replica whose role is denied',
      ':role/aws-service-role/*',
    ],
    ['Identity Center roles', ':role/aws-reserved/sso.amazonaws.com/*'],
  ])('exempts %s', (_, exempt) => {
    const text = JSON.stringify(setUpOutboxStack({ archive: true }).template().toJSON())
    const guards = text.match(/"ArnNotLike"/g) ?? []
    // The table has two guards. The bus, two queues and the bucket have one each.
    expect(guards).toHaveLength(6)
    expect(text.split(`${exempt}"`)).toHaveLength(guards.length + 1)
  })
})

it("the outbox's bus denies requests without TLS", () => {
  setUpOutboxStack()
    .template()
    .hasResourceProperties('AWS::Events::EventBusPolicy', {
      Statement: Match.objectLike({
        Effect: 'Deny',
        Principal: { AWS: '*' },
        Action: 'events:PutEvents',
        Condition: { Bool: { 'aws:SecureTransport': 'false' } },
      }),
    })
})

it('with `keepArchiveFor`, other roles may not tag an archive object as older than it is', () => {
  const { template } = setUpOutboxStack({ archive: true, keepArchiveFor: Duration.days(365) })
  const denial = Match.objectLike({
    Effect: 'Deny',
    Action: ['s3:PutObjectTagging', 's3:PutObjectVersionTagging'],
    Condition: Match.objectLike({
      ArnNotLike: Match.anyValue(),
      'ForAnyValue:StringEquals': { 's3:RequestObjectTagKeys': ['outbox-age-days'] },
    }),
  })
  template().hasResourceProperties('AWS::S3::BucketPolicy', {
    PolicyDocument: { Statement: Match.arrayWith([denial]) },
  })
})
