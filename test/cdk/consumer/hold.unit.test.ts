import { Duration } from 'aws-cdk-lib'
import type { FunctionProps } from 'aws-cdk-lib/aws-lambda'
import { describe, expect, it } from 'vitest'
import {
  type ConsumerStackSetup,
  handlerFunction,
  setUpOlderConsumerStack,
  type UntypedProps,
} from '../../support/cdk/consumer-stack.js'
import { override, resource, variables, warningsOf } from '../../support/cdk/outbox-stack.js'
import { olderConsumerErrors } from '../synth-errors.js'

const HELD = { allEventsOf: 'Order', inbox: true, hold: {} }

function setUpWithHandler(handler: Partial<FunctionProps>, props: UntypedProps = {}): ConsumerStackSetup {
  return setUpOlderConsumerStack((stack) => ({
    handler: handlerFunction(stack, 'Handler', handler),
    ...props,
  }))
}

function deployedSettings({ stack, template: synthesise }: ConsumerStackSetup) {
  const template = synthesise()
  const queue = resource(template, 'AWS::SQS::Queue', 'OutboxShippingQueue').Properties
  const mapping = resource(template, 'AWS::Lambda::EventSourceMapping', 'OutboxShippingMapping').Properties
  const environment = variables(template, 'Handler')
  return {
    visibility: Number(queue['VisibilityTimeout']),
    tries: (queue['RedrivePolicy'] as { maxReceiveCount: number }).maxReceiveCount,
    scaling: mapping['ScalingConfig'],
    deadline: Number(environment['OUTBOX_HOLD_DEADLINE_SECONDS']),
    retry: Number(environment['OUTBOX_HOLD_RETRY_SECONDS']),
    grace: Number(variables(template, 'OutboxSweeper')['OUTBOX_GRACE_SECONDS']),
    warnings: warningsOf(stack),
  }
}

const oneWarningWith = (text: string): unknown[] => [expect.stringContaining(text)]

describe('the deadline', () => {
  const HELD = { allEventsOf: 'Order', inbox: true, hold: {} }

  it.each([
    [1, 3],
    [23, 3],
    [1, 900],
  ])(
    "outlasts the sweeper's grace, with a record age of %s h and a handler timeout of %s s",
    (hours, timeout) => {
      const setup = setUpWithHandler({ timeout: Duration.seconds(timeout) }, HELD)
      override(setup.outbox.relayMapping, 'MaximumRecordAgeInSeconds', hours * 3600)
      const { deadline, retry, grace, tries, visibility, warnings } = deployedSettings(setup)
      expect(deadline).toBeGreaterThan(grace + 60)
      expect(tries * retry).toBeGreaterThan(deadline)
      expect(tries).toBeLessThanOrEqual(1000)
      // A message that keeps failing must become a dead letter before SQS deletes it.
      expect(tries * visibility).toBeLessThan(Duration.days(14).toSeconds())
      expect(warnings).toEqual([])
    },
  )

  it.each<[string, UntypedProps, number]>([
    ['deadline', { hold: { deadline: Duration.minutes(15) } }, 900],
    ['retryAfter', { hold: { retryAfter: Duration.seconds(1) } }, 995],
    ['retention', { retention: Duration.seconds(929) }, 900],
  ])('gives a warning, not an error, when a short `%s` ends it early', (_, props, deadline) => {
    expect(deployedSettings(setUpOlderConsumerStack({ ...HELD, ...props }))).toMatchObject({
      deadline,
      warnings: expect.arrayContaining(oneWarningWith('serverless-outbox:holdDeadline')),
    })
  })

  it("gives a warning when its tries outlast the queue's retention", () => {
    const hold = { deadline: Duration.hours(2), retryAfter: Duration.seconds(10) }
    const setup = setUpWithHandler({ timeout: Duration.minutes(15) }, { ...HELD, hold })
    expect(deployedSettings(setup).warnings).toEqual(oneWarningWith('serverless-outbox:holdTries'))
  })
})

