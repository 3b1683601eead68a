import { Aspects, PropertyInjectors, type Stack, Stage } from 'aws-cdk-lib'
import { Alias, type IKey, Key } from 'aws-cdk-lib/aws-kms'
import { CfnQueue, Queue, QueueEncryption } from 'aws-cdk-lib/aws-sqs'
import type { TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import { defineConsumer } from '../../lib/index.js'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { setUpOutboxStack, synthErrorsOf } from '../support/cdk/outbox-stack.js'
import { orderPaid } from '../support/events.js'

const mail = defineConsumer('Mail', { events: [orderPaid], effects: 'repeatable' })

/** Synthesises an outbox with a consumer, and returns the level and the queue of each finding. */
function findings(prepare: (stack: Stack) => TransactionalOutboxProps) {
  const { stack, outbox } = setUpOutboxStack((scope) => ({ source: 'orders', ...prepare(scope) }), {
    env: { region: 'eu-west-1' },
  })
  outbox.addConsumer(mail, { handler: handlerFunction(stack) })
  const errors = synthErrorsOf(stack).map(
    (text) => /(\w+)] .*`alias\/aws\/sqs`.*`encryptionKey`/.exec(text)?.[1],
  )
  if (errors.length > 0) return errors.map((queue) => `error ${queue}`).sort()
  return Stage.of(stack)
    ?.synth()
    .stacks.flatMap(({ messages }) => messages)
    .filter(({ entry }) => /`encryptionKey`.*addedQueueKey/.test(String(entry.data)))
    .map(({ level, id }) => `${level} ${id.split('/').at(-1)}`)
    .sort()
}

function addManagedKey(stack: Stack) {
  Aspects.of(stack).add({
    visit(node) {
      if (node instanceof CfnQueue)
        Object.assign(node, { kmsMasterKeyId: 'alias/aws/sqs', sqsManagedSseEnabled: undefined })
    },
  })
}

it('says nothing about `encryptionKey`', () => {
  expect(findings((stack) => ({ encryptionKey: new Key(stack, 'Key') }))).toEqual([])
})

it("refuses each of EventBridge's dead-letter queues if an aspect gives it the AWS managed key", () => {
  const found = findings((stack) => {
    addManagedKey(stack)
    return { encryptionKey: new Key(stack, 'Key') }
  })
  expect(found).toEqual(['error EventBusDeadLetterQueue', 'error UndeliveredQueue'])
})

it('only notes that key on a v2 bus, which sends with a role', () => {
  const found = findings((stack) => {
    addManagedKey(stack)
    return { customEventBus: true }
  })
  expect(found).toEqual(['info UndeliveredQueue'])
})

it.each<[string, string, (stack: Stack) => IKey]>([
  ["the app's key", 'info', (stack) => new Key(stack, 'Key')],
  ['the ARN of the AWS managed key', 'error', (stack) => Alias.fromAliasName(stack, 'Key', 'alias/aws/sqs')],
])('reports an injector that sets %s at the level %s', (_, level, createKey) => {
  const found = findings((stack) => {
    const forced = { encryption: QueueEncryption.KMS, encryptionMasterKey: createKey(stack) }
    PropertyInjectors.of(stack).add({
      constructUniqueId: Queue.PROPERTY_INJECTION_ID,
      inject: (props) => ({ ...props, ...forced }),
    })
    return {}
  })
  expect(found).toEqual([`${level} UndeliveredQueue`])
})
