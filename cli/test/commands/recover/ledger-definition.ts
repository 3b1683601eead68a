import { defineConsumer } from 'serverless-outbox'
import { thingHappened } from '../../../../test/support/events.js'

export const books = defineConsumer('Books', { events: [thingHappened], effects: 'transaction' })

export const orderedBooks = defineConsumer('Books', {
  events: [thingHappened],
  effects: 'transaction',
  order: 'fromFirst',
})
