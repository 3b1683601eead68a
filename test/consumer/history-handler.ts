import { type ConsumedEvent, createConsumer, PermanentError, type Transaction } from 'serverless-outbox'
import { type ConsumerKind, HISTORY_CONSUMERS } from './history-consumers.js'

/** Appends the event's version and `order` to its aggregate's history. Some texts make it fail instead. */
const append = (
  { aggregateId, aggregateVersion = 0, data, order = 'first' }: ConsumedEvent,
  tx: Transaction,
): void => {
  const { text } = data as { readonly text: string }
  if (text === 'fails') throw new Error('This one always fails')
  if (text === 'rejected') throw new PermanentError('AddressRejected')
  if (text === 'crashes') process.exit(1)
  tx.update({
    TableName: process.env['OUTBOX_INBOX_TABLE_NAME'],
    Key: { pk: `HISTORY#${aggregateId}` },
    UpdateExpression: 'SET history = list_append(if_not_exists(history, :none), :one)',
    ExpressionAttributeValues: { ':none': [], ':one': [`${aggregateVersion} ${order}`] },
  })
}

const kind = process.env['KIND'] as ConsumerKind

export const handler = createConsumer(HISTORY_CONSUMERS[kind], { ThingHappened: append })
