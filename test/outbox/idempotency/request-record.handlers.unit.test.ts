import { describe, expect, it } from 'vitest'
import { defineConsumer, type Idempotency, type Outbox } from '../../../lib/index.js'
import { recordConsumer } from '../../../lib/testing/index.js'
import { orderPaid, payment } from '../../support/events.js'
import { FakeClock } from '../../support/fake-clock.js'

const DAY = 86_400_000

type Event = { readonly eventId: string; readonly aggregateId: string }
type Key = (event: Event) => Omit<Idempotency, 'input'>

const KINDS = {
  repeatable: { effects: 'repeatable' },
  transaction: { effects: 'transaction' },
  batch: { effects: 'transaction', batch: { maxEvents: 10 } },
} as const

describe.each(Object.entries(KINDS))("the idempotency key of a handler's own transaction (%s)", (_, kind) => {
  /** The handler commits and then fails. Its event comes again after these days. */
  async function countCommits(keyOf: Key, days: number): Promise<number> {
    const clock = new FakeClock()
    const invoices = defineConsumer('Invoices', { events: [orderPaid], ...kind } as never)
    const handlersOf = (outbox: Outbox) => {
      async function OrderPaid(event: Event): Promise<never> {
        const idempotency = { ...keyOf(event), input: null }
        await outbox.transact((tx) => tx.put({ Item: { pk: 'INVOICE', sk: 'INVOICE' } }), { idempotency })
        throw new RangeError('The provider is down')
      }
      return 'batch' in kind ? ([event]: [Event], _tx: unknown) => OrderPaid(event) : { OrderPaid }
    }
    const { deliver, writes } = recordConsumer(invoices, handlersOf as never, { clock })
    const event = payment('a')
    for (const wait of [0, days * DAY]) {
      clock.advance(wait)
      await expect(deliver(event)).rejects.toThrow(RangeError)
    }
    return writes.length
  }

  const ofEvent: Key = ({ eventId }) => ({ key: ['Invoices', eventId] })

  it.each<[string, Key, number, number]>([
    ["lasts for a year if it has the event's ID", ofEvent, 365, 1],
    ['lasts for a year if a part contains that ID', ({ eventId }) => ({ key: [`bill-${eventId}`] }), 365, 1],
    ['lasts for a year if a string contains that ID', ({ eventId }) => ({ key: `bill:${eventId}` }), 365, 1],
    ['does not last for ever', ofEvent, 367, 2],
    ['lasts for a day without that ID', ({ aggregateId }) => ({ key: ['remind', aggregateId] }), 1, 2],
    ['lasts for its own `ttlSeconds`', (event) => ({ ...ofEvent(event), ttlSeconds: 60 }), 0.5, 2],
  ])('%s', async (_, keyOf, days, commits) => {
    expect(await countCommits(keyOf, days)).toBe(commits)
  })
})
