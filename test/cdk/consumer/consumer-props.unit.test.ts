import { Duration } from 'aws-cdk-lib'
import type { ITable } from 'aws-cdk-lib/aws-dynamodb'
import type { IEventBus } from 'aws-cdk-lib/aws-events'
import type { IFunction } from 'aws-cdk-lib/aws-lambda'
import type { AddConsumerProps, OutboxConsumerProps } from 'serverless-outbox/cdk'
import { describe, expectTypeOf, it } from 'vitest'

// The compiler does the checking here. The callbacks never run.
const addConsumer = (props: () => AddConsumerProps): void => {
  expectTypeOf(props).returns.toEqualTypeOf<AddConsumerProps>()
}

declare const handler: IFunction

declare const table: ITable

const newConsumer = (props: () => OutboxConsumerProps): void => {
  expectTypeOf(props).returns.toEqualTypeOf<OutboxConsumerProps>()
}

declare const eventBus: IEventBus

describe("the types of a consumer's props", () => {
  it('accept every valid combination', () => {
    addConsumer(() => ({ handler, events: ['OrderPaid', { type: 'OrderPlaced' }] }))
    addConsumer(() => ({
      handler,
      allEventsOf: 'Order',
      filter: { data: { a: [1] } },
      fifo: true,
      inbox: true,
    }))
    addConsumer(() => ({ handler, events: ['A'], inbox: { ttl: Duration.days(40), effects: 'outside' } }))
    addConsumer(() => ({ handler, events: ['A'], inbox: { table, keys: { partitionKey: 'id' } } }))
    addConsumer(() => ({ handler, allEventsOf: 'Order', inbox: { table, effects: 'transaction' }, hold: {} }))
    addConsumer(() => ({ handler, allEventsOf: 'Order', inbox: true, hold: {}, fifo: false }))
    addConsumer(() => ({ handler, events: ['A'], fifo: false, maxBatchingWindow: Duration.seconds(1) }))
    newConsumer(() => ({ handler, events: ['A'], eventBus, source: 'orders' }))
    newConsumer(() => ({ handler, events: ['A'], outbox: { eventBus, source: 'orders' } }))
  })

  it('reject neither or both of `events` and `allEventsOf`', () => {
    // @ts-expect-error neither
    addConsumer(() => ({ handler }))
    // @ts-expect-error both
    addConsumer(() => ({ handler, events: ['A'], allEventsOf: 'Order' }))
  })

  it('reject `hold` with props that it cannot work with', () => {
    // @ts-expect-error named events
    addConsumer(() => ({ handler, events: ['A'], inbox: true, hold: {} }))
    // @ts-expect-error no inbox
    addConsumer(() => ({ handler, allEventsOf: 'Order', hold: {} }))
    // @ts-expect-error effects outside the transaction
    addConsumer(() => ({ handler, allEventsOf: 'Order', inbox: { effects: 'outside' }, hold: {} }))
    // @ts-expect-error a filter
    addConsumer(() => ({
      handler,
      allEventsOf: 'Order',
      inbox: true,
      hold: {},
      filter: { data: { a: [1] } },
    }))
    // @ts-expect-error a FIFO queue
    addConsumer(() => ({ handler, allEventsOf: 'Order', inbox: true, hold: {}, fifo: true }))
    // @ts-expect-error a receive count
    addConsumer(() => ({ handler, allEventsOf: 'Order', inbox: true, hold: {}, maxReceiveCount: 3 }))
  })

  it('reject `maxBatchingWindow` with `fifo`', () => {
    // @ts-expect-error
    addConsumer(() => ({ handler, events: ['A'], fifo: true, maxBatchingWindow: Duration.seconds(1) }))
  })

  it('reject `inbox.keys` without `inbox.table`, and `context` inside `filter.metadata`', () => {
    // @ts-expect-error
    addConsumer(() => ({ handler, events: ['A'], inbox: { keys: { partitionKey: 'id' } } }))
    // @ts-expect-error
    addConsumer(() => ({ handler, events: ['A'], filter: { metadata: { context: { tenant: ['acme'] } } } }))
  })

  it('need either `outbox`, or `eventBus` and `source`', () => {
    // @ts-expect-error
    newConsumer(() => ({ handler, events: ['A'] }))
    // @ts-expect-error
    newConsumer(() => ({ handler, events: ['A'], eventBus }))
    // @ts-expect-error
    newConsumer(() => ({
      handler,
      events: ['A'],
      eventBus,
      source: 'orders',
      outbox: { eventBus, source: 'orders' },
    }))
  })
})
