import { setTimeout as delay } from 'node:timers/promises'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient, GetCommand, UpdateCommand } from '@aws-sdk/lib-dynamodb'
import {
  type ConsumedEvent,
  type ConsumerHandler,
  createConsumer,
  deliveryOf,
  Outbox,
  PermanentError,
  RetryLaterError,
  type Save,
  type Transaction,
} from 'serverless-outbox'
import { PROVIDER_URL } from '../../patterns/fake-provider.js'
import {
  type Answer,
  BY_AGGREGATE,
  BY_AGGREGATE_VARIABLE,
  CONSUMER_VARIABLE,
  DEFINITIONS,
  DEPENDENCY_PREFIX,
  EFFECTS_PREFIX,
  type HandlerName,
  PAYMENTS,
  paid,
  REMINDERS_VARIABLE,
  TOTAL_KEY,
  TOTAL_VARIABLE,
  WITH_REMINDERS,
} from '../protocol.js'

// The function of all consumers. Its effect is not idempotent, so an event that takes effect twice is listed twice.

/** Longer than the function's timeout. The handler ignores its signal, and continues during a later invocation. */
const HANG_MILLISECONDS = 20_000

const client = DynamoDBDocumentClient.from(new DynamoDBClient({}))
const TableName = process.env['OUTBOX_INBOX_TABLE_NAME'] ?? ''
const consumerName = process.env['OUTBOX_CONSUMER_NAME'] ?? ''
const keepsTotal = process.env[TOTAL_VARIABLE] !== undefined

/** The run intercepts this call, and decides how the handler behaves. */
async function callDependency({ eventId }: ConsumedEvent): Promise<void> {
  const { Item } = await client.send(new GetCommand({ TableName, Key: { pk: DEPENDENCY_PREFIX + eventId } }))
  const answer: Answer = Item?.['answer']
  if (answer === 'fail') throw new Error('The dependency is down')
  if (answer === 'later') throw new RetryLaterError('RateLimited', { seconds: 90 })
  if (answer === 'reject') throw new PermanentError('Rejected')
  if (answer === 'crash') process.exit(1)
  if (answer === 'hang') await delay(HANG_MILLISECONDS)
}

function effect({ eventId, aggregateId }: ConsumedEvent) {
  return {
    Key: { pk: EFFECTS_PREFIX + aggregateId },
    UpdateExpression:
      'SET effects = list_append(if_not_exists(effects, :none), :effect), ranAs = list_append(if_not_exists(ranAs, :none), :name)',
    ExpressionAttributeValues: { ':none': [], ':effect': [eventId], ':name': [consumerName] },
  }
}

async function outside(event: ConsumedEvent): Promise<void> {
  await callDependency(event)
  await client.send(new UpdateCommand({ TableName, ...effect(event) }))
}

/** A try fails, hangs or crashes after its charge. A redrive can come days later, when the provider has forgotten the key. */
async function pay(event: ConsumedEvent, save: Save): Promise<void> {
  const { eventId } = event
  const [earlier] = deliveryOf(event).wasTried ? await callProvider<Charge[]>(`?reference=${eventId}`) : []
  const { id: chargeId } =
    earlier ??
    (await callProvider<Charge>('', {
      method: 'POST',
      headers: { 'Idempotency-Key': eventId },
      body: JSON.stringify({ reference: eventId }),
    }))
  await callDependency(event)
  save((tx) => {
    tx.update({ TableName, ...effect(event) })
    tx.publish(paid.create({ aggregateId: eventId, data: { chargeId } }))
  })
}

type Charge = { readonly id: string }

async function callProvider<Result>(query: string, request?: RequestInit): Promise<Result> {
  const response = await fetch(`${PROVIDER_URL}/charges${query}`, request)
  if (!response.ok) throw new Error(`The provider answered ${response.status}`)
  return (await response.json()) as Result
}

async function inTransaction(event: ConsumedEvent, tx: Transaction): Promise<void> {
  await callDependency(event)
  tx.update(effect(event))
  if (keepsTotal) await addToTotal(tx)
}

async function addToTotal(tx: Transaction): Promise<void> {
  const total = await tx.get<{ n: number }>({ Key: TOTAL_KEY })
  tx.put({ Item: { ...TOTAL_KEY, n: (total?.n ?? 0) + 1 } })
}

function createHandler(name: HandlerName): ConsumerHandler {
  if (name === 'Payments')
    return createConsumer(PAYMENTS, { Booked: pay }, { outbox: Outbox.fromEnvironment() })
  const options = { client }
  if (process.env[BY_AGGREGATE_VARIABLE] !== undefined)
    return name === 'Outside'
      ? createConsumer(BY_AGGREGATE.Outside, { Booked: outside, '*': outside })
      : createConsumer(BY_AGGREGATE[name], { Booked: inTransaction, '*': inTransaction }, options)
  if (name !== 'Hold' && process.env[REMINDERS_VARIABLE] !== undefined)
    return name === 'Outside'
      ? createConsumer(WITH_REMINDERS.Outside, { Booked: outside, Reminder: outside })
      : createConsumer(WITH_REMINDERS[name], { Booked: inTransaction, Reminder: inTransaction }, options)
  return name === 'Outside'
    ? createConsumer(DEFINITIONS.Outside, { Booked: outside })
    : createConsumer(DEFINITIONS[name], { Booked: inTransaction }, options)
}

export const handler: ConsumerHandler = createHandler(process.env[CONSUMER_VARIABLE] as HandlerName)
