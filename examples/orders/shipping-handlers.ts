import type { ConsumerHandlers } from 'serverless-outbox'
import type { shipping } from './consumers.js'

const shipmentKey = (orderId: string) => ({ pk: `SHIPMENT#${orderId}` })
const cancellationKey = (orderId: string) => ({ pk: `CANCELLATION#${orderId}` })
const counterKey = (station: string) => ({ pk: `STATION#${station}` })

export const shippingHandlers: ConsumerHandlers<typeof shipping> = {
  // If an item changes after it was read, nothing commits. The handler then runs again, and decides anew.
  OrderPaid: async ({ aggregateId: orderId, eventId, data: { paymentId } }, tx) => {
    // The inbox deduplicates events, not orders. A second payment is a new event, and must not ship the order again.
    if (await tx.get({ Key: shipmentKey(orderId) })) return
    if (await tx.get({ Key: cancellationKey(orderId) })) return
    // The ID's last digit picks one of 16 packing stations. Each numbers its parcels, so its orders share a counter.
    const station = orderId.slice(-1)
    const counter = await tx.get<{ issued: number }>({ Key: counterKey(station) })
    const parcel = (counter?.issued ?? 0) + 1
    tx.put({ Item: { ...shipmentKey(orderId), station, parcel, becauseOf: eventId, paymentId } })
    tx.put({ Item: { ...counter, ...counterKey(station), issued: parcel } })
  },
  // A cancellation can arrive before the payment.
  OrderCancelled: ({ aggregateId: orderId, eventId }, tx) => {
    tx.put({ Item: { ...cancellationKey(orderId), becauseOf: eventId } })
  },
}
