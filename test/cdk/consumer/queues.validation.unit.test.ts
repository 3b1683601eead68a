import { Duration } from 'aws-cdk-lib'
import { expect, it } from 'vitest'
import {
  setUpConsumerStack,
  setUpOlderConsumerStack,
  type UntypedProps,
} from '../../support/cdk/consumer-stack.js'
import { consumerErrors, olderConsumerErrors } from '../synth-errors.js'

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

it.each<[string, UntypedProps, string]>([
  [
    'a `maxReceiveCount` of zero',
    { maxReceiveCount: 0 },
    'Expected `maxReceiveCount` to be a whole number from 1 to 1000, got `0` (number)',
  ],
  [
    'a `retention` too short for the default tries',
    { retention: Duration.minutes(1) },
    'Expected `retention` to be more than 90 seconds (5 tries of 18 s each must fit, or SQS deletes unhandled messages), got `60` seconds',
  ],
  [
    'more tries than fit into the longest `retention`',
    { maxReceiveCount: 1000, visibilityTimeout: Duration.hours(1) },
    'Expected `retention` to be more than 3600000 seconds (1000 tries of 3600 s each must fit, or SQS deletes unhandled messages), got `1209600` seconds',
  ],
  [
    'a `visibilityTimeout` above 12 hours',
    { visibilityTimeout: Duration.hours(13) },
    "Expected `visibilityTimeout` to be 18 to 43200 seconds (at least six times the handler's timeout plus `maxBatchingWindow`), got `46800` seconds",
  ],
])('rejects %s in the older form', (_, props, error) => {
  expect(olderConsumerErrors(props)).toEqual([error])
})

it.each<[string, UntypedProps]>([
  ['the shortest `retention`', { retention: Duration.seconds(91) }],
  ['the highest `maxReceiveCount`', { maxReceiveCount: 1000 }],
])('accepts %s in the older form', (_, props) => {
  expect(setUpOlderConsumerStack(props).template).not.toThrow()
})
