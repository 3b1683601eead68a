import { defineConsumer } from 'serverless-outbox'
import { thingHappened } from '../../../../test/support/events.js'

export const logger = defineConsumer('Logger', { events: [thingHappened], effects: 'repeatable' })
