// Runs the subscription recipe with the recorders, on a mocked date.
//
// The payment recipe's charger needs a table, so `settle` stands in for it. payments.int.test.ts proves that the real
// one charges once for each `RenewalDue`. So here each `RenewalDue` counts as one attempt to charge the card.

import type { ConsumerHandlers } from 'serverless-outbox'
import { type RecordedEvent, recordConsumer, recordOutbox } from 'serverless-outbox/testing'
import { expect, onTestFinished, vi } from 'vitest'
import { renewalSettled } from '../../examples/recipes/payment/definitions.js'
import { renewals } from '../../examples/recipes/subscription/definitions.js'

const TableName = 'subscriptions'
vi.stubEnv('SUBSCRIPTIONS_TABLE', TableName)
export const { handlers } = await import('../../examples/recipes/subscription/handlers.js')
export const { cancel, subscribe } = await import('../../examples/recipes/subscription/writer.js')

export const ANN = { id: 'ann', customerId: 'customer-1', cents: 900 }

type Outcome = 'paid' | 'declined'

/** @param card gives the outcome of each attempt, counted from 0 */
export function setUpSubscription(start: string, card: (attempt: number) => Outcome = () => 'paid') {
  vi.setSystemTime(new Date(start))
  onTestFinished(() => void vi.useRealTimers())
  const writer = recordOutbox({ tableName: 'outbox' })
  const { items } = writer
  const recorders: { events: readonly RecordedEvent[] }[] = [writer]
  const delivered = new Set<RecordedEvent>()
  const attempts: { at: string; outcome: Outcome }[] = []

  const keyOf = (sk: string) => ({ pk: `SUBSCRIPTION#${ANN.id}`, sk })
  const timeOf = (event: RecordedEvent): number =>
    event.availableAt?.getTime() ?? Date.parse(String(event.metadata['occurredAt']))
  const published = (type?: string): RecordedEvent[] =>
    recorders.flatMap(({ events }) => events).filter(({ eventType }) => eventType === (type ?? eventType))
  /** What was not delivered yet, in the order in which it is due. */
  const waiting = (): RecordedEvent[] =>
    published()
      .filter((event) => !delivered.has(event) && event.eventType !== 'SubscriptionEnded')
      .sort((one, other) => timeOf(one) - timeOf(other))

  async function settle({ metadata }: RecordedEvent): Promise<void> {
    const Key = keyOf(`PAYMENT#${metadata['eventId']}`)
    if (items.get({ TableName, Key })) return
    const outcome = card(attempts.length)
    attempts.push({ at: new Date().toISOString(), outcome })
    await writer.outbox.transact((tx) => {
      tx.put({ TableName, Item: { outcome, ...Key } })
      tx.publish(renewalSettled.create({ aggregateId: ANN.id, data: { outcome } }))
    })
  }

  /** Each delivery meets an empty inbox, as a redrive or a replay does after the inbox has forgotten the event. */
  async function deliver(event: RecordedEvent, using: ConsumerHandlers<typeof renewals> = handlers) {
    delivered.add(event)
    vi.setSystemTime(Math.max(Date.now(), timeOf(event)))
    if (event.eventType === 'RenewalDue') return settle(event)
    const consumer = recordConsumer(renewals, () => using, { tableName: 'outbox', items })
    await consumer.deliver(event)
    if (consumer.events.length > 0) recorders.push(consumer)
  }

  return {
    outbox: writer.outbox,
    attempts,
    delivered,
    deliver,
    published,
    waiting,
    readItem: (sk: string) => items.get({ TableName, Key: keyOf(sk) }),
    putItem: (sk: string, fields: object) =>
      writer.outbox.transact((tx) => tx.put({ TableName, Item: { ...fields, ...keyOf(sk) } })),
    /** Each attempt as its day and its outcome. */
    listAttempts: (): string[] => attempts.map(({ at, outcome }) => `${at.slice(0, 10)} ${outcome}`),

    /** Delivers each event when it is due, and calls `afterEach` after each one. */
    async runUntil(end: string, afterEach?: () => Promise<void>): Promise<void> {
      for (let [next] = waiting(); next && timeOf(next) <= Date.parse(end); [next] = waiting()) {
        await deliver(next)
        await afterEach?.()
        // This also ends the test if a bug makes the events multiply.
        const open = waiting().filter(({ eventType }) => eventType !== 'RenewalSettled')
        expect(open.length, 'open timers and charges').toBeLessThanOrEqual(1)
      }
      vi.setSystemTime(Math.max(Date.now(), Date.parse(end)))
    },
  }
}
