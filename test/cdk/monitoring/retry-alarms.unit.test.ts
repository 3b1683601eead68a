import { Dashboard, GraphWidget } from 'aws-cdk-lib/aws-cloudwatch'
import { describe, expect, it } from 'vitest'
import { alarmHistory } from '../../support/cdk/alarm-history.js'
import { handlerFunction, setUpConsumerStack } from '../../support/cdk/consumer-stack.js'
import { audit, shipping } from '../../support/cdk/defined-consumer.js'
import type { AlarmProperties } from '../../support/cdk/monitored-stack.js'
import { resource, setUpOutboxStack } from '../../support/cdk/outbox-stack.js'

it("one graph can show several consumers' crashes", () => {
  const { stack, outbox, template } = setUpOutboxStack()
  const left = [audit, shipping].flatMap((definition) => {
    const consumer = outbox.addConsumer(definition, { handler: handlerFunction(stack, definition.name) })
    return outbox.monitoring?.monitorConsumer(consumer).consumerCrashing.metric ?? []
  })
  new Dashboard(stack, 'Board').addWidgets(new GraphWidget({ left }))
  expect(JSON.stringify(resource(template(), 'AWS::CloudWatch::Dashboard', 'Board'))).toMatch(
    /Crashes of Audit.*Crashes of Shipping/,
  )
})

describe('keeper-failing', () => {
  const template = setUpConsumerStack().template()
  const { Properties } = resource(template, 'AWS::CloudWatch::Alarm', 'OutboxDeadLetterKeeperKeeperFailing')

  /** The consumer is deployed in minute 0. An empty queue stops reporting six hours after its last use. */
  function statesAt(minutes: number[], { first = 0, last = 999, errors = 0, queueUntil = 999 }): string[] {
    const { at } = alarmHistory(Properties as unknown as AlarmProperties, Math.max(...minutes), (minute) => ({
      ApproximateNumberOfMessagesVisible: minute >= 3 && minute < queueUntil && 0,
      ...(minute >= first && minute <= last && minute % 15 === 0 && { Invocations: 1, Errors: errors }),
    }))
    return minutes.map((minute) => at(minute).state)
  }

  it('is quiet for a new consumer, even if the first run is missed', () => {
    expect(statesAt([1, 14, 16, 200], { first: 15 })).toEqual([
      'INSUFFICIENT_DATA',
      'INSUFFICIENT_DATA',
      'OK',
      'OK',
    ])
  })

  it('fires if the keeper never runs', () => {
    expect(statesAt([125], { first: 999 })).toEqual(['ALARM'])
  })

  it('fires three hours after the last run, and stays on when the queue falls silent', () => {
    expect(statesAt([239, 242, 900], { last: 60, queueUntil: 420 })).toEqual(['OK', 'ALARM', 'ALARM'])
  })

  it('fires if every run fails, even without a metric of the queue', () => {
    expect(statesAt([125], { errors: 1, queueUntil: 0 })).toEqual(['ALARM'])
  })

  it('ends with the next successful run', () => {
    expect(statesAt([599, 602], { first: 600, queueUntil: 360 })).toEqual(['ALARM', 'OK'])
  })
})

describe('consumer-crashing', () => {
  const template = setUpConsumerStack().template()
  const { Properties } = resource(template, 'AWS::CloudWatch::Alarm', 'OutboxShippingAlarmsConsumerCrashing')

  it('fires once if the function is idle after its crashes', () => {
    const { at } = alarmHistory(Properties as unknown as AlarmProperties, 240, (minute) => ({
      Errors: [1, 2, 5, 9, 18].includes(minute) ? 1 : minute === 30 && 0,
    }))
    const states = Array.from({ length: 240 }, (_, minute) => (at(minute + 1).state === 'ALARM' ? 'A' : '.'))
    expect(states.join('')).toMatch(/^\.+A+\.+$/)
  })
})
