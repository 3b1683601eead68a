import { type ConsumerRecorder, eventBridgeEvent, recordConsumer, sqsEvent } from 'serverless-outbox/testing'
import { describe, expect, it } from 'vitest'
import { shipping } from '../../../examples/orders/consumers.js'
import { orderCancelled, orderPaid } from '../../../examples/orders/events.js'
import { shippingHandlers } from '../../../examples/orders/shipping-handlers.js'

const paid = orderPaid.create({
  aggregateId: 'o-1',
  aggregateVersion: 2,
  data: { paymentId: 'p-1', total: { currency: 'EUR', cents: 990 } },
})
const cancelled = orderCancelled.create({
  aggregateId: 'o-1',
  aggregateVersion: 3,
  data: { reason: 'changed' },
})

const setUp = (...items: object[]): ConsumerRecorder =>
  recordConsumer(shipping, shippingHandlers, { keys: { partitionKey: 'pk' }, items })

describe('shipping', () => {
  it('ships a paid order once', async () => {
    const { deliver, writes } = setUp()
    await deliver(paid, paid)
    expect(writes).toMatchObject([
      { Put: { Item: { pk: 'SHIPMENT#o-1', parcel: 1, becauseOf: paid.eventId, paymentId: 'p-1' } } },
      { Put: { Item: { pk: 'STATION#1', issued: 1 } } },
    ])
  })

  it("takes the next parcel's number at once if another order was faster", async () => {
    const { handler, items } = setUp({ pk: 'STATION#1', issued: 7 })
    const ids = ['o-1', 'o-11']
    const batch = ids.map((aggregateId) =>
      eventBridgeEvent(orderPaid.create({ aggregateId, data: paid.data })),
    )
    expect(await handler(sqsEvent(batch))).toEqual({ batchItemFailures: [] })
    expect(ids.map((id) => items.get({ Key: { pk: `SHIPMENT#${id}` } })?.['parcel']).sort()).toEqual([8, 9])
  })

  it("keeps a station's other attributes when it numbers two parcels", async () => {
    const station = { pk: 'STATION#1', issued: 7, printer: 'north' }
    const { deliver, items } = setUp(station)
    await deliver(paid)
    await deliver(orderPaid.create({ aggregateId: 'o-11', data: paid.data }))
    expect(items.get({ Key: { pk: station.pk } })).toMatchObject({ ...station, issued: 9 })
  })

  it.each(['SHIPMENT#o-1', 'CANCELLATION#o-1'])('ships nothing if the item %s already exists', async (pk) => {
    const { deliver, writes } = setUp({ pk })
    await deliver(paid)
    expect(writes).toEqual([])
  })

  it('remembers a cancellation that comes before the payment', async () => {
    const { deliver, writes } = setUp()
    await deliver(cancelled, paid)
    expect(writes).toMatchObject([{ Put: { Item: { pk: 'CANCELLATION#o-1' } } }])
  })
})
