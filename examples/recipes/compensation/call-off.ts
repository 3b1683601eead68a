import { createConsumer } from 'serverless-outbox'
import { deleteBooking, findBookings } from './courier.js'
import { callOff } from './definitions.js'

export const handler = createConsumer(callOff, {
  CallOffDue: async ({ aggregateId }) => {
    for (const { id } of await findBookings(aggregateId)) await deleteBooking(id)
  },
})
