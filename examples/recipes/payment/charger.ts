import { createConsumer, Outbox, type Transaction, withTurns } from 'serverless-outbox'
import { payments, renewalSettled } from './definitions.js'
import { createCharge, findCharge } from './provider.js'

const outbox = Outbox.fromEnvironment()
const TableName = process.env['SUBSCRIPTIONS_TABLE']
if (!TableName) throw new Error('Set SUBSCRIPTIONS_TABLE on this function')

/** One hour. It must be shorter than the time for which your provider keeps an idempotency key. */
const SEARCH_AFTER_MS = 3_600_000

export const handler = createConsumer(
  payments,
  {
    RenewalDue: withTurns(async ({ eventId, aggregateId, occurredAt, data }, turn) => {
      const Key = { pk: `SUBSCRIPTION#${aggregateId}`, sk: `PAYMENT#${eventId}` }
      if (await outbox.transact((tx) => tx.get({ TableName, Key }))) return

      await turn() // for the first call; it can take minutes, so check the event's age afterwards
      const isOld = Date.now() - Date.parse(occurredAt) > SEARCH_AFTER_MS
      const earlier = isOld ? await findCharge(eventId) : undefined
      if (isOld && !earlier) await turn() // the search has used the first turn
      const payment = earlier ?? (await createCharge(eventId, data.customerId, data.cents))

      await outbox.transact(
        async (tx) => {
          if (await tx.get({ TableName, Key })) return // a slow earlier try has saved it meanwhile
          tx.put({ TableName, Item: { ...payment, cents: data.cents, ...Key } })
          if (payment.outcome === 'paid') await addPaidMonth(tx, Key.pk)
          tx.publish(renewalSettled.create({ aggregateId, data: { outcome: payment.outcome } }))
        },
        { attempts: 5 },
      )
    }),
  },
  { onReplay: 'ignore' },
)

async function addPaidMonth(tx: Transaction, pk: string): Promise<void> {
  const subscription = await tx.get<{ paidMonths: number }>({ TableName, Key: { pk, sk: 'SUBSCRIPTION' } })
  if (!subscription) throw new Error('The customer was charged, but the subscription does not exist')
  tx.put({ TableName, Item: { ...subscription, paidMonths: subscription.paidMonths + 1 } })
}
