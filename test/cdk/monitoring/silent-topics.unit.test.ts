import { Annotations, App, Stack } from 'aws-cdk-lib'
import { SlackChannelConfiguration } from 'aws-cdk-lib/aws-chatbot'
import { SnsAction } from 'aws-cdk-lib/aws-cloudwatch-actions'
import { AnyPrincipal, type IPrincipal, PolicyStatement, ServicePrincipal } from 'aws-cdk-lib/aws-iam'
import { Alias, type IKey, Key } from 'aws-cdk-lib/aws-kms'
import { CfnSubscription, CfnTopicInlinePolicy, type ITopic, Topic } from 'aws-cdk-lib/aws-sns'
import { EmailSubscription } from 'aws-cdk-lib/aws-sns-subscriptions'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import { override, synthErrorsOf } from '../../support/cdk/outbox-stack.js'

const EMAIL = 'on-call@example.com'

/** Synthesises, and returns the level, the construct and the ID of each of our messages. */
function findingsOf(app: App) {
  return app
    .synth()
    .stacks.flatMap(({ messages }) => messages)
    .flatMap(({ level, id, entry }) => {
      const finding = /ack: serverless-outbox:(\w+)/.exec(String(entry.data))?.[1]
      return finding === undefined ? [] : `${level} ${id.replace('/Resource', '')} ${finding}`
    })
    .sort()
}

function subscribedTopic(stack: Stack, id: string) {
  const topic = new Topic(stack, id, { enforceSSL: true })
  topic.addSubscription(new EmailSubscription(EMAIL))
  return topic
}

/** The first topic is the outbox's. One alarm also notifies each of the others. */
function addOutbox(stack: Stack, topic: ITopic, ...others: ITopic[]) {
  const { monitoring } = new TransactionalOutbox(stack, 'Outbox', { monitoring: { topic } })
  const alarms = Object.values(monitoring?.alarms ?? {})
  for (const [index, other] of others.entries()) alarms[index]?.addAlarmAction(new SnsAction(other))
}

it('notes once that an alarm topic has no subscriber, unless it is imported or the note is acknowledged', () => {
  const app = new App()
  const stack = new Stack(app, 'Shop')
  const [inline, slack, acknowledged] = [
    new Topic(stack, 'Inline'),
    new Topic(stack, 'Slack'),
    new Topic(stack, 'Acknowledged'),
  ]
  const imported = Topic.fromTopicArn(stack, 'Imported', 'arn:aws:sns:us-east-1:111122223333:pager')
  addOutbox(stack, new Topic(stack, 'Empty'), inline, slack, acknowledged, imported)
  new Topic(stack, 'WithoutAlarms')
  override(inline, 'Subscription', [{ Protocol: 'email', Endpoint: EMAIL }])
  Annotations.of(acknowledged).acknowledgeInfo('serverless-outbox:topicWithoutSubscriber')
  new SlackChannelConfiguration(stack, 'Channel', {
    slackChannelConfigurationName: 'alarms',
    slackWorkspaceId: 'T1',
    slackChannelId: 'C1',
    notificationTopics: [slack],
  })
  expect(findingsOf(app)).toEqual(['info /Shop/Empty topicWithoutSubscriber'])
})

it('follows a topic across stacks, and tells it from another with the same logical ID', () => {
  const app = new App()
  const [shared, shop] = [new Stack(app, 'Shared'), new Stack(app, 'Shop')]
  const second = new Topic(shared, 'Second')
  addOutbox(shop, new Topic(shared, 'Pager'), second)
  subscribedTopic(shop, 'Pager')
  new CfnSubscription(shop, 'Mail', { topicArn: second.topicArn, protocol: 'email', endpoint: EMAIL })
  expect(findingsOf(app)).toEqual(['info /Shared/Pager topicWithoutSubscriber'])
})

it('notes a second topic whose policy leaves out CloudWatch', () => {
  const app = new App()
  const stack = new Stack(app, 'Shop')
  function allowing(id: string, principal: IPrincipal) {
    const topic = subscribedTopic(stack, id)
    topic.addToResourcePolicy(
      new PolicyStatement({ principals: [principal], actions: ['sns:Publish'], resources: [topic.topicArn] }),
    )
    return topic
  }
  const inline = new Topic(stack, 'Inline')
  new CfnTopicInlinePolicy(stack, 'Policy', {
    topicArn: inline.topicArn,
    policyDocument: {
      Statement: { Effect: 'Deny', Principal: '*', Action: 'sns:DeleteTopic', Resource: '*' },
    },
  })
  addOutbox(
    stack,
    subscribedTopic(stack, 'First'),
    subscribedTopic(stack, 'Denying'),
    allowing('Budgets', new ServicePrincipal('budgets.amazonaws.com')),
    allowing('CloudWatch', new ServicePrincipal('cloudwatch.amazonaws.com')),
    allowing('Anyone', new AnyPrincipal()),
    inline,
  )
  expect(findingsOf(app)).toEqual([
    'info /Shop/Budgets topicPolicy',
    'info /Shop/Denying topicPolicy',
    'info /Shop/Inline topicPolicy',
    'info /Shop/Inline topicWithoutSubscriber',
  ])
})

it("refuses SNS's own key on a second topic, once for all its alarms", () => {
  const stack = new Stack(new App(), 'Shop')
  const second = new Topic(stack, 'Second', { masterKey: Alias.fromAliasName(stack, 'Key', 'alias/aws/sns') })
  addOutbox(stack, subscribedTopic(stack, 'First'), second, second)
  expect(synthErrorsOf(stack)).toEqual([expect.stringMatching(/`alias\/aws\/sns`.*`masterKey`/)])
})

function encryptedTopic(stack: Stack, id: string, masterKey: IKey) {
  const topic = new Topic(stack, id, { masterKey })
  topic.addSubscription(new EmailSubscription(EMAIL))
  return topic
}

it('refuses a second topic whose key CloudWatch may not use, once for all its alarms', () => {
  const stack = new Stack(new App(), 'Shop')
  const key = new Key(stack, 'Key')
  key.grantDecrypt(new ServicePrincipal('budgets.amazonaws.com'))
  const second = encryptedTopic(stack, 'Second', key)
  addOutbox(stack, subscribedTopic(stack, 'First'), second, second)
  expect(synthErrorsOf(stack)).toEqual([expect.stringMatching(/'Shop\/Second\/Resource'.*`key\.grant\(/)])
})

it("accepts a second topic's key that CloudWatch may use, and warns once about each that it cannot read", () => {
  const app = new App()
  const [keys, stack] = [new Stack(app, 'Keys'), new Stack(app, 'Shop')]
  const [granted, open] = [new Key(keys, 'Granted'), new Key(stack, 'Open')]
  granted.grant(new ServicePrincipal('cloudwatch.amazonaws.com'), 'kms:Decrypt', 'kms:GenerateDataKey')
  open.addToResourcePolicy(
    new PolicyStatement({ principals: [new AnyPrincipal()], actions: ['kms:*'], resources: ['*'] }),
  )
  const imported = Key.fromKeyArn(stack, 'Key', 'arn:aws:kms:eu-west-1:111122223333:key/8f0e3a4e-0000')
  const unknown = encryptedTopic(stack, 'Unknown', imported)
  addOutbox(
    stack,
    encryptedTopic(stack, 'First', imported),
    encryptedTopic(stack, 'Second', granted),
    encryptedTopic(stack, 'Third', open),
    unknown,
    unknown,
  )
  expect(findingsOf(app)).toEqual([
    'warning /Shop/Outbox/Monitoring topicKey',
    'warning /Shop/Unknown topicKey',
  ])
})
