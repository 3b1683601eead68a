import type { Outbox } from 'serverless-outbox'
import { endPlan, keyOf, type Plan, requestCharge, TableName } from './plan.js'

type Subscription = { id: string; customerId: string; cents: number }

export async function subscribe(outbox: Outbox, { id, customerId, cents }: Subscription): Promise<void> {
  await outbox.transact(
    async (tx) => {
      const plan = await tx.get<Plan>({ TableName, Key: keyOf(id) })
      if (plan?.hasEnded) throw new Error('This subscription has ended: use a new ID')
      if (plan?.customerId === customerId && plan.cents === cents) return // a repeated request
      if (plan) throw new Error('This subscription is running with another customer or price')

      const Key = keyOf(id, 'SUBSCRIPTION') // the item in which the charger counts
      if (!(await tx.get({ TableName, Key }))) tx.put({ TableName, Item: { paidMonths: 0, ...Key } })
      requestCharge(tx, { id, customerId, cents, startedAt: Date.now(), period: 0, declines: 0 })
    },
    { attempts: 5 },
  )
}

export async function cancel(outbox: Outbox, id: string): Promise<void> {
  await outbox.transact(
    async (tx) => {
      const plan = await tx.get<Plan>({ TableName, Key: keyOf(id) })
      if (!plan) throw new Error('This subscription has no plan: check its ID')
      if (!plan.hasEnded) endPlan(tx, plan, 'cancelled')
    },
    { attempts: 5 },
  )
}
