import { describe, expect, it } from 'vitest'
import {
  type ConsumerHandlers,
  defineConsumer,
  type HandlerResult,
  type Outbox,
  type Transaction,
} from '../../../lib/index.js'
import { recordConsumer } from '../../../lib/testing/index.js'
import { orderPaid, thingHappened } from '../../support/events.js'
import { add, defineTotals, payments } from './set-up.js'

const totals = defineTotals(8)
const single = defineConsumer('Single', { events: [orderPaid], effects: 'transaction' })

it('`recordConsumer` takes a function that returns a batch handler', async () => {
  const { deliver, writes } = recordConsumer(
    totals,
    (_outbox: Outbox): ConsumerHandlers<typeof totals> =>
      (events, tx) => {
        tx.update(add(events.length))
      },
  )
  await deliver(...payments('ab'))
  expect(writes).toHaveLength(1)
})

describe("an error counts only the handler's actions:", () => {
  const key = { pk: 'A', sk: 'A' }
  const withDate = { Item: { ...key, at: new Date(0) } }

  it.each<[string, (tx: Transaction) => HandlerResult, string]>([
    [
      'two writes to one item',
      (tx) => {
        tx.update(add(1))
        tx.update(add(1))
      },
      'Actions 0 and 1 of the transaction target the same item; DynamoDB allows one action per item. Merge them',
    ],
    [
      'an item that is too large',
      (tx) => tx.put({ Item: { ...key, text: 'x'.repeat(500_000) } }),
      'The item of action 0 has',
    ],
    ['a value that DynamoDB refuses', (tx) => tx.put(withDate), '`at` of action 0'],
    [
      'such a value after a read',
      (tx) => tx.get({ Key: key }).then(() => tx.put(withDate)),
      '`at` of action 0',
    ],
    ['a write without its item', (tx) => tx.put({} as never), 'Expected action 0 to have `Item`'],
    [
      'too many actions',
      (tx) => void Array.from({ length: 100 }, (_, sk) => tx.put({ Item: { pk: 'A', sk: String(sk) } })),
      '101 actions, including its events and 1 that the inbox adds',
    ],
  ])('%s', async (_, write, message) => {
    const batch = recordConsumer(totals, (_events, tx) => write(tx))
    await expect(batch.deliver(...payments('ab'))).rejects.toThrow(message)
    const alone = recordConsumer(single, { OrderPaid: (_event, tx) => write(tx) })
    await expect(alone.deliver(...payments('a'))).rejects.toThrow(message)
  })
})

it.each([
  ['an ID', /got a string\. Pass the event itself, not its ID: `cause: event`/],
  [{}, /got a value without `eventId`\. Pass the event itself: `cause: event`/],
])('`create` says to pass the event instead of the cause %j', (cause, message) => {
  const input = { aggregateId: 'x', data: { text: '' }, cause: cause as never }
  expect(() => thingHappened.create(input)).toThrow(message)
})
