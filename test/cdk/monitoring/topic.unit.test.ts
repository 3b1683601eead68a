import { App, CfnParameter, Stack } from 'aws-cdk-lib'
import { Annotations, Match, Template } from 'aws-cdk-lib/assertions'
import { Alias, type IKey, Key } from 'aws-cdk-lib/aws-kms'
import { type ITopic, Topic } from 'aws-cdk-lib/aws-sns'
import { TransactionalOutbox, type TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { shipping } from '../../support/cdk/defined-consumer.js'
import { messageOf, setUpOutboxStack, synthErrorsOf } from '../../support/cdk/outbox-stack.js'

describe('validating the topic', () => {
  it('rejects a FIFO topic', () => {
    const fifo = (stack: Stack): TransactionalOutboxProps => ({
      monitoring: { topic: new Topic(stack, 'Bell', { fifo: true }) },
    })
    expect(messageOf(() => setUpOutboxStack(fifo))).toContain(
      'Expected `topic` to be a standard topic: alarms cannot notify a FIFO topic.',
    )
  })

  it('rejects a topic in another Region', () => {
    const elsewhere = (stack: Stack): TransactionalOutboxProps => ({
      monitoring: { topic: Topic.fromTopicArn(stack, 'Bell', 'arn:aws:sns:us-east-1:111122223333:bell') },
    })
    const here = { env: { account: '111122223333', region: 'eu-west-1' } }
    expect(messageOf(() => setUpOutboxStack(elsewhere, here))).toContain(
      'Expected `topic` to be in eu-west-1, the Region of the outbox, got one in us-east-1. Notify a topic in eu-west-1 that forwards to the other.',
    )
  })
})

const setUpTopic = (masterKey: (stack: Stack) => IKey | undefined) =>
  setUpOutboxStack((stack) => ({
    monitoring: { topic: new Topic(stack, 'Bell', { masterKey: masterKey(stack) }) },
  }))

const allWarnings = ({ stack }: ReturnType<typeof setUpTopic>): readonly string[] =>
  Annotations.fromStack(stack)
    .findWarning('*', Match.anyValue())
    .map(({ entry }) => String(entry.data))

describe("the topic's key", () => {
  it("lets CloudWatch use the topic's key, because notifications are silently lost without it", () => {
    const encrypted = setUpTopic((stack) => new Key(stack, 'Key'))
    encrypted.template().hasResourceProperties('AWS::KMS::Key', {
      KeyPolicy: {
        Statement: Match.arrayWith([
          {
            Effect: 'Allow',
            Principal: { Service: 'cloudwatch.amazonaws.com' },
            Action: ['kms:Decrypt', 'kms:GenerateDataKey'],
            Resource: '*',
          },
        ]),
      },
    })
    expect(allWarnings(encrypted)).toEqual([])
  })

  it("refuses SNS's own key, which CloudWatch can never use", () => {
    const { stack } = setUpTopic((scope) => Alias.fromAliasName(scope, 'Key', 'alias/aws/sns'))
    expect(synthErrorsOf(stack)).toEqual([expect.stringMatching(/`alias\/aws\/sns`.*`masterKey`/)])
  })

  it('warns that it cannot change the policy of an imported key', () => {
    const arn = 'arn:aws:kms:eu-west-1:111122223333:key/8f0e3a4e-0000'
    expect(allWarnings(setUpTopic((stack) => Key.fromKeyArn(stack, 'Key', arn)))).toEqual([
      expect.stringContaining('[ack: serverless-outbox:topicKey]'),
    ])
  })

  it('gives no warning for an unencrypted topic', () => {
    expect(allWarnings(setUpTopic(() => undefined))).toEqual([])
  })
})

describe('the topic of a consumer in another stack', () => {
  function synthesise({
    context = {},
    hasConsumer = true,
    topic = (stack: Stack): ITopic => new Topic(stack, 'Bell'),
  } = {}) {
    const app = new App({ context })
    const shop = new Stack(app, 'Shop')
    const scope = new Stack(app, 'Shipping')
    const outbox = new TransactionalOutbox(shop, 'Outbox', {
      monitoring: { topic: topic(shop), notifyWhenOk: true },
    })
    const handler = handlerFunction(scope)
    if (hasConsumer) outbox.addConsumer(shipping, { scope, handler })
    const outputs = Object.values(Template.fromStack(shop).findOutputs('*'))
    return {
      exported: outputs.flatMap(({ Export }) => Export?.Name ?? []),
      consumer: JSON.stringify(Template.fromStack(scope).toJSON()),
    }
  }
  const EXPORT = 'Shop:ExportsOutputRefBell68880FDECC231643'

  it('is not imported, so that the consumer can be removed', () => {
    const { consumer } = synthesise()
    expect(consumer).not.toContain('Fn::ImportValue')
    expect(consumer).toContain('"AlarmActions":[{"Fn::GetStackOutput":{"StackName":"Shop"')
  })

  it('is not imported when a parameter holds its ARN either', () => {
    const topic = (stack: Stack): ITopic =>
      Topic.fromTopicArn(stack, 'Bell', new CfnParameter(stack, 'Arn').valueAsString)
    expect(synthesise({ topic }).consumer).not.toContain('Fn::ImportValue')
  })

  it('keeps the export that a deployed consumer may still import', () => {
    expect(synthesise().exported).toEqual([EXPORT])
  })

  it('is not exported in an app with weak cross-stack references', () => {
    const context = { '@aws-cdk/core:defaultCrossStackReferences': 'weak' }
    expect(synthesise({ context }).exported).toEqual([])
  })

  it('needs no reference when it is given by its ARN', () => {
    const arn = 'arn:aws:sns:eu-west-1:111122223333:bell'
    expect(synthesise({ topic: (stack) => Topic.fromTopicArn(stack, 'Bell', arn) })).toEqual({
      exported: [],
      consumer: expect.stringContaining(`"AlarmActions":["${arn}"]`),
    })
  })
})
