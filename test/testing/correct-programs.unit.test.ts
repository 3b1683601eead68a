// A code that begins with `OUTBOX_` fails a user's test, so a correct program may get a hint at most.

import { expect, it } from 'vitest'
import { z } from 'zod'
import { defineConsumer, defineEvent, withTurns } from '../../lib/index.js'
import { recordConsumer, recordOutbox } from '../../lib/testing/index.js'
import { orderPaid, payment } from '../support/events.js'
import { emittedWarnings } from '../support/output.js'

const warnings = emittedWarnings()
const shipping = defineConsumer('Shipping', { events: [orderPaid], effects: 'transaction' })
const paid = { aggregateId: 'o-1', data: { cents: 1, currency: 'EUR' as const } }

it.each<[string, () => unknown, string[]]>([
  [
    'an order has the key of the user that it has read as an attribute',
    () =>
      recordOutbox({ tableName: 'shop', items: { users: [{ name: 'ada' }], shop: [] } }).outbox.transact(
        async (tx) => {
          const user = await tx.get({ TableName: 'users', Key: { name: 'ada' } })
          tx.put({ Item: { pk: 'ORDER#1', sk: 'ORDER', ...user } })
        },
      ),
    ['HINT_READ_OF_OTHER_TABLE'],
  ],
  [
    'an ordered consumer gets a scheduled event, which cannot have a version',
    () => {
      const ordered = defineConsumer('Ordered', {
        events: [orderPaid],
        effects: 'transaction',
        order: 'fromFirst',
      })
      return recordConsumer(ordered, { OrderPaid: () => undefined }).deliver(
        orderPaid.create({ ...paid, availableAt: new Date() }),
      )
    },
    [],
  ],
  [
    'a retry runs a transaction again, because a later step has failed',
    async () => {
      const { outbox } = recordOutbox()
      const idempotency = { key: 'ada:k1', input: null }
      for (const _ of [1, 2]) await outbox.transact((tx) => tx.publish(payment('o-1')), { idempotency })
    },
    ['HINT_KEY_FOR_TWO_TRANSACTIONS'],
  ],
  [
    'the request context replaces an inherited value',
    () =>
      recordConsumer(shipping, () => ({ OrderPaid: (_event, tx) => tx.publish(payment('o-2')) }), {
        contextKeys: ['actor'],
        requestContext: () => ({ context: { actor: 'system' } }),
      }).deliver(orderPaid.create({ ...paid, context: { actor: 'ada' } })),
    [],
  ],
  [
    "a writer's schema renames a field, and the consumer has its own schema",
    () => {
      const schema = z.object({ sum: z.number() }).transform(({ sum }) => ({ total: sum }))
      defineEvent('Paid', { version: 1, aggregateType: 'Order', schema }).create({
        aggregateId: '1',
        data: { sum: 5 },
      })
    },
    [],
  ],
  [
    'a helper passes an absent key on, and the result is a Date',
    () => recordOutbox().outbox.transact(() => new Date(), { idempotency: undefined }),
    [],
  ],
  [
    'two tests with their own tables share an event',
    async () => {
      const shared = payment('o-1')
      for (const tableName of ['orders', 'billing'])
        await recordOutbox({ tableName }).outbox.transact((tx) => tx.publish(shared))
    },
    [],
  ],
  [
    'a handler in a transaction does not take `tx`',
    () => recordConsumer(shipping, { OrderPaid: (_event) => undefined }).deliver(payment('o-1')),
    [],
  ],
  [
    'a handler in a transaction takes turns',
    () =>
      recordConsumer(shipping, { OrderPaid: withTurns((_event: object, turn) => turn()) }).deliver(
        payment('o-1'),
      ),
    [],
  ],
])('no warning fails a test in which %s', async (_, run, hints) => {
  await run()
  expect(warnings().map((text) => text.split(':')[0])).toEqual(hints)
})
