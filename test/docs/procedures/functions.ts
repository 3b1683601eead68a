import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient, UpdateCommand } from '@aws-sdk/lib-dynamodb'
import { createConsumer, Outbox, PermanentError, type Transaction } from 'serverless-outbox'
import {
  type ConsumerSpec,
  type Data,
  definitionOf,
  eventOf,
  type Request,
  type Written,
} from './definitions.js'

const { SPEC, TYPE = '', REMINDER = '', LOG_TABLE: TableName } = process.env
const VERSION = Number(process.env['SCHEMA_VERSION'])
const AMOUNT: Data = VERSION === 1 ? { total: 20 } : { cents: 2_000 }

type Received = Written & { readonly data: Data; readonly occurredAt: string; readonly isReplay: boolean }

/** Appends each event's ID to its aggregate's item. */
function consumer(spec: ConsumerSpec): unknown {
  const documents = DynamoDBDocumentClient.from(new DynamoDBClient())
  const note = async (
    { aggregateId, eventId, occurredAt, data, isReplay }: Received,
    tx?: Transaction,
  ): Promise<void> => {
    if (data.total !== AMOUNT.total || data.cents !== AMOUNT.cents) throw new PermanentError('WrongAmount')
    if (Date.now() < (data.rejectedUntil ?? 0)) throw new PermanentError('AddressRejected')
    if (Date.now() < (data.failsUntil ?? 0)) throw new Error('The warehouse is down')
    if (spec.until !== undefined && Date.parse(occurredAt) >= spec.until) return
    const update = {
      TableName,
      Key: { pk: spec.log, sk: aggregateId },
      UpdateExpression: 'SET seen = list_append(if_not_exists(seen, :none), :id)',
      ExpressionAttributeValues: { ':none': [], ':id': [eventId] },
    }
    if (tx === undefined) await documents.send(new UpdateCommand(update))
    else tx.update(update)
    if (spec.publishes === 'always' || (spec.publishes === 'unless replayed' && !isReplay)) {
      const availableAt = data.answerAt === undefined ? undefined : new Date(data.answerAt)
      tx?.publish(
        eventOf('StockReserved', VERSION).create({ aggregateId: eventId, availableAt, data: AMOUNT }),
      )
    }
  }
  const handle = spec.effects === 'outside' ? (event: Received) => note(event) : note
  // The handlers' types depend on the definition, which is known only at run time.
  const handlers = Object.fromEntries(spec.types.map((type) => [type, handle])) as never
  return createConsumer(
    definitionOf(spec, VERSION),
    handlers,
    spec.publishes && { outbox: Outbox.fromEnvironment() },
  )
}

/** Places an order, and changes the one before it. So every step of a procedure falls between two events of one order. */
function orderEvents({ order, remindAt }: Extract<Request, { order: number }>) {
  const data = AMOUNT
  const events = [
    eventOf('OrderPlaced', VERSION).create({ aggregateId: `${order}`, aggregateVersion: 1, data }),
  ]
  if (order > 42)
    events.push(eventOf(TYPE, VERSION).create({ aggregateId: `${order - 1}`, aggregateVersion: 2, data }))
  if (remindAt !== undefined)
    events.push(
      eventOf(REMINDER, VERSION).create({ aggregateId: `r${order}`, availableAt: new Date(remindAt), data }),
    )
  return events
}

function customerEvent({ customer, ...timing }: Extract<Request, { customer: string }>) {
  const data = { ...AMOUNT, ...timing }
  return eventOf('CustomerRegistered', VERSION).create({ aggregateId: customer, data })
}

async function write(request: Request): Promise<Written[]> {
  const events = 'order' in request ? orderEvents(request) : [customerEvent(request)]
  await Outbox.fromEnvironment().transact((tx) => tx.publish(...events))
  return events
}

export const handler = SPEC === undefined ? write : consumer(JSON.parse(SPEC))
