import { Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { type IKey, Key } from 'aws-cdk-lib/aws-kms'
import { AwsSolutionsChecks } from 'cdk-nag'
import { defineConsumer } from 'serverless-outbox'
import type { TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { override, resource, setUpOutboxStack } from '../../support/cdk/outbox-stack.js'
import { orderPaid } from '../../support/events.js'

type Props = (stack: Stack) => TransactionalOutboxProps
const env = { region: 'eu-west-1' }
const ARN = 'arn:aws:kms:eu-west-1:111122223333:key/imported'
const mail = defineConsumer('Mail', { events: [orderPaid], effects: 'repeatable' })

const ownBus =
  (keyOf: (stack: Stack) => IKey | undefined): Props =>
  (stack) => ({ eventBus: new EventBus(stack, 'Bus', { eventBusName: 'company', kmsKey: keyOf(stack) }) })
const newKey = (stack: Stack): IKey => new Key(stack, 'Key')
const encryptedOutbox: Props = (stack) => ({ encryptionKey: newKey(stack) })

function setUp(props: Props, isApart = false) {
  const { stack, outbox } = setUpOutboxStack((shop) => ({ ...props(shop), monitoring: false }), { env })
  const scope = isApart ? new Stack(stack.node.root, 'Other', { env }) : stack
  const consumer = outbox.addConsumer(mail, { handler: handlerFunction(scope), scope })
  const statements = (): string[] => {
    const { PolicyDocument } = resource(
      Template.fromStack(scope),
      'AWS::IAM::Policy',
      'DeadLetterKeeperKeeperRole',
    ).Properties
    const all = (PolicyDocument as { Statement: object[] }).Statement.map((one) => JSON.stringify(one))
    return all.filter((text) => text.includes('kms:EncryptionContext'))
  }
  return { stack, scope, consumer, statements }
}

it.each<[string, Props, string]>([
  ['in its stack', ownBus(newKey), '"Resource":{"Fn::GetAtt":["Key'],
  ['that is imported', ownBus((stack) => Key.fromKeyArn(stack, 'Key', ARN)), `"Resource":"${ARN}"`],
])("the keeper may decrypt the bus's rules with a key %s", (_, props, key) => {
  const statements = setUp(props).statements()
  expect(statements).toEqual([expect.stringContaining(key)])
  expect(statements[0]).toMatch(/"Action":"kms:Decrypt".+:event-bus\/company"/)
})

it.each<[string, Props]>([
  ['the bus has no key', ownBus(() => undefined)],
  ['it has that key already', encryptedOutbox],
])('the keeper gains nothing if %s', (_, props) => {
  expect(setUp(props).statements()).toEqual([])
})

it("a keeper in another stack gets the outbox's key without an export or a cdk-nag finding", () => {
  const { stack, scope, statements } = setUp(encryptedOutbox, true)
  expect(statements()).toEqual([expect.stringMatching(/:event-bus\/Shop-Outbox-\w+".+:key\/\*"/)])
  expect(Template.fromStack(stack).findOutputs('*')).toEqual({})
  const findings = JSON.stringify(new AwsSolutionsChecks().validateScope(scope))
  expect(findings).toContain('Other/Handler')
  expect(findings).not.toContain('KeeperRole')
})

it.each([
  ['is not checked', 'State', 'DISABLED'],
  ['names its bus as text', 'EventBusName', 'company'],
])('a keeper does not wait for the key if its rule %s', (_, property, value) => {
  const { stack, consumer, statements } = setUp(ownBus(newKey))
  override(consumer.rule, property, value)
  override(stack.node.findChild('Key'), 'Description', consumer.retries.keeperFunction.functionName)
  expect(statements()).toEqual([expect.stringContaining(':key/none')])
})
