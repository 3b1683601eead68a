import { Outbox } from 'serverless-outbox'
import { renewalDue } from './definitions.js'

const outbox = Outbox.fromEnvironment()

type Renewal = { subscriptionId: string; period: string; customerId: string; cents: number }

export async function renew({ subscriptionId, period, customerId, cents }: Renewal): Promise<void> {
  const Key = { pk: `SUBSCRIPTION#${subscriptionId}`, sk: `RENEWAL#${period}` }
  await outbox.transact(
    async (tx) => {
      if (await tx.get({ Key })) return // this period already has its event
      const event = renewalDue.create({ aggregateId: subscriptionId, data: { customerId, cents } })
      tx.put({ Item: { eventId: event.eventId, ...Key } })
      tx.publish(event)
    },
    { attempts: 3 },
  )
}
