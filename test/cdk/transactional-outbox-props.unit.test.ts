import { expect, it } from 'vitest'
import { setUpConsumerStack } from '../support/cdk/consumer-stack.js'
import { setUpOutboxStack } from '../support/cdk/outbox-stack.js'

const refusal = (text: string): Error =>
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
])('an outbox with %j names the prop', (props, text) => {
  expect(() => setUpOutboxStack(props)).toThrow(refusal(text))
})

it.each<[Record<string, unknown>, string]>([
  [{ visibilityTimeout: 30 }, '`visibilityTimeout` to be a Duration'],
  [{ hold: { deadline: 900 } }, '`hold.deadline` to be a Duration'],
  [{ inbox: { table: 'orders' } }, '`inbox.table` to be a construct'],
  [{ handler: 'index.handler' }, '`handler` to be a construct'],
  [{ events: 'OrderPaid' }, '`events` to be an array'],
  [{ events: [undefined] }, '`events[0]` to be an event type or a definition'],
])('a consumer with %j names the prop', (props, text) => {
  expect(() => setUpConsumerStack(props)).toThrow(refusal(text))
})

it('a source may contain a whole emoji', () => {
  expect(setUpOutboxStack({ source: 'shop🛒' }).outbox.source).toBe('shop🛒')
})
