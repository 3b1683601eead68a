import { App, CfnParameter, type CfnResource, Fn, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { PolicyStatement, ServicePrincipal } from 'aws-cdk-lib/aws-iam'
import { CfnTopic, CfnTopicInlinePolicy, CfnTopicPolicy, Topic, TopicPolicy } from 'aws-cdk-lib/aws-sns'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { shipping } from '../../support/cdk/defined-consumer.js'
import { synthErrorsOf, warningsOf } from '../../support/cdk/outbox-stack.js'

function statementsOf(stack: Stack) {
  return Object.values<{ Type: string; Properties: { PolicyDocument: { Statement: object[] } } }>(
    Template.fromStack(stack).toJSON()['Resources'],
  )
    .filter(({ Type }) => /^AWS::SNS::Topic(Inline)?Policy$/.test(Type))
    .flatMap(({ Properties }) => Properties.PolicyDocument.Statement)
}

const env = { account: '111122223333', region: 'eu-west-1' }

function setUp(topicProps = {}, topicEnv = env) {
  const root = new App()
  const shared = new Stack(root, 'Shared', { env: topicEnv })
  const topic = new Topic(shared, 'Alarms', { topicName: 'alarms', ...topicProps })
  const stack = new Stack(root, 'Shop', { env })
  const outbox = new TransactionalOutbox(stack, 'Outbox', { monitoring: { topic } })
  return { shared, topic, stack, outbox }
}

const ALARMS_MAY_PUBLISH = {
  Sid: expect.stringMatching(/^\w+$/),
  Effect: 'Allow',
  Principal: { Service: 'cloudwatch.amazonaws.com' },
  Action: 'sns:Publish',
  Resource: { Ref: expect.stringMatching(/^Alarms/) },
  Condition: { StringEquals: { 'aws:SourceAccount': env.account } },
}

const BUDGETS = {
  Effect: 'Allow',
  Principal: { Service: 'budgets.amazonaws.com' },
  Action: 'sns:Publish',
  Resource: '*',
}

describe("a topic with a policy, which replaces SNS's default", () => {
  it('lets CloudWatch publish when `enforceSSL` creates the policy', () => {
    expect(statementsOf(setUp({ enforceSSL: true }).shared)).toEqual([
      expect.objectContaining({ Effect: 'Deny' }),
      ALARMS_MAY_PUBLISH,
    ])
  })

  it.each<[string, (topic: Topic) => unknown]>([
    ['a grant', (topic) => topic.grantPublish(new ServicePrincipal('budgets.amazonaws.com'))],
    [
      'a TopicPolicy',
      (topic) =>
        new TopicPolicy(topic.stack, 'Policy', { topics: [topic] }).document.addStatements(
          PolicyStatement.fromJson(BUDGETS),
        ),
    ],
    [
      'a CfnTopicPolicy',
      ({ stack, node }) =>
        new CfnTopicPolicy(stack, 'Policy', {
          topics: [(node.defaultChild as CfnResource).ref],
          policyDocument: { Statement: BUDGETS },
        }),
    ],
    [
      'a CfnTopicInlinePolicy',
      ({ stack, topicArn }) =>
        new CfnTopicInlinePolicy(stack, 'Policy', { topicArn, policyDocument: { Statement: [BUDGETS] } }),
    ],
  ])('lets CloudWatch publish when the app adds %s after the outbox', (_, addPolicy) => {
    const { shared, topic } = setUp()
    addPolicy(topic)
    expect(statementsOf(shared)).toEqual([
      expect.objectContaining({ Principal: BUDGETS.Principal }),
      ALARMS_MAY_PUBLISH,
    ])
  })

  it('gets only one statement for several outboxes and consumers', () => {
    const { shared, topic, stack, outbox } = setUp({ enforceSSL: true })
    outbox.addConsumer(shipping, { handler: handlerFunction(stack) })
    new TransactionalOutbox(stack, 'Second', { monitoring: { topic } })
    expect(statementsOf(shared)).toHaveLength(2)
  })

  it("allows the alarms' account if the topic is in another account", () => {
    const { shared, stack } = setUp({ enforceSSL: true }, { ...env, account: '444455556666' })
    expect(statementsOf(shared)).toContainEqual(ALARMS_MAY_PUBLISH)
    expect(warningsOf(stack)).toEqual([])
  })
})

describe('a topic without a policy', () => {
  it('keeps the default, which other services may depend on', () => {
    const { shared, stack } = setUp()
    expect(statementsOf(shared)).toEqual([])
    expect(warningsOf(stack)).toEqual([])
  })

  it("does not touch another topic's policy", () => {
    const { shared } = setUp()
    new Topic(shared, 'Other', { enforceSSL: true })
    expect(statementsOf(shared)).toHaveLength(1)
  })

  it('gets a warning if it is in another account, which the default shuts out', () => {
    const { stack } = setUp({}, { ...env, account: '444455556666' })
    expect(warningsOf(stack)).toEqual([expect.stringMatching(/444455556666.*topicPolicy/)])
  })
})

describe('a key that is set on a CfnTopic', () => {
  function setUpWithKey(kmsMasterKeyId: (stack: Stack) => string): Stack {
    const stack = new Stack(new App(), 'Shop')
    const { ref } = new CfnTopic(stack, 'Alarms', { kmsMasterKeyId: kmsMasterKeyId(stack) })
    new TransactionalOutbox(stack, 'Outbox', {
      monitoring: { topic: Topic.fromTopicArn(stack, 'Topic', ref) },
    })
    return stack
  }

  it("is refused if it is SNS's own", () => {
    expect(synthErrorsOf(setUpWithKey(() => 'alias/aws/sns'))).toEqual([
      expect.stringContaining('`alias/aws/sns`'),
    ])
  })

  it.each<[string, (stack: Stack) => string]>([
    ['is another key', () => 'alias/alarms'],
    ['is a parameter', (stack) => new CfnParameter(stack, 'Key', { default: 'alias/aws/sns' }).valueAsString],
    ['depends on a condition', () => Fn.conditionIf('IsLive', 'alias/alarms', 'alias/aws/sns').toString()],
  ])('gets a warning if it %s', (_, key) => {
    expect(warningsOf(setUpWithKey(key))).toEqual([expect.stringContaining('topicKey')])
  })
})
