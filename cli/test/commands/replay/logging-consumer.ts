import { createConsumer, on } from 'serverless-outbox'
import { thingHappened } from '../../../../test/support/events.js'

/** Logs each event, and whether it arrived as a replay. */
export const handler = createConsumer({
  events: [
    on(thingHappened, ({ eventId, aggregateId, isReplay }) =>
      console.log(`handled ${JSON.stringify({ eventId, aggregateId, isReplay })}`),
    ),
  ],
})
