// The consumer that charges for each event. Like `functions.ts`, it is bundled with both versions of the package.

import {
  createConsumer,
  defineConsumer,
  defineEvent,
  deliveryOf,
  Outbox,
  RetryLaterError,
  type Save,
  type Transaction,
} from 'serverless-outbox'
import { PROVIDER_URL } from '../../patterns/fake-provider.js'
import { define, type Request } from './definitions.js'

const { pay, charged } = define({ defineEvent, defineConsumer })

interface Order {
  readonly eventId: string
  readonly data: Pick<Request, 'interrupted'>
}

async function callProvider(query: string, request?: RequestInit) {
  const response = await fetch(`${PROVIDER_URL}/charges${query}`, request)
  if (!response.ok) throw new Error(`The provider answered ${response.status}`)
  return response.json()
}

/** Returns the charge's ID. */
async function createCharge({ eventId, data: { interrupted } }: Order): Promise<string> {
  const body = JSON.stringify({ reference: eventId })
  const { id } = await callProvider('', { method: 'POST', headers: { 'Idempotency-Key': eventId }, body })
  if (interrupted === undefined || Date.now() >= interrupted.until) return id
  if (interrupted.by === 'crash') process.exit(1)
  if (interrupted.by === 'pause')
    throw new RetryLaterError('RateLimited', { seconds: 120, pausesRateLimit: true })
  throw new Error('The answer was lost')
}

async function findCharge({ eventId }: Order): Promise<string | undefined> {
  return (await callProvider(`?reference=${eventId}`))[0]?.id
}

/** Deliberately not idempotent, so that a second commit shows. */
async function settle(tx: Transaction, { eventId }: Order, chargeId: string): Promise<void> {
  const Key = { pk: 'PAYMENT', sk: eventId }
  const payment = await tx.get<{ chargeIds: string[] }>({ Key })
  tx.put({ Item: { ...Key, chargeIds: [...(payment?.chargeIds ?? []), chargeId] } })
  tx.publish(charged.create({ aggregateId: eventId, data: { chargeId } }))
}

async function payAndSave(order: Order, save: Save): Promise<void> {
  const earlier = deliveryOf(order).wasTried && (await findCharge(order))
  const chargeId = earlier || (await createCharge(order))
  save((tx) => settle(tx, order, chargeId))
}

export function createPayConsumer(): unknown {
  return createConsumer(pay, { Changed: payAndSave }, { outbox: Outbox.fromEnvironment() })
}
