import { defineConsumer, defineEvent } from 'serverless-outbox'
import * as z from 'zod'

const ofOrder = { version: 1, aggregateType: 'Order', schema: z.object({}) } as const

export const orderPacked = defineEvent('OrderPacked', ofOrder)
export const courierBooked = defineEvent('CourierBooked', ofOrder)
export const orderCancelled = defineEvent('OrderCancelled', ofOrder)

/** Its aggregate ID is the order's ID. */
export const callOffDue = defineEvent('CallOffDue', { ...ofOrder, aggregateType: 'Booking' })

export const booking = defineConsumer('Booking', { events: [orderPacked], effects: 'outside' })
export const callOff = defineConsumer('CallOff', { events: [callOffDue], effects: 'outside' })
