import type { Stack } from 'aws-cdk-lib'
import { Annotations as Found, Match } from 'aws-cdk-lib/assertions'
import { Alias, type IKey, Key } from 'aws-cdk-lib/aws-kms'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { expect, it } from 'vitest'
import { setUpOutboxStack } from '../../support/cdk/outbox-stack.js'

const fixture = (masterKey: (stack: Stack) => IKey | undefined) =>
  setUpOutboxStack((stack) => ({
    monitoring: { topic: new Topic(stack, 'Bell', { masterKey: masterKey(stack) }) },
  }))
const warnings = ({ stack }: ReturnType<typeof fixture>): readonly string[] =>
  Found.fromStack(stack)
    .findWarning('*', Match.anyValue())
    .map(({ entry }) => String(entry.data))

it("CloudWatch may use the key of the topic: without it every alarm's message would be lost, silently", () => {
  const encrypted = fixture((stack) => new Key(stack, 'Key'))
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
  expect(warnings(encrypted)).toEqual([])
})

it.each<[string, (stack: Stack) => IKey]>([
  ["SNS's own key", (stack) => Alias.fromAliasName(stack, 'Key', 'alias/aws/sns')],
  [
    'a key that was made elsewhere',
    (stack) => Key.fromKeyArn(stack, 'Key', 'arn:aws:kms:eu-west-1:111122223333:key/8f0e3a4e-0000'),
  ],
])('of %s the policy cannot be changed from here: a warning says so', (_, masterKey) => {
  expect(warnings(fixture(masterKey))).toEqual([expect.stringContaining('[ack: serverless-outbox:topicKey]')])
})

it('a topic that is not encrypted is no matter', () => {
  expect(warnings(fixture(() => undefined))).toEqual([])
})
