import type { Outbox } from 'serverless-outbox'
import { readOrder, saveOutcome } from './outcome.js'

export async function cancelOrder(outbox: Outbox, orderId: string): Promise<void> {
  await outbox.transact(
    async (tx) => {
      const { outcome } = await readOrder(tx, orderId)
      if (outcome === 'booked') throw new Error('This order cannot be cancelled: its courier is booked')
      await saveOutcome(tx, orderId, 'cancelled')
    },
    { attempts: 5 },
  )
}
