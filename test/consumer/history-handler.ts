import { type ConsumedEvent, createConsumer, on, PermanentError } from 'serverless-outbox'
import { thingHappened } from '../support/events.js'

type Transaction = Parameters<NonNullable<Parameters<typeof on>[1]>>[1]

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
    Key: { pk: `HISTORY#${aggregateId}` },
    UpdateExpression: 'SET history = list_append(if_not_exists(history, :none), :one)',
    ExpressionAttributeValues: { ':none': [], ':one': [`${aggregateVersion} ${order}`] },
  })
}

const common = { inbox: { effects: 'transaction' }, events: [on(thingHappened, append)] } as const

export const handler =
  process.env['HOLDS'] === 'true'
    ? createConsumer({ ...common, allEventsOf: 'Thing', hold: { start: 'first' } })
    : createConsumer(common)
