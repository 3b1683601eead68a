import { App, Aspects, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { CfnQueue } from 'aws-cdk-lib/aws-sqs'
import { defineConsumer, defineEvent } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import * as z from 'zod'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { runSample, sampleWith } from './stack-samples.js'

const orderPlaced = defineEvent('OrderPlaced', { version: 1, aggregateType: 'Order', schema: z.object({}) })
const shipping = defineConsumer('Shipping', { events: [orderPlaced], effects: 'transaction' })

function shop(): Stack {
  const stack = new Stack(new App(), 'Shop')
  const outbox = new TransactionalOutbox(stack, 'Outbox', { source: 'shop.orders', monitoring: {} })
  outbox.addConsumer(shipping, { handler: handlerFunction(stack, 'Handler') })
  return stack
}

/** https://docs.aws.amazon.com/controltower/latest/controlreference/sqs-rules.html */
function refusedQueues(stack: Stack): string[] {
  return Object.entries(Template.fromStack(stack).findResources('AWS::SQS::Queue'))
    .filter(([, { Properties }]) => Properties.RedrivePolicy === undefined)
    .filter(
      ([, { Properties }]) =>
        !['allowAll', 'byQueue'].includes(Properties.RedriveAllowPolicy?.redrivePermission),
    )
    .map(([id]) => id)
}

it('the aspect in docs/keys-and-networks.md makes every queue pass CT.SQS.PR.1', () => {
  expect(refusedQueues(shop())).toContainEqual(expect.stringContaining('RelayFailureQueue'))

  const stack = shop()
  runSample(stack, sampleWith('docs/keys-and-networks.md', 'redriveAllowPolicy'), { Aspects, CfnQueue })
  expect(refusedQueues(stack)).toEqual([])
})
