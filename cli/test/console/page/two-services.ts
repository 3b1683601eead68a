import { createConsumer, defineConsumer, defineEvent, Outbox, PermanentError } from 'serverless-outbox'
import { z } from 'zod'

// The functions of an app with two outboxes and six consumers. An order's `mail` says how its mail ends.

const schema = z.object({
  mail: z.enum(['sent', 'saved', 'fails', 'rejected']),
  /** The version of the order's approval, if 2 is taken. */
  approvedAs: z.number().optional(),
})
const order = { version: 1, aggregateType: 'Order', source: 'orders', schema }
export const created = defineEvent('OrderCreated', order)
export const overdue = defineEvent('PaymentOverdue', { ...order, aggregateType: 'Deadline' })
export const approved = defineEvent('OrderApproved', order)
const reserved = defineEvent('CreditReserved', { ...order, aggregateType: 'Customer', source: 'customers' })

export const credit = defineConsumer('Credit', { events: [created], effects: 'transaction' })
export const progress = defineConsumer('Progress', { events: [reserved], effects: 'transaction' })
export const history = defineConsumer('History', {
  events: [created, approved],
  effects: 'transaction',
  order: 'fromFirst',
})
export const mail = defineConsumer('Mail', { events: [approved], effects: 'outside' })
export const names = defineConsumer('Names', { events: [created], effects: 'repeatable' })
export const reminders = defineConsumer('Reminders', { events: [overdue], effects: 'repeatable' })

const key = (pk: string, sk: string) => ({ pk, sk })

const handlers: Record<string, () => unknown> = {
  Api:
    () =>
    async ({ rawPath }: { readonly rawPath?: string }) => {
      if (rawPath === '/caught') {
        console.error('Could not save', new RangeError('No <b>copies</b> left'))
        return { statusCode: 500, body: 'Sorry' }
      }
      if (rawPath === '/busy') return { statusCode: 503, body: 'Try later' }
      if (rawPath === '/missing') return { statusCode: 404 }
      throw new TypeError('The order has no lines')
    },
  Credit: () =>
    createConsumer(
      credit,
      {
        OrderCreated: async ({ aggregateId, data }, tx) => {
          await tx.get({ Key: key('LIMITS', 'ONLY-READ') })
          await tx.get({ Key: key('CUSTOMER#ada', 'CREDIT') })
          tx.put({ Item: { ...key('CUSTOMER#ada', 'CREDIT'), lastOrder: aggregateId } })
          tx.publish(reserved.create({ aggregateId, data }))
        },
      },
      { outbox: Outbox.fromEnvironment() },
    ),
  Progress: () =>
    createConsumer(
      progress,
      {
        CreditReserved: ({ aggregateId, data }, tx) => {
          tx.delete({ Key: key(`ORDER#${aggregateId}`, 'DRAFT') })
          tx.publish(approved.create({ aggregateId, aggregateVersion: data.approvedAs ?? 2, data }))
        },
      },
      { outbox: Outbox.fromEnvironment() },
    ),
  History: () =>
    createConsumer(history, {
      OrderCreated: ({ aggregateId, aggregateVersion }, tx) =>
        tx.put({ Item: key(`HISTORY#${aggregateId}`, `V${aggregateVersion}`) }),
      OrderApproved: () => undefined,
    }),
  Mail: () =>
    createConsumer(mail, {
      OrderApproved: async ({ aggregateId, data }) => {
        if (data.mail === 'saved')
          await Outbox.fromEnvironment().transact((tx) =>
            tx.put({ Item: key(`ORDER#${aggregateId}`, 'MAIL') }),
          )
        if (process.env['IS_FIXED'] === 'true') return
        if (data.mail === 'fails') throw new Error('The mail server answered <b>503</b>')
        if (data.mail === 'rejected') throw new PermanentError('AddressRejected')
      },
    }),
  Names: () => createConsumer(names, { OrderCreated: () => undefined }),
  Reminders: () => createConsumer(reminders, { PaymentOverdue: () => undefined }),
}

export const handler = handlers[process.env['TWO_SERVICES_FUNCTION'] ?? '']?.()
