import { Duration } from 'aws-cdk-lib'
import { describe, expect, it } from 'vitest'
import { setUpConsumerStack, type UntypedProps } from '../../support/cdk/consumer-stack.js'
import { consumerErrors } from '../synth-errors.js'

it.each<[string, UntypedProps, string]>([
  [
    'a `batchSize` of zero',
    { batchSize: 0 },
    'Expected `batchSize` to be a whole number from 1 to 10000, got `0` (number)',
  ],
  [
    'a `batchSize` above 10,000',
    { batchSize: 10_001, maxBatchingWindow: Duration.seconds(1) },
    'Expected `batchSize` to be a whole number from 1 to 10000, got `10001` (number)',
  ],
  [
    'a `batchSize` above 10 with `fifo`',
    { batchSize: 11, fifo: true },
    'Expected `batchSize` to be a whole number from 1 to 10 (for a FIFO queue), got `11` (number)',
  ],
  [
    'a `batchSize` above 10 without a batching window',
    { batchSize: 11 },
    'Expected `maxBatchingWindow` to be 1 to 300 seconds (a `batchSize` above 10 needs a batching window), got `0` seconds',
  ],
  [
    'a `maxBatchingWindow` above 5 minutes',
    { maxBatchingWindow: Duration.seconds(301) },
    'Expected `maxBatchingWindow` to be 0 to 300 seconds, got `301` seconds',
  ],
  [
    'a `maxConcurrency` below 2',
    { maxConcurrency: 1 },
    'Expected `maxConcurrency` to be a whole number from 2 to 1000, got `1` (number)',
  ],
  [
    'a `maxConcurrency` above 1,000',
    { maxConcurrency: 1001 },
    'Expected `maxConcurrency` to be a whole number from 2 to 1000, got `1001` (number)',
  ],
  [
    'a `visibilityTimeout` below six handler timeouts',
    { visibilityTimeout: Duration.seconds(17) },
    "Expected `visibilityTimeout` to be 18 to 43200 seconds (at least six times the handler's timeout plus `maxBatchingWindow`), got `17` seconds",
  ],
  [
    'a `visibilityTimeout` without time for the batching window',
    { visibilityTimeout: Duration.seconds(22), maxBatchingWindow: Duration.seconds(5) },
    "Expected `visibilityTimeout` to be 23 to 43200 seconds (at least six times the handler's timeout plus `maxBatchingWindow`), got `22` seconds",
  ],
])('rejects %s', (_, props, error) => {
  expect(consumerErrors(props)).toEqual([error])
})

it.each<[string, UntypedProps]>([
  ['the highest `batchSize`', { batchSize: 10_000, maxBatchingWindow: Duration.seconds(1) }],
  ['the highest `batchSize` with `fifo`', { batchSize: 10, fifo: true }],
  ['the longest `maxBatchingWindow`', { maxBatchingWindow: Duration.seconds(300) }],
  ['the lowest `maxConcurrency`', { maxConcurrency: 2 }],
  ['the highest `maxConcurrency`', { maxConcurrency: 1000 }],
  ['the shortest `visibilityTimeout`', { visibilityTimeout: Duration.seconds(18) }],
  ['the longest `visibilityTimeout`', { visibilityTimeout: Duration.hours(12) }],
])('accepts %s', (_, props) => {
  expect(setUpConsumerStack(props).template).not.toThrow()
})

describe('with the fewest tries that `retry` allows', () => {
  // Two waits that jitter has halved, the first try and twenty spare ones make 23 tries.
  const second = Duration.seconds(1)
  const retry = { giveUpAfter: second, backoffBase: second, backoffCap: second }

  it('accepts the shortest `retention`', () => {
    expect(setUpConsumerStack({ retry, retention: Duration.seconds(23 * 18 + 1) }).template).not.toThrow()
  })

  it('rejects a `retention` that is too short for them', () => {
    expect(consumerErrors({ retry, retention: Duration.seconds(23 * 18) })).toEqual([
      expect.stringContaining(
        'Expected `retention` to be more than 414 seconds (the waits, and 23 tries of 18 s each if the handler crashes), got `414` seconds.',
      ),
    ])
  })

  it('rejects a `visibilityTimeout` above 12 hours', () => {
    expect(consumerErrors({ retry, visibilityTimeout: Duration.hours(13) })).toEqual([
      "Expected `visibilityTimeout` to be 18 to 43200 seconds (at least six times the handler's timeout plus `maxBatchingWindow`), got `46800` seconds",
    ])
  })
})
