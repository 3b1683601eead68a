import { Duration } from 'aws-cdk-lib'
import type { TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { setUpOutboxStack, variables } from '../support/cdk/outbox-stack.js'
import { outboxErrors } from './synth-errors.js'

describe('`retry`', () => {
  it.each<[string, TransactionalOutboxProps, string]>([
    [
      'a `backoffBase` of zero',
      { retry: { backoffBase: Duration.seconds(0) } },
      'Expected `retry.backoffBase` to be 1 to 900 seconds (at most `retry.backoffCap`), got `0` seconds',
    ],
    [
      'a `backoffBase` above `backoffCap`',
      { retry: { backoffBase: Duration.minutes(2), backoffCap: Duration.minutes(1) } },
      'Expected `retry.backoffBase` to be 1 to 60 seconds (at most `retry.backoffCap`), got `120` seconds',
    ],
    [
      'a `backoffCap` above `sweeper.giveUpAfter`',
      { retry: { backoffCap: Duration.hours(25) } },
      'Expected `retry.backoffCap` to be 1 to 86400 seconds (at most `sweeper.giveUpAfter`, or an event would become a dead letter without a retry), got `90000` seconds',
    ],
  ])('rejects %s', (_, props, error) => {
    expect(outboxErrors(props)).toEqual([error])
  })

  it('accepts the same `backoffBase` and `backoffCap`', () => {
    expect(
      setUpOutboxStack({ retry: { backoffBase: Duration.minutes(1), backoffCap: Duration.minutes(1) } })
        .template,
    ).not.toThrow()
  })
})

it('the sweeper has every variable of the relay, with the same value', () => {
  const template = setUpOutboxStack({ retry: { backoffCap: Duration.minutes(20) } }).template()
  expect(variables(template, 'OutboxSweeper')).toMatchObject(variables(template, 'OutboxRelay'))
})
