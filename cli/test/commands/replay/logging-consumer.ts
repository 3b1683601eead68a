import { createConsumer } from 'serverless-outbox'
import { logger } from './logging-definition.js'

/** Logs each event, and whether it arrived as a replay. */
export const handler = createConsumer(logger, {
  ThingHappened: ({ eventId, aggregateId, isReplay }) =>
    console.log(`handled ${JSON.stringify({ eventId, aggregateId, isReplay })}`),
})
