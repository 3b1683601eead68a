import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient, UpdateCommand } from '@aws-sdk/lib-dynamodb'
import { createConsumer, Outbox, PermanentError, type Transaction } from 'serverless-outbox'
import {
  amountOf,
  type ConsumerSpec,
  type Data,
  definitionOf,
  eventOf,
  productKey,
  type Request,
  type Sale,
  type Written,
} from './definitions.js'

const { SPEC, IS_FAULTY, TYPE = '', REMINDER = '', LOG_TABLE: TableName } = process.env
const VERSION = Number(process.env['SCHEMA_VERSION'])
const AMOUNT = amountOf(VERSION)
const DAY = 86_400_000

type Received = Written & { readonly data: Data; readonly occurredAt: string }

function append(pk: string, sk: string, value: string) {
  return {
    TableName,
    Key: { pk, sk },
    UpdateExpression: 'SET seen = list_append(if_not_exists(seen, :none), :value)',
    ExpressionAttributeValues: { ':none': [], ':value': [value] },
  }
}

/** Takes a unit for an order while some are left, and puts it back at an unpaid order's deadline. @returns the outcome */
async function decide(tx: Transaction, eventType: string, sale: Sale): Promise<string | undefined> {
  const isDeadline = eventType !== 'OrderPlaced'
  if (isDeadline && sale.isPaid) return undefined
  const product = await tx.get({ TableName, Key: productKey(sale.product) })
  const stock = Number(product?.['stock']) + (isDeadline ? 1 : -1)
  if (stock < 0) return 'refunded'
  if (!IS_FAULTY) tx.put({ TableName, Item: { ...product, stock } })
  if (isDeadline) return 'expired'
  return sale.isPaid ? `sold for ${sale.price + Number(product?.['price'])}` : 'open'
}

/** Appends each event's ID to its aggregate's item. */
function consumer(spec: ConsumerSpec): unknown {
  const documents = DynamoDBDocumentClient.from(new DynamoDBClient())
  const note = async (
    { aggregateId, eventId, eventType, occurredAt, data }: Received,
    tx?: Transaction,
  ): Promise<void> => {
    if (data.total !== AMOUNT.total || data.cents !== AMOUNT.cents) throw new PermanentError('WrongAmount')
    if (Date.now() < (data.rejectedUntil ?? 0)) throw new PermanentError('AddressRejected')
    if (Date.now() < (data.failsUntil ?? 0)) throw new Error('The warehouse is down')
    if (spec.until !== undefined && Date.parse(occurredAt) >= spec.until) return
    const update = append(spec.log, aggregateId, eventId)
    if (tx === undefined) await documents.send(new UpdateCommand(update))
    else tx.update(update)
    const { sale } = data
    if (sale && data.outcome) tx?.update(append(sale.product, sale.order, data.outcome))
    if (tx && spec.publishes) {
      const outcome = sale && (await decide(tx, eventType, sale))
      const answer = { ...AMOUNT, ...(outcome && { sale, outcome }) }
      const availableAt = data.answerAt === undefined ? undefined : new Date(data.answerAt)
      tx.publish(
        eventOf('StockReserved', VERSION).create({ aggregateId: eventId, availableAt, data: answer }),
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
async function orderEvents(tx: Transaction, { order, remindAt, sale }: Extract<Request, { order: number }>) {
  const product = sale && (await tx.get({ Key: productKey(sale.product) }))
  const data = {
    ...AMOUNT,
    ...(sale && { sale: { ...sale, order: `${order}`, price: Number(product?.['price']) } }),
  }
  const delay = IS_FAULTY && sale?.isPaid === false ? DAY : 0
  const events = [
    eventOf('OrderPlaced', VERSION).create({ aggregateId: `${order}`, aggregateVersion: 1, data }),
  ]
  if (order > 42)
    events.push(
      eventOf(TYPE, VERSION).create({ aggregateId: `${order - 1}`, aggregateVersion: 2, data: AMOUNT }),
    )
  if (remindAt !== undefined)
    events.push(
      eventOf(REMINDER, VERSION).create({
        aggregateId: `r${order}`,
        availableAt: new Date(remindAt + delay),
        data,
      }),
    )
  return events
}

function customerEvent({ customer, ...timing }: Extract<Request, { customer: string }>) {
  const data = { ...AMOUNT, ...timing }
  return eventOf('CustomerRegistered', VERSION).create({ aggregateId: customer, data })
}

function write(request: Request): Promise<Written[]> {
  return Outbox.fromEnvironment().transact(async (tx) => {
    const events = 'order' in request ? await orderEvents(tx, request) : [customerEvent(request)]
    tx.publish(...events)
    return events
  })
}

export const handler = SPEC === undefined ? write : consumer(JSON.parse(SPEC))
