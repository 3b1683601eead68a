// Explores every history of one order. Each call is one transaction on the checkout, so a history is a sequence of
// calls, and each call may run another version of the code. Histories that store and publish the same are followed
// only once. The table is one variable here, because the recorders would take minutes for this many calls.
import type { Outbox, Transaction } from 'serverless-outbox'
import type * as Checkout from '../../examples/recipes/checkout/checkout.js'
import type { Fact } from '../../examples/recipes/checkout/rules.js'

export type Version = Pick<typeof Checkout, 'startCheckout' | 'recordPayment' | 'step'> & { name: string }

export interface Order {
  readonly item: { readonly seen: readonly string[]; readonly payBy: number }
  /** The types of the published events. */
  readonly published: readonly string[]
  readonly history: readonly string[]
}

/** The calls of the payment's webhook, and the events that reach the manager. */
export const CALLS: readonly string[] = [
  'pay',
  'pay late',
  'PaymentReceived',
  'StockReserved',
  'OutOfStock',
  'DeadlinePassed',
  'StockOverdue',
]

/** Makes one call, and returns the order as that call leaves it. */
export async function run(order: Order, version: Version, call: string): Promise<Order> {
  let { item } = order
  const published = [...order.published]
  const tx = {
    get: async () => item,
    put: ({ Item }: { Item: Order['item'] }) => {
      // One deadline for all orders, so that equal histories store equal items.
      item = { ...Item, payBy: 0 }
    },
    publish: ({ eventType }: { eventType: string }) => published.push(eventType),
  } as unknown as Transaction
  const outbox = { transact: async (write: (tx: Transaction) => unknown) => write(tx) } as unknown as Outbox
  if (call === 'start') await version.startCheckout(outbox, 'o-1', 'tea')
  else if (call.startsWith('pay'))
    await version.recordPayment(outbox, 'o-1', new Date(call === 'pay' ? -1 : 1))
  else await version.step({ aggregateId: 'o-1', eventType: call as Fact }, tx)
  return { item, published, history: [...order.history, `${call} (${version.name})`] }
}

export function start(version: Version): Promise<Order> {
  return run({ item: { seen: [] }, published: [], history: [] }, version, 'start')
}

/** Returns the orders, and all that the calls can make of them, in any order and with repeats. */
export async function explore(orders: Order[], versions: Version[], calls = CALLS): Promise<Order[]> {
  const keyOf = ({ item, published }: Order): string => JSON.stringify([item, published])
  const found = new Map(orders.map((order) => [keyOf(order), order]))
  for (const order of found.values())
    for (const call of calls.filter((call) => canHappen(order, call)))
      for (const version of versions) {
        const next = await run(order, version, call)
        if (!found.has(keyOf(next))) found.set(keyOf(next), next)
      }
  return [...found.values()]
}

function canHappen({ item, published }: Order, call: string): boolean {
  if (call === 'StockOverdue') return published.includes(call)
  // A service gives only one of its two answers.
  return ![
    ['StockReserved', 'OutOfStock'],
    ['FraudCleared', 'FraudRejected'],
  ].some(
    (answers) => answers.includes(call) && answers.some((one) => one !== call && item.seen.includes(one)),
  )
}

/** Lists the histories whose next call publishes other events with one version than with the other. */
export async function findDifferences(orders: Order[], version: Version, other: Version): Promise<string[]> {
  const differences: string[] = []
  for (const order of orders)
    for (const call of CALLS.filter((call) => canHappen(order, call))) {
      const [actual, expected] = [await run(order, version, call), await run(order, other, call)]
      if (actual.published.join() !== expected.published.join()) differences.push(describeOrder(actual))
    }
  return differences
}

/** Lists the histories that publish an event twice, take back a decision, undo the wrong steps or never end. */
export function findFaults(orders: Order[]): string[] {
  return orders.filter((order) => !isRight(order)).map(describeOrder)
}

function isRight({ item: { seen }, published }: Order): boolean {
  const has = (type: string): boolean => published.includes(type)
  const isCancelled = has('OrderCancelled')
  const hasTimer = !seen.includes('DeadlinePassed') || (has('StockOverdue') && !seen.includes('StockOverdue'))
  return (
    new Set(published).size === published.length &&
    (has('OrderConfirmed') ? !isCancelled : isCancelled || hasTimer) &&
    has('RefundRequested') === (isCancelled && seen.includes('PaymentReceived')) &&
    has('ReleaseRequested') === (isCancelled && seen.includes('StockReserved'))
  )
}

function describeOrder({ history, published }: Order): string {
  return `${history.join(', ')} published ${published.join(', ')}`
}
