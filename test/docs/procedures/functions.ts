import { createConsumer, Outbox, type Transaction } from 'serverless-outbox'
import { type ConsumerSpec, definitionOf, eventOf, type Written } from './definitions.js'

const { SPEC, TYPE = '', REMINDER = '', OUTBOX_INBOX_TABLE_NAME: TableName } = process.env

/** Appends each event's ID to its aggregate's item. */
function consumer(spec: ConsumerSpec) {
  const note = ({ aggregateId, eventId }: Written, tx: Transaction): void => {
    tx.update({
      TableName,
      Key: { pk: spec.log, sk: aggregateId },
      UpdateExpression: 'SET seen = list_append(if_not_exists(seen, :none), :id)',
      ExpressionAttributeValues: { ':none': [], ':id': [eventId] },
    })
  }
  return createConsumer(definitionOf(spec), Object.fromEntries(spec.types.map((type) => [type, note])))
}

/** Places an order, and changes the one before it. So every step of a procedure falls between two events of one order. */
async function write({ order, remindAt }: { order: number; remindAt?: number }): Promise<Written[]> {
  const data = {}
  const events = [eventOf('OrderPlaced').create({ aggregateId: `${order}`, aggregateVersion: 1, data })]
  if (order > 42)
    events.push(eventOf(TYPE).create({ aggregateId: `${order - 1}`, aggregateVersion: 2, data }))
  if (remindAt !== undefined)
    events.push(eventOf(REMINDER).create({ aggregateId: `r${order}`, availableAt: new Date(remindAt), data }))
  await Outbox.fromEnvironment().transact((tx) => tx.publish(...events))
  return events
}

export const handler = SPEC === undefined ? write : consumer(JSON.parse(SPEC))
