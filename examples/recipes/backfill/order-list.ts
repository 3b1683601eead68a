import { type ConsumedEvent, createConsumer, type Transaction } from 'serverless-outbox'
import { orderList } from './definitions.js'

export const handler = createConsumer(orderList, {
  OrderPlaced: (event, tx) => saveFields(event, tx, { ...event.data, paid: false }),
  // A paid order stays paid, so this event sets its field however late it comes.
  OrderPaid: ({ aggregateId }, tx) =>
    tx.update({
      Key: { pk: `LIST#${aggregateId}`, sk: 'LIST' },
      UpdateExpression: 'SET paid = :paid',
      ExpressionAttributeValues: { ':paid': true },
    }),
  OrderBackfilled: (event, tx) => saveFields(event, tx, event.data),
})

/** An event that a newer one has overtaken only fills in the fields that are missing. */
function saveFields(event: ConsumedEvent, tx: Transaction, fields: Record<string, unknown>): void {
  const names = Object.keys(fields)
  const assignments = names.map((name) =>
    event.order === 'old' ? `#${name} = if_not_exists(#${name}, :${name})` : `#${name} = :${name}`,
  )
  tx.update({
    Key: { pk: `LIST#${event.aggregateId}`, sk: 'LIST' },
    UpdateExpression: `SET ${assignments.join(', ')}`,
    ExpressionAttributeNames: Object.fromEntries(names.map((name) => [`#${name}`, name])),
    ExpressionAttributeValues: Object.fromEntries(names.map((name) => [`:${name}`, fields[name]])),
  })
}
