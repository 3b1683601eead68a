import { Duration } from 'aws-cdk-lib'
import { OutboxConsumer } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { handlerFunction, setUpConsumerStack } from '../support/cdk/consumer-stack.js'
import { resource, setUpOutboxStack, variables, warningsOf } from '../support/cdk/outbox-stack.js'

describe('changing a props object for the next construct does not change', () => {
  it('an outbox', () => {
    const props = {
      retention: Duration.days(7),
      relay: { retryAttempts: 500 },
      sweeper: { grace: Duration.hours(2), giveUpAfter: Duration.hours(1) },
      retry: { backoffCap: Duration.minutes(30) },
    }
    const { stack, template } = setUpOutboxStack(props)
    props.retention = Duration.days(1)
    props.relay.retryAttempts = 900
    props.sweeper.grace = Duration.hours(5)
    props.retry.backoffCap = Duration.hours(2)
    template().hasResourceProperties('AWS::Lambda::EventSourceMapping', { MaximumRetryAttempts: 500 })
    expect(variables(template(), 'OutboxSweeper')).toMatchObject({ OUTBOX_GRACE_SECONDS: '7200' })
    expect(warningsOf(stack)).toEqual([])
  })

  it('a consumer', () => {
    const { stack, outbox, template } = setUpOutboxStack()
    const props = { outbox, events: ['OrderPaid'], handler: handlerFunction(stack), maxReceiveCount: 3 }
    new OutboxConsumer(stack, 'Shipping', props)
    props.maxReceiveCount = 9
    expect(resource(template(), 'AWS::SQS::Queue', 'ShippingQueue').Properties).toMatchObject({
      RedrivePolicy: { maxReceiveCount: 3 },
    })
  })

  it("a consumer's hold", () => {
    const hold = { deadline: Duration.hours(2) }
    const { template } = setUpConsumerStack({ allEventsOf: 'Order', inbox: true, hold })
    hold.deadline = Duration.minutes(1)
    expect(variables(template(), 'Handler')).toMatchObject({ OUTBOX_HOLD_DEADLINE_SECONDS: '7200' })
  })
})
