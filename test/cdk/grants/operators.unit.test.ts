import { App, Stack } from 'aws-cdk-lib'
import { Annotations, Match, Template } from 'aws-cdk-lib/assertions'
import {
  AccountRootPrincipal,
  ArnPrincipal,
  Group,
  type IGrantable,
  ManagedPolicy,
  Role,
  User,
} from 'aws-cdk-lib/aws-iam'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { OutboxConsumer, TransactionalOutbox } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { audit } from '../../support/cdk/defined-consumer.js'
import { messageOf, resource, setUpOutboxStack } from '../../support/cdk/outbox-stack.js'

describe('grantOperate', () => {
  const warnings = (grantee: (stack: Stack) => IGrantable): string[] => {
    const { stack, outbox } = setUpOutboxStack()
    outbox.grantOperate(grantee(stack))
    return Annotations.fromStack(stack)
      .findWarning('*', Match.stringLikeRegexp('tagOperator'))
      .map(({ id }) => id)
  }

  it.each<[string, (stack: Stack) => IGrantable, string]>([
    ['a managed policy', (stack) => new ManagedPolicy(stack, 'Operators'), '/Shop/Outbox'],
    [
      'an imported role',
      (stack) => Role.fromRoleArn(stack, 'Operator', 'arn:aws:iam::111122223333:role/Operator'),
      '/Shop/Operator',
    ],
  ])('warns that %s must be tagged by hand', (_, grantee, where) => {
    expect(warnings(grantee)).toEqual([where])
  })

  it.each<[string, (stack: Stack) => IGrantable]>([
    ['a user', (stack) => new User(stack, 'Operator')],
    ['a group', (stack) => new Group(stack, 'Operators')],
    ['a role', (stack) => new Role(stack, 'Operator', { assumedBy: new AccountRootPrincipal() })],
  ])('gives no warning for %s', (_, grantee) => {
    expect(warnings(grantee)).toEqual([])
  })

  it('throws for a grantee without a policy', () => {
    const { outbox } = setUpOutboxStack()
    const role = new ArnPrincipal('arn:aws:iam::111122223333:role/Operator')
    expect(messageOf(() => outbox.grantOperate(role))).toContain('could not be added')
  })
})

it.each(['grantOperate', 'grantOnCall'] as const)(
  "%s lets an operator read the alarm topics, without importing another stack's",
  (grant) => {
    const app = new App({ context: { '@aws-cdk/core:defaultCrossStackReferences': 'strong' } })
    const [paging, shop] = [new Stack(app, 'Paging'), new Stack(app, 'Shop')]
    const [shared, own] = [new Topic(paging, 'Shared'), new Topic(shop, 'Own')]
    const outbox = new TransactionalOutbox(shop, 'Outbox', { source: 'shop', monitoring: { topic: shared } })
    const consumer = new OutboxConsumer(shop, 'Audit', audit, {
      eventBus: outbox.eventBus,
      source: 'shop',
      handler: handlerFunction(shop),
      monitoring: { topic: own },
    })
    const role = new Role(shop, 'Operator', { assumedBy: new AccountRootPrincipal() })
    outbox[grant](role)
    if (grant === 'grantOperate') consumer.grantOperate(role)

    const topics = Object.values(Template.fromStack(shop).toJSON()['Resources'])
      .flatMap(({ Properties }) => Properties?.PolicyDocument?.Statement ?? [])
      .flatMap(({ Action, Resource }) => (Action === 'sns:GetTopicAttributes' ? Resource : []))
    expect(topics).toHaveLength(2)
    expect(topics).toContainEqual(shop.resolve(own.topicArn))
    expect(topics).toContainEqual({ 'Fn::GetStackOutput': expect.objectContaining({ StackName: 'Paging' }) })
  },
)

it("grantReplay lets an operator read both a handler's alias and its function", () => {
  const { stack, outbox, template } = setUpOutboxStack({ customEventBus: true })
  const fn = handlerFunction(stack)
  const handler = fn.addAlias('live')
  const role = new Role(stack, 'Operator', { assumedBy: new AccountRootPrincipal() })
  outbox.addConsumer(audit, { handler }).grantReplay(role)

  const { PolicyDocument } = resource(template(), 'AWS::IAM::Policy', 'Operator').Properties
  expect(PolicyDocument).toMatchObject({
    Statement: expect.arrayContaining([
      {
        Effect: 'Allow',
        Action: 'lambda:GetFunctionConfiguration',
        Resource: stack.resolve([handler.functionArn, fn.functionArn]),
      },
    ]),
  })
})