describe("the queue's `maxReceiveCount`", () => {
  const held = (hold: UntypedProps) =>
    resource(
      setUpOlderConsumerStack({ allEventsOf: 'Order', inbox: true, hold }).template(),
      'AWS::SQS::Queue',
      'OutboxShippingQueue',
    ).Properties

  it.each<[string, UntypedProps, number]>([
    ['the defaults (91 minutes, every 10 seconds)', {}, 551],
    [
      'a deadline that is not a multiple of `retryAfter`',
      { deadline: Duration.seconds(100), retryAfter: Duration.seconds(30) },
      9,
    ],
  ])('allows every wait plus five tries, with %s', (_, hold, maxReceiveCount) => {
    expect(held(hold)).toMatchObject({ RedrivePolicy: { maxReceiveCount } })
  })
})

describe('validating `hold`', () => {
  it.each<[string, UntypedProps, string]>([
    [
      '`events` instead of `allEventsOf`',
      { inbox: true, hold: {} },
      'Expected `allEventsOf` with `hold`: a consumer must receive all events of an aggregate to know which are missing. Name the aggregate type instead of `events`.',
    ],
    [
      '`filter`',
      { ...HELD, filter: { data: { a: [1] } } },
      'Expected no `filter` with `hold`: the consumer would wait for events that were filtered out. Leave it out, and let the handler skip what it does not need.',
    ],
    [
      '`fifo`',
      { ...HELD, fifo: true },
      'Expected no `fifo` with `hold`: a FIFO queue cannot hold one message and go on with the next. Leave one out.',
    ],
    [
      'a consumer without an inbox',
      { ...HELD, inbox: undefined },
      "Expected `inbox` with `hold`, and its `effects` to be 'transaction': the aggregate's position is saved in the same transaction as the handler's writes. Set `inbox: true`.",
    ],
    [
      "an inbox with `effects: 'outside'`",
      { ...HELD, inbox: { effects: 'outside' } },
      "Expected `inbox` with `hold`, and its `effects` to be 'transaction': the aggregate's position is saved in the same transaction as the handler's writes. Set `inbox: true`.",
    ],
    [
      '`maxReceiveCount`',
      { ...HELD, maxReceiveCount: 5 },
      'Expected no `maxReceiveCount` with `hold`: it is calculated from `hold.deadline` and `hold.retryAfter`. Leave it out.',
    ],
    [
      'more tries than SQS allows',
      { ...HELD, hold: { deadline: Duration.hours(3), retryAfter: Duration.seconds(10) } },
      'Expected `maxReceiveCount` to be a whole number from 1 to 1000 (`hold.deadline` of 10800 s / `hold.retryAfter` of 10 s, plus 5: shorten the deadline or retry less often), got `1085` (number)',
    ],
    [
      'a `retryAfter` of zero',
      { ...HELD, hold: { retryAfter: Duration.seconds(0) } },
      'Expected `hold.retryAfter` to be 1 to 900 seconds (at most `hold.deadline`, and at most an hour), got `0` seconds',
    ],
    [
      'a `retryAfter` above `deadline`',
      { ...HELD, hold: { deadline: Duration.seconds(10), retryAfter: Duration.seconds(11) } },
      'Expected `hold.retryAfter` to be 1 to 10 seconds (at most `hold.deadline`, and at most an hour), got `11` seconds',
    ],
    [
      'a `deadline` above `retention`',
      {
        ...HELD,
        retention: Duration.minutes(10),
        hold: { deadline: Duration.minutes(11), retryAfter: Duration.minutes(1) },
      },
      'Expected `hold.deadline` to be 1 to 600 seconds (at most `retention`, because the message must still be in the queue), got `660` seconds',
    ],
    [
      'a `retention` without time for the last try',
      { ...HELD, retention: Duration.minutes(15) },
      'Expected `retention` to be more than 928 seconds (`hold.deadline`, `hold.retryAfter` and one try must fit, or SQS deletes unhandled messages), got `900` seconds',
    ],
  ])('rejects %s', (_, props, error) => {
    expect(olderConsumerErrors(props)).toEqual([error])
  })

  it.each<[string, UntypedProps]>([
    ['the most tries that SQS allows', { ...HELD, hold: { deadline: Duration.seconds(9950) } }],
    ['a single wait', { ...HELD, hold: { deadline: Duration.hours(1), retryAfter: Duration.hours(1) } }],
  ])('accepts %s', (_, props) => {
    expect(setUpOlderConsumerStack(props).template).not.toThrow()
  })
})
