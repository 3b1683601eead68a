import { CfnParameter, Duration, type Stack } from 'aws-cdk-lib'
import { isOutboxError } from 'serverless-outbox'
import type { MonitoringProps, TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import { alarmsOf } from '../../support/cdk/monitored-stack.js'
import { messageOf, setUpOutboxStack } from '../../support/cdk/outbox-stack.js'
import { monitoringErrors } from '../synth-errors.js'

it('the default thresholds follow `sweeper.interval` and `relay.maxRecordAge`', () => {
  const { template } = setUpOutboxStack({
    sweeper: { interval: Duration.minutes(10) },
    relay: { maxRecordAge: Duration.minutes(3) },
    monitoring: { alarms: 'all' },
  })
  const alarms = alarmsOf(template())
  expect(alarms.get('oldest-pending-age')).toMatchObject({ Threshold: 20 * 60 })
  expect(alarms.get('iterator-age')).toMatchObject({ Threshold: 90_000 })
})

it.each<[string, TransactionalOutboxProps, string]>([
  [
    'an `oldestPendingAge` below a minute',
    { monitoring: { oldestPendingAge: Duration.seconds(59) } },
    'Expected `oldestPendingAge` to be 60 to 86400 seconds (at least `sweeper.interval`, which is how often it is measured), got `59` seconds',
  ],
  [
    'an `oldestPendingAge` below `sweeper.interval`',
    { monitoring: { oldestPendingAge: Duration.minutes(9) }, sweeper: { interval: Duration.minutes(10) } },
    'Expected `oldestPendingAge` to be 600 to 86400 seconds (at least `sweeper.interval`, which is how often it is measured), got `540` seconds',
  ],
  [
    'an `oldestPendingAge` above a day',
    { monitoring: { oldestPendingAge: Duration.hours(25) } },
    'Expected `oldestPendingAge` to be 60 to 86400 seconds (at least `sweeper.interval`, which is how often it is measured), got `90000` seconds',
  ],
  [
    'an `iteratorAge` of zero',
    { monitoring: { iteratorAge: Duration.seconds(0) } },
    'Expected `iteratorAge` to be 1 to 3600 seconds (at most `relay.maxRecordAge`, because the relay never gets older records), got `0` seconds',
  ],
  [
    'an `iteratorAge` above `relay.maxRecordAge`',
    { monitoring: { iteratorAge: Duration.minutes(3) }, relay: { maxRecordAge: Duration.minutes(2) } },
    'Expected `iteratorAge` to be 1 to 120 seconds (at most `relay.maxRecordAge`, because the relay never gets older records), got `180` seconds',
  ],
  [
    'a negative `handedOver`',
    { monitoring: { handedOver: -1 } },
    'Expected `handedOver` to be a whole number of at least 0 (events within 5 minutes), got `-1` (number)',
  ],
  [
    'a `lasting` below 5 minutes',
    { monitoring: { lasting: Duration.minutes(4) } },
    'Expected `lasting` to be 300 to 43200 seconds, got `240` seconds',
  ],
  [
    'a `lasting` above 12 hours',
    { monitoring: { lasting: Duration.hours(13) } },
    'Expected `lasting` to be 300 to 43200 seconds, got `46800` seconds',
  ],
  [
    '`notifyWhenOk` without a topic',
    { monitoring: { notifyWhenOk: true } },
    'Expected a `topic` with `notifyWhenOk`: there is nobody to notify. Set `topic`, or remove `notifyWhenOk`.',
  ],
])('rejects %s', (_, props, error) => {
  expect(monitoringErrors(props)).toEqual([error])
})

it('reports all errors in one INVALID_CONFIGURATION error', () => {
  const monitoring: MonitoringProps = { handedOver: 0.5, lasting: Duration.days(1), notifyWhenOk: true }
  let caught: unknown
  try {
    setUpOutboxStack({ monitoring })
  } catch (error) {
    caught = error
  }
  expect(isOutboxError(caught, 'INVALID_CONFIGURATION')).toBe(true)
  expect(messageOf(() => setUpOutboxStack({ monitoring })).split('\n- ')).toHaveLength(1 + 3)
})

it.each<[string, MonitoringProps]>([
  [
    'the minimum',
    {
      oldestPendingAge: Duration.minutes(1),
      iteratorAge: Duration.seconds(1),
      handedOver: 0,
      lasting: Duration.minutes(5),
    },
  ],
  [
    'the maximum',
    { oldestPendingAge: Duration.hours(24), iteratorAge: Duration.hours(1), lasting: Duration.hours(12) },
  ],
])('accepts %s of each threshold', (_, monitoring) => {
  expect(() => setUpOutboxStack({ monitoring }).template()).not.toThrow()
})

it('accepts a number that is only known at deployment, but not such a duration', () => {
  expect(() =>
    setUpOutboxStack((stack) => ({
      monitoring: { handedOver: new CfnParameter(stack, 'Most', { type: 'Number' }).valueAsNumber },
    })).template(),
  ).not.toThrow()
  const unknown = (stack: Stack): TransactionalOutboxProps => ({
    monitoring: {
      lasting: Duration.minutes(new CfnParameter(stack, 'Minutes', { type: 'Number' }).valueAsNumber),
    },
  })
  expect(messageOf(() => setUpOutboxStack(unknown))).toContain(
    'Expected `lasting` to be known at synth, got a value that is only known at deployment',
  )
})
