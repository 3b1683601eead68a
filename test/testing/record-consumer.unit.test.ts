import { describe, expect, it, vi } from 'vitest'
import { type ConsumerHandlers, defineConsumer } from '../../lib/index.js'
import { eventBridgeEvent, recordConsumer, recordOutbox, sqsEvent } from '../../lib/testing/index.js'
import { orderCancelled, orderPaid, payment } from '../support/events.js'

const shipping = defineConsumer('Shipping', { events: [orderPaid], effects: 'transaction', order: 'report' })
const handlers: ConsumerHandlers<typeof shipping> = {
  OrderPaid: ({ aggregateId, order }, tx) => tx.put({ Item: { pk: aggregateId, sk: order ?? '-' } }),
}
const put = (sk: string) => ({ Put: { Item: { pk: 'o-1', sk } } })

describe('recordConsumer', () => {
  it("records only the handler's writes, skips duplicates and tracks the order", async () => {
    const { deliver, writes } = recordConsumer(shipping, handlers)
    const first = payment('o-1', 1)
    await Promise.all([deliver(first), deliver(first)])
    await deliver(payment('o-1', 2), payment('o-1', 4), payment('o-1', 3))
    expect(writes).toMatchObject(['first', 'next', 'gap', 'old'].map(put))
  })

  it('rejects with the error itself, and handles the event when it comes again', async () => {
    const onError = vi.fn()
    const { deliver, writes, failNext } = recordConsumer(shipping, handlers, { onError })
    const [event, error] = [payment('o-1', 1), new Error('throttled')]
    failNext(error)
    await expect(deliver(event)).rejects.toBe(error)
    await deliver(event)
    expect(writes).toMatchObject([put('first')])
    expect(onError).toHaveBeenCalledOnce()
  })

  it("provides a handler for Lambda's batches", async () => {
    const { handler, writes, deadLetters, failNext } = recordConsumer(shipping, handlers)
    failNext(new Error('throttled'))
    const payments = ['o-1', 'o-2'].map((id) => eventBridgeEvent(payment(id, 1)))
    const response = await handler(sqsEvent(['no JSON', ...payments]))
    expect(response).toEqual({ batchItemFailures: [{ itemIdentifier: 'message-1' }] })
    expect(deadLetters).toHaveLength(1)
    expect(writes).toMatchObject([{ Put: { Item: { pk: 'o-2' } } }])
  })

  it('records what the handler publishes, with its cause', async () => {
    const cancelled = () => orderCancelled.create({ aggregateId: 'o-1', data: { reason: 'late' } })
    const { deliver, events } = recordConsumer(shipping, () => ({
      OrderPaid: (_, tx) => tx.publish(cancelled()),
    }))
    const paid = payment('o-1', 1)
    await deliver(paid, paid)
    expect(events).toMatchObject([{ eventType: 'OrderCancelled', metadata: { causationId: paid.eventId } }])
  })

  it('accepts `undefined` for its `source` and for the values of a write', async () => {
    const write = { Item: { pk: 'o-1', sk: 'x' }, ExpressionAttributeValues: undefined }
    const { deliver, writes } = recordConsumer(
      shipping,
      { OrderPaid: (_, tx) => tx.put(write) },
      { source: undefined },
    )
    await deliver(payment('o-1', 1))
    expect(writes).toMatchObject([put('x')])
  })

  it('uses the table and the keys that its options name', async () => {
    const { deliver, writes } = recordConsumer(
      shipping,
      { OrderPaid: (_, tx) => tx.put({ Item: { id: 'a' } }) },
      { tableName: 'shipments', keys: { partitionKey: 'id' } },
    )
    const paid = payment('o-1', 1)
    await deliver(paid, paid)
    expect(writes).toMatchObject([{ Put: { TableName: 'shipments', Item: { id: 'a' } } }])
  })

  it("accepts events from recordOutbox, and records writes whose key looks like the inbox's", async () => {
    const writer = recordOutbox()
    await writer.outbox.transact((tx) => tx.publish(payment('INBOX#ann', 1)))
    const { deliver, writes } = recordConsumer(shipping, handlers)
    await deliver(...writer.events)
    expect(writes).toMatchObject([{ Put: { Item: { pk: 'INBOX#ann' } } }])
  })

  it('repeats an outside effect only until it has succeeded', async () => {
    const send = vi.fn().mockRejectedValueOnce(new Error('no mail'))
    const mail = defineConsumer('Mail', { events: [orderPaid], effects: 'outside' })
    const { deliver, failNext } = recordConsumer(mail, { OrderPaid: () => send() })
    const paid = payment('o-1', 1)
    await expect(deliver(paid)).rejects.toThrow('no mail')
    failNext(new Error('no record'))
    await expect(deliver(paid)).rejects.toThrow('no record')
    await deliver(paid, paid)
    expect(send).toHaveBeenCalledTimes(3)
  })

  it('holds the second event of a transaction until the first has come, also with `fromHere`', async () => {
    const ordered = defineConsumer('Shipping', {
      events: [orderPaid],
      effects: 'transaction',
      order: 'fromHere',
    })
    const { deliver, writes, held } = recordConsumer(ordered, handlers)
    const second = payment('o-1', 5)
    const early = eventBridgeEvent(second, { eventIndex: 1, eventCount: 2 })
    await deliver(early, eventBridgeEvent(payment('o-1', 5), { eventCount: 2 }), early)
    expect(held).toEqual([{ eventId: second.eventId, missing: ['event 0 of version 5'] }])
    expect(writes).toMatchObject([put('first'), put('next')])
  })
})
