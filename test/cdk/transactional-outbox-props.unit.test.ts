import { Duration } from 'aws-cdk-lib'
import { isOutboxError } from 'serverless-outbox'
import type { TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import { setUpOutboxStack } from '../support/cdk/outbox-stack.js'
import { outboxErrors } from './synth-errors.js'

it.each<[string, TransactionalOutboxProps, string]>([
  [
    'a `retention` that does not outlast the stream record',
    { retention: Duration.hours(24) },
    'Expected `retention` to be at least 90000 seconds (a day plus `relay.maxRecordAge`: an event must outlive its stream record), got `86400` seconds',
  ],
  [
    'a `maxEventBytes` of 1,000,000',
    { maxEventBytes: 1_000_000 },
    'Expected `maxEventBytes` to be a whole number from 1024 to 999999, got `1000000` (number)',
  ],
])('rejects %s', (_, props, error) => {
  expect(outboxErrors(props)).toEqual([error])
})

it.each<[string, TransactionalOutboxProps]>([
  ['the shortest `retention`', { retention: Duration.hours(25) }],
  ['the lowest `maxEventBytes`', { maxEventBytes: 1024 }],
  ['the highest `maxEventBytes`', { maxEventBytes: 999_999 }],
])('accepts %s', (_, props) => {
  expect(setUpOutboxStack(props).template).not.toThrow()
})

it('reports all errors in one INVALID_CONFIGURATION error', () => {
  let caught: unknown
  try {
    setUpOutboxStack({ source: '', maxEventBytes: 0, relay: { batchSize: -1 } })
  } catch (error) {
    caught = error
  }
  expect(isOutboxError(caught, 'INVALID_CONFIGURATION')).toBe(true)
  expect(String(caught).split('\n- ')).toHaveLength(4)
})

const configurationError = (text: string): Error =>
  expect.objectContaining({ code: 'INVALID_CONFIGURATION', message: expect.stringContaining(text) })

it.each<[object, string]>([
  [{ retention: 7 }, '`retention` to be a Duration, for example `Duration.minutes(5)`, got number'],
  [{ relay: { timeout: 60 } }, '`relay.timeout` to be a Duration'],
  [{ sweeper: { interval: '1m' } }, '`sweeper.interval` to be a Duration'],
  [{ eventArchive: { retention: 30 } }, '`eventArchive.retention` to be a Duration'],
  [{ monitoring: { lasting: 15 } }, '`lasting` to be a Duration'],
  [{ monitoring: { topic: 'bell' } }, '`topic` to be a construct'],
  [{ table: 'orders' }, '`table` to be a construct'],
  [{ archive: 'bucket' }, '`archive` to be `true` or a construct'],
  [{ metricsByEventType: 'OrderPaid' }, '`metricsByEventType` to be an array'],
  [{ source: 'shop\ud83d' }, '`source` to be valid Unicode'],
])('names the prop whose type is wrong in %j', (props, text) => {
  expect(() => setUpOutboxStack(props)).toThrow(configurationError(text))
})
