import { type ConsumerHandlers, defineConsumer, type OutboxEvent } from '../../../lib/index.js'
import { eventBridgeEvent, recordConsumer, sqsEvent } from '../../../lib/testing/index.js'
import { orderPaid, payment } from '../../support/events.js'

export const defineTotals = (maxEvents: number) =>
  defineConsumer('Totals', { events: [orderPaid], effects: 'transaction', batch: { maxEvents } })

export type Handler = ConsumerHandlers<ReturnType<typeof defineTotals>>

/** One payment for each letter, which is its aggregate's ID. */
export const payments = (ids: string): OutboxEvent[] => [...ids].map((id) => payment(id))

export const batchOf = (events: readonly OutboxEvent[], attempt = 1) =>
  sqsEvent(
    events.map((event) => eventBridgeEvent(event)),
    { attempt },
  )

export const add = (count: number) => ({
  Key: { pk: 'TOTAL', sk: 'TOTAL' },
  UpdateExpression: 'ADD n :n',
  ExpressionAttributeValues: { ':n': count },
})

/** Records a consumer that counts its events after `before`. Each of `runs` has the aggregate IDs of one run's events. */
export function setUp(before: Handler = () => undefined, maxEvents = 8) {
  const runs: string[] = []
  const errors: Record<string, unknown> = {}
  const recorder = recordConsumer(
    defineTotals(maxEvents),
    async (events, tx) => {
      const count = events.length
      runs.push(events.map(({ aggregateId }) => aggregateId).join(''))
      await before(events, tx)
      tx.update(add(count))
    },
    { onError: (error, event) => Object.assign(errors, { [String(event?.aggregateId)]: error }) },
  )
  return { ...recorder, runs, errors }
}
