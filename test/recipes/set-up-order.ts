import { type RecordedConsumer, recordConsumer, recordOutbox } from 'serverless-outbox/testing'
import { recordPayment, startCheckout, step } from '../../examples/recipes/checkout/checkout.js'
import { manager } from '../../examples/recipes/checkout/consumers.js'

/** An event that reaches the manager, or a call of the payment's webhook. */
export type Step = (typeof manager.events)[number]['type'] | 'pay' | 'pay late'

export const CONFIRMED: string[] = ['OrderConfirmed']
export const REFUNDED: string[] = ['OrderCancelled', 'RefundRequested']
export const UNDONE: string[] = [...REFUNDED, 'ReleaseRequested']

interface Order {
  readonly shop: ReturnType<typeof recordOutbox>
  readonly manager: RecordedConsumer
  /** Each event gets a new ID, so the inbox skips none. */
  readonly run: (steps: readonly Step[]) => Promise<void>
  readonly outcome: () => string[]
}

/** Starts the checkout of the order `o-1`. The webhook and the manager share a table, as they do in the app. */
export async function setUpOrder(): Promise<Order> {
  const shop = recordOutbox()
  await startCheckout(shop.outbox, 'o-1', 'tea')
  const handlers = {
    StockReserved: step,
    OutOfStock: step,
    PaymentReceived: step,
    DeadlinePassed: step,
    StockOverdue: step,
  }
  const recorded = recordConsumer(manager, () => handlers, { items: shop.items })
  return {
    shop,
    manager: recorded,
    async run(steps) {
      for (const name of steps) {
        const event = manager.events.find(({ type }) => type === name)
        if (event) await recorded.deliver(event.create({ aggregateId: 'o-1', data: { sku: 'tea' } as never }))
        else
          await recordPayment(shop.outbox, 'o-1', new Date(Date.now() + (name === 'pay' ? 14 : 16) * 60_000))
      }
    },
    outcome: () =>
      [...shop.events, ...recorded.events]
        .map(({ eventType }) => eventType)
        .filter((type) => [...CONFIRMED, ...UNDONE].includes(type))
        .toSorted(),
  }
}

export function permutations(steps: readonly Step[]): Step[][] {
  if (steps.length === 0) return [[]]
  return steps.flatMap((first, at) => permutations(steps.toSpliced(at, 1)).map((rest) => [first, ...rest]))
}
