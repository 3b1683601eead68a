import { Duration } from 'aws-cdk-lib'
import { isOutboxError } from 'serverless-outbox'
import { expect, it } from 'vitest'
import {
  type ConsumerStackProps,
  ORDERED,
  setUpConsumerStack,
  TRANSACTIONAL,
  type UntypedProps,
} from '../../support/cdk/consumer-stack.js'
import { consumerErrors } from '../synth-errors.js'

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

it('rejects a `retention` below a minute', () => {
  const retention = Duration.seconds(59)
  expect(consumerErrors({ retention })).toEqual([expect.stringContaining('got a retention of 59 seconds')])
  expect(consumerErrors({ retention, retry: { giveUpAfter: Duration.seconds(1) } })).toContain(
    'Expected `retention` to be 60 to 1209600 seconds, got `59` seconds',
  )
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
    setUpConsumerStack({ filter: {}, consumerName: '#', batchSize: 0 })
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
  [{ sources: 'orders' }, '`sources` to be an array'],
  [{ handler: 'index.handler' }, '`handler` to be a construct'],
])('names the prop whose type is wrong in %j', (props, text) => {
  expect(() => setUpConsumerStack(props)).toThrow(configurationError(text))
})
