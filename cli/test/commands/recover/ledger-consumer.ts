import { createConsumer, PermanentError } from 'serverless-outbox'
import { books, orderedBooks } from './ledger-definition.js'

const definition = process.env['ORDERED'] ? orderedBooks : books

/** Appends each event's version to its aggregate's item. While DOWN is set, every event fails, and `bad` for good. */
export const handler = createConsumer(definition, {
  ThingHappened: ({ aggregateId, aggregateVersion = 0 }, tx) => {
    if (process.env['DOWN']) throw aggregateId === 'bad' ? new PermanentError('Rejected') : new Error('down')
    tx.update({
      Key: { pk: 'LEDGER', sk: aggregateId },
      UpdateExpression: 'SET seen = list_append(if_not_exists(seen, :none), :version)',
      ExpressionAttributeValues: { ':none': [], ':version': [aggregateVersion] },
    })
  },
})
