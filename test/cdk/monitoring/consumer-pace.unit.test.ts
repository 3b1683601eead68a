import { Duration } from 'aws-cdk-lib'
import { Rule } from 'aws-cdk-lib/aws-events'
import { SqsQueue } from 'aws-cdk-lib/aws-events-targets'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import { expect, it } from 'vitest'
import { setUpConsumerStack, type UntypedProps } from '../../support/cdk/consumer-stack.js'
import { messageOf } from '../../support/cdk/outbox-stack.js'

const { hours } = Duration

it.each<[string, Parameters<typeof setUpConsumerStack>[0], number]>([
  ['a day', {}, 24],
  ['a quarter of a short retention', { retention: hours(8) }, 2],
  [
    "a quarter of your own queue's retention",
    (stack) => {
      const deadLetterQueue = { queue: new Queue(stack, 'Dead'), maxReceiveCount: 1000 }
      const queue = new Queue(stack, 'Own', { retentionPeriod: hours(12), deadLetterQueue })
      const eventPattern = { source: ['orders'] }
      return {
        queue,
        rule: new Rule(stack, 'Rule', {
          eventPattern,
          targets: [new SqsQueue(queue, { deadLetterQueue: new Queue(stack, 'Undelivered') })],
        }),
      }
    },
    3,
  ],
])('`backlogAlarmAfter` defaults to %s', (_, props, expected) => {
  expect(setUpConsumerStack(props).consumer.pace.backlogAlarmAfter.toHours()).toBe(expected)
})

it('`backlogAlarmAfter` can be longer than its default', () => {
  const { consumer } = setUpConsumerStack({ backlogAlarmAfter: hours(48) })
  expect(consumer.pace.backlogAlarmAfter.toHours()).toBe(48)
})

it.each<[UntypedProps, RegExp]>([
  [
    { backlogAlarmAfter: hours(5), retention: hours(8) },
    /`backlogAlarmAfter`.*half of the queue's retention/,
  ],
  [{ backlogAlarmAfter: 60 }, /`backlogAlarmAfter` to be a `?Duration/],
])('a wrong `backlogAlarmAfter` fails synth: %#', (props, message) => {
  expect(messageOf(() => setUpConsumerStack(props))).toMatch(message)
})
