import { Duration, type Stack } from 'aws-cdk-lib'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { describe, expect, it } from 'vitest'
import type { ConsumerDefinition } from '../../../lib/consumer/setup/define-consumer.js'
import { handlerFunction, type UntypedProps } from '../../support/cdk/consumer-stack.js'
import { ledger, setUpDefinedConsumer, shipping } from '../../support/cdk/defined-consumer.js'
import { messageOf, warningsOf } from '../../support/cdk/outbox-stack.js'

const withTimeout =
  (seconds: number, props: UntypedProps = {}) =>
  (stack: Stack): UntypedProps => ({
    handler: handlerFunction(stack, 'Handler', { timeout: Duration.seconds(seconds) }),
    ...props,
  })

/** `giveUpAfter` and `backoffCap` in minutes. Synth must not warn. */
function timesOf(definition: ConsumerDefinition, timeout: number, props?: UntypedProps): unknown[] {
  const { stack, consumer } = setUpDefinedConsumer(definition, (stack) => ({
    ...withTimeout(timeout, props)(stack),
    monitoring: { topic: new Topic(stack, 'Topic') },
  }))
  expect(warningsOf(stack)).toEqual([])
  const { giveUpAfter, backoffCap } = consumer.retries
  return [giveUpAfter, backoffCap].map((time) => time.toMinutes({ integral: false }))
}

const DAY = 24 * 60

describe("the default times of a definition's retries", () => {
  it.each([
    [3, 15],
    [13 * 60, 15],
    [14 * 60, 30],
    [15 * 60, 30],
  ])('last a day under an order that waits, with a timeout of %i s', (timeout, cap) => {
    expect(timesOf(ledger, timeout)).toEqual([DAY, cap])
  })

  it('last a day with the longest timeout and the longest batching window', () => {
    expect(timesOf(shipping, 900, { maxBatchingWindow: Duration.minutes(5) })).toEqual([DAY, 30])
  })

  it('get fewer before they get shorter', () => {
    expect(timesOf(shipping, 900, { retention: Duration.days(4) })).toEqual([DAY, 240])
    expect(timesOf(ledger, 30, { retention: Duration.days(1) })).toEqual([DAY / 2, 15])
    expect(timesOf(shipping, 3, { retention: Duration.hours(1) })).toEqual([30, 7.5])
  })

  it('leave the times alone that the user has set', () => {
    expect(timesOf(shipping, 3, { retry: { giveUpAfter: Duration.days(7) } })).toEqual([7 * DAY, 30])
    const retry = { giveUpAfter: Duration.days(1), backoffCap: Duration.minutes(15) }
    expect(messageOf(() => timesOf(ledger, 900, { retry }))).toContain('Set a longer `retry.backoffCap`')
  })

  it('are not shortened for `keepDeadLettersFor`', () => {
    const retry = { keepDeadLettersFor: Duration.days(1) }
    expect(messageOf(() => timesOf(shipping, 3, { retry }))).toContain('Expected `retry.keepDeadLettersFor`')
  })
})
