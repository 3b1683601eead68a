import { Duration } from 'aws-cdk-lib'
import { describe, expect, it } from 'vitest'
import { consumerSettings } from '../../../lib/cdk/consumer/consumer-settings.js'
import { usualHoldWait } from '../../../lib/limits.js'
import {
  type ConsumerStackSetup,
  handlerFunction,
  ORDERED,
  setUpConsumerStack,
  type UntypedProps,
} from '../../support/cdk/consumer-stack.js'
import { ledger } from '../../support/cdk/defined-consumer.js'
import { override, resource, variables, warningsOf } from '../../support/cdk/outbox-stack.js'
import { consumerErrors } from '../synth-errors.js'

const DAY = 24 * 60 * 60

function deployedSettings({ stack, template: synthesise }: ConsumerStackSetup) {
  const template = synthesise()
  const queue = resource(template, 'AWS::SQS::Queue', 'OutboxShippingQueue').Properties
  const environment = variables(template, 'Handler')
  return {
    visibility: Number(queue['VisibilityTimeout']),
    tries: (queue['RedrivePolicy'] as { maxReceiveCount: number }).maxReceiveCount,
    deadline: Number(environment['OUTBOX_HOLD_DEADLINE_SECONDS']),
    retry: Number(environment['OUTBOX_HOLD_RETRY_SECONDS']),
    grace: Number(variables(template, 'OutboxSweeper')['OUTBOX_GRACE_SECONDS']),
    warnings: warningsOf(stack),
  }
}

describe('the deadline', () => {
  it.each([
    [1, 3],
    [23, 3],
    [1, 900],
  ])(
    "outlasts the sweeper's grace and a day of retries, with a record age of %s h and a handler timeout of %s s",
    (hours, timeout) => {
      const setup = setUpConsumerStack((stack) => ({
        ...ORDERED,
        handler: handlerFunction(stack, 'Handler', { timeout: Duration.seconds(timeout) }),
      }))
      override(setup.outbox.relayMapping, 'MaximumRecordAgeInSeconds', hours * 3600)
      const { deadline, retry, grace, tries, visibility, warnings } = deployedSettings(setup)
      expect(deadline).toBeGreaterThan(grace + 60 + DAY)
      let waited = 0
      for (let held = 0; held < tries; held += 1) waited += usualHoldWait(retry, waited)
      expect(waited).toBeGreaterThan(deadline)
      expect(tries).toBeLessThanOrEqual(1000)
      // A message that keeps failing must become a dead letter before SQS deletes it.
      expect(tries * visibility).toBeLessThan(14 * DAY)
      expect(warnings).toEqual([])
    },
  )

  it("gives a warning, not an error, if it ends before the sweeper's grace", () => {
    const setup = setUpConsumerStack({ ...ORDERED, hold: { deadline: Duration.minutes(15) } })
    expect(deployedSettings(setup)).toMatchObject({
      deadline: 900,
      warnings: expect.arrayContaining([expect.stringContaining('serverless-outbox:holdDeadline')]),
    })
  })

  it('is not shortened by a short `retryAfter`, because the waits grow', () => {
    const setup = setUpConsumerStack({ ...ORDERED, hold: { retryAfter: Duration.seconds(1) } })
    expect(deployedSettings(setup)).toMatchObject({ deadline: DAY + (15 + 91) * 60, retry: 1, warnings: [] })
  })
})

/** An early event is checked after 0, 30, 60 and 90 seconds. */
const FOUR_CHECKS = { deadline: Duration.seconds(100), retryAfter: Duration.seconds(30) }

it('a deadline that is not a multiple of `retryAfter` gets a receive for its last wait too', () => {
  // A consumer without an order needs 219.
  expect(consumerSettings(ledger, { hold: FOUR_CHECKS }).maxReceiveCount).toBe(4 + 219)
})

/** Jitter can halve each wait to 5 seconds. The first try and the spare ones add 21 more. */
const retryWithTries = (tries: number) => ({
  giveUpAfter: Duration.seconds((tries - 21) * 5),
  backoffBase: Duration.seconds(10),
  backoffCap: Duration.seconds(10),
})

describe('validating `hold`', () => {
  it.each<[string, UntypedProps, string]>([
    [
      'more tries than SQS allows',
      { hold: FOUR_CHECKS, retry: retryWithTries(997) },
      "Expected `retry` and `hold` to need at most 1000 tries, which is SQS's limit, got 1001. Set a longer `retry.backoffCap` or `hold.retryAfter`, or a shorter `retry.giveUpAfter`.",
    ],
    [
      'a `retryAfter` of zero',
      { hold: { retryAfter: Duration.seconds(0) } },
      'Expected `hold.retryAfter` to be 1 to 3600 seconds (at most `hold.deadline`, and at most an hour), got `0` seconds',
    ],
    [
      'a `retryAfter` above `deadline`',
      { hold: { deadline: Duration.seconds(10), retryAfter: Duration.seconds(11) } },
      'Expected `hold.retryAfter` to be 1 to 10 seconds (at most `hold.deadline`, and at most an hour), got `11` seconds',
    ],
  ])('rejects %s', (_, props, error) => {
    expect(consumerErrors({ ...ORDERED, ...props })).toEqual([error])
  })

  it('rejects a `deadline` above `retention`', () => {
    const props = { retention: Duration.days(2), hold: { deadline: Duration.days(3) } }
    expect(consumerErrors({ ...ORDERED, ...props })).toContain(
      'Expected `hold.deadline` to be 1 to 172800 seconds (at most `retention`, because the message must still be in the queue), got `259200` seconds',
    )
  })

  it.each<[string, UntypedProps, string]>([
    ['the default deadline', { retention: Duration.minutes(15) }, 'Set a longer `retention`'],
    [
      'the last try',
      { retention: Duration.days(4), hold: { deadline: Duration.days(4) } },
      'Expected `retention` to be more than',
    ],
  ])('rejects a `retention` without time for %s', (_, props, text) => {
    expect(consumerErrors({ ...ORDERED, ...props })).toEqual([expect.stringContaining(text)])
  })

  it.each<[string, UntypedProps]>([
    ['the most tries that SQS allows', { hold: FOUR_CHECKS, retry: retryWithTries(996) }],
    ['a single wait', { hold: { deadline: Duration.hours(1), retryAfter: Duration.hours(1) } }],
  ])('accepts %s', (_, props) => {
    expect(setUpConsumerStack({ ...ORDERED, ...props }).template).not.toThrow()
  })
})
