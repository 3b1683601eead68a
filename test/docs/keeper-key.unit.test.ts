import { App, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { Key } from 'aws-cdk-lib/aws-kms'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { mail, shipping } from './guide-shop-events.js'
import { runSample, sampleWith } from './stack-samples.js'

const KEY_ARN = 'arn:aws:kms:eu-west-1:111122223333:key/bus'

it("the sample in docs/keys-and-networks.md lets every keeper, and no other role, use an imported bus's key", () => {
  const stack = new Stack(new App(), 'Shop')
  const eventBus = EventBus.fromEventBusName(stack, 'Bus', 'company')
  const outbox = new TransactionalOutbox(stack, 'Outbox', { source: 'shop.orders', eventBus, monitoring: {} })
  outbox.addConsumer(shipping, { handler: handlerFunction(stack, 'Ships') })
  outbox.addConsumer(mail, { handler: handlerFunction(stack, 'Mails'), compact: false })

  const busKey = Key.fromKeyArn(stack, 'Key', KEY_ARN)
  runSample(stack, sampleWith('docs/keys-and-networks.md', 'busKey'), { busKey })

  const policies = Object.entries(Template.fromStack(stack).findResources('AWS::IAM::Policy'))
  const granted = policies.filter(([, policy]) => JSON.stringify(policy).includes(KEY_ARN))
  expect(granted.map(([id]) => id).toSorted()).toEqual([
    expect.stringMatching(/^OutboxDeadLetterKeeperKeeperRole/),
    expect.stringMatching(/^OutboxMailKeeperRole/),
  ])
})
