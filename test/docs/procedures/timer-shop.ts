// A shop whose orders have two timers: a reminder to pay, and a deadline that cancels an unpaid order.
// The stack and the functions share this file, so it must not import the CDK.

import { createConsumer, defineConsumer, defineEvent, Outbox, type Transaction } from 'serverless-outbox'
import { z } from 'zod'

const REMIND_AFTER_MS = 5 * 60_000
const TIME_TO_PAY_MS = 15 * 60_000

const timer = { version: 1, aggregateType: 'Order', schema: z.object({}) }
const reminderDue = defineEvent('ReminderDue', timer)
const deadlinePassed = defineEvent('DeadlinePassed', timer)

export const reminders = defineConsumer('Reminders', { events: [reminderDue], effects: 'transaction' })
export const expiry = defineConsumer('Expiry', { events: [deadlinePassed], effects: 'transaction' })

type Order = { status: 'open' | 'paid' | 'cancelled' }

export interface Request {
  readonly action: 'place' | 'pay'
  readonly id: string
}

export const keyOf = (kind: 'ORDER' | 'MAILS', id: string) => ({ pk: `${kind}#${id}`, sk: kind })

export function setTimer(tx: Transaction, type: string, aggregateId: string, now: number): void {
  const [event, delay] =
    type === reminderDue.type ? [reminderDue, REMIND_AFTER_MS] : [deadlinePassed, TIME_TO_PAY_MS]
  tx.publish(event.create({ aggregateId, availableAt: new Date(now + delay), data: {} }))
}

function write({ action, id }: Request): Promise<void> {
  return Outbox.fromEnvironment().transact(async (tx) => {
    const Key = keyOf('ORDER', id)
    if (action === 'pay') {
      const order = await tx.get<Order>({ Key })
      if (order?.status !== 'open') throw new Error('The order is not open')
      tx.put({ Item: { ...Key, status: 'paid' } })
      return
    }
    tx.put({ Item: { ...Key, status: 'open' } })
    for (const { type } of [reminderDue, deadlinePassed]) setTimer(tx, type, id, Date.now())
  })
}

/** Both consumers do nothing for a missing order. */
async function isOpen(tx: Transaction, id: string): Promise<boolean> {
  return (await tx.get<Order>({ Key: keyOf('ORDER', id) }))?.status === 'open'
}

function createHandler(consumer: string | undefined): unknown {
  if (consumer === reminders.name)
    return createConsumer(reminders, {
      ReminderDue: async ({ aggregateId }, tx) => {
        if (!(await isOpen(tx, aggregateId))) return
        tx.update({
          Key: keyOf('MAILS', aggregateId),
          UpdateExpression: 'ADD mails :one',
          ExpressionAttributeValues: { ':one': 1 },
        })
      },
    })
  if (consumer === expiry.name)
    return createConsumer(expiry, {
      DeadlinePassed: async ({ aggregateId }, tx) => {
        if (await isOpen(tx, aggregateId))
          tx.put({ Item: { ...keyOf('ORDER', aggregateId), status: 'cancelled' } })
      },
    })
  return write
}

export const handler: unknown = createHandler(process.env['CONSUMER'])
