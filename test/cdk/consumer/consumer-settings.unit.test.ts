import { Duration } from 'aws-cdk-lib'
import { isOutboxError } from 'serverless-outbox'
import { expect, it } from 'vitest'
import {
  type ConsumerStackProps,
  ORDERED,
  setUpConsumerStack,
  setUpOlderConsumerStack,
  TRANSACTIONAL,
  type UntypedProps,
} from '../../support/cdk/consumer-stack.js'
import { consumerErrors, olderConsumerErrors } from '../synth-errors.js'

it.each<[string, UntypedProps, string]>([
  [
    'a `consumerName` with `#`',
    { consumerName: 'a#b' },
    'Expected `consumerName` to be 1 to 64 characters of `A-Z a-z 0-9 _ . -`, got `a#b` (string)',
  ],
  [
    'an empty `consumerName`',
    { consumerName: '' },
    'Expected `consumerName` to be 1 to 64 characters of `A-Z a-z 0-9 _ . -`, got `` (string)',
  ],
  [
    'a `retention` above 14 days',
    { retention: Duration.days(15) },
    'Expected `retention` to be 60 to 1209600 seconds, got `1296000` seconds',
  ],
  [
    '`maxBatchingWindow` with `fifo`',
    { fifo: true, maxBatchingWindow: Duration.seconds(1) },
    'Expected no `maxBatchingWindow` with `fifo`: Lambda does not support it for FIFO queues. Leave it out.',
  ],
])('rejects %s', (_, props, error) => {
  expect(consumerErrors(props)).toEqual([error])
})

it.each<[string, UntypedProps, string]>([
  [
    'a `retention` below a minute',
    { retention: Duration.seconds(59) },
    'Expected `retention` to be 60 to 1209600 seconds, got `59` seconds',
  ],
])('rejects %s in the older form', (_, props, error) => {
  expect(olderConsumerErrors(props)).toEqual([error])
})

it.each<[string, UntypedProps]>([
  ['the longest `consumerName`', { consumerName: 'a'.repeat(64) }],
  ['the longest `retention`', { retention: Duration.days(14) }],
])('accepts %s', (_, props) => {
  expect(setUpConsumerStack(props).template).not.toThrow()
})

it('reports all errors in one INVALID_CONFIGURATION error', () => {
  let caught: unknown
  try {
    setUpOlderConsumerStack({ events: [], consumerName: '#', batchSize: 0 })
  } catch (error) {
    caught = error
  }
  expect(isOutboxError(caught, 'INVALID_CONFIGURATION')).toBe(true)
  expect(String(caught).split('\n- ')).toHaveLength(4)
})

const configurationError = (text: string): Error =>
  expect.objectContaining({ code: 'INVALID_CONFIGURATION', message: expect.stringContaining(text) })

it.each<[ConsumerStackProps, string]>([
  [{ visibilityTimeout: 30 }, '`visibilityTimeout` to be a Duration'],
  [{ ...ORDERED, hold: { deadline: 900 } }, '`hold.deadline` to be a Duration'],
  [{ ...TRANSACTIONAL, inbox: { table: 'orders' } }, '`inbox.table` to be a construct'],
  [{ handler: 'index.handler' }, '`handler` to be a construct'],
])('names the prop whose type is wrong in %j', (props, text) => {
  expect(() => setUpConsumerStack(props)).toThrow(configurationError(text))
})

it.each<[UntypedProps, string]>([
  [{ events: 'OrderPaid' }, '`events` to be an array'],
  [{ events: [undefined] }, '`events[0]` to be an event type or a definition'],
])('names the prop whose type is wrong in %j, in the older form', (props, text) => {
  expect(() => setUpOlderConsumerStack(props)).toThrow(configurationError(text))
})
