import { defineConsumer } from 'serverless-outbox'
import { thingHappened } from '../../../../test/support/events.js'

/** With `'report'`, its inbox stores each aggregate's position, from which `orderedBooks` can go on. */
export const books = defineConsumer('Books', {
  events: [thingHappened],
  effects: 'transaction',
  order: 'report',
})

export const orderedBooks = defineConsumer('Books', {
  events: [thingHappened],
  effects: 'transaction',
  order: 'fromFirst',
})
