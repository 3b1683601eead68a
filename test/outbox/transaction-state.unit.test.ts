import { describe, expect, it } from 'vitest'
import { defineConsumer, type Transaction, type TransactOptions } from '../../lib/index.js'
import { recordConsumer, recordOutbox } from '../../lib/testing/index.js'
import { orderPaid, payment } from '../support/events.js'

const Key = { pk: 'a', sk: '-' }

it.each<[string, (tx: Transaction) => unknown]>([
  ['a read with `TableName: undefined`', (tx) => tx.get({ Key, TableName: undefined })],
  ['a read with a projection', (tx) => tx.get({ Key, ProjectionExpression: 'n' } as never)],
  [
    'a write with `TableName: undefined`',
    (tx) => tx.delete({ Key: { ...Key, pk: 'b' }, TableName: undefined }),
  ],
  ['a write without its key', (tx) => tx.delete({} as never)],
  ['a value that cannot be stored', (tx) => tx.put({ Item: { ...Key, pk: 'b', at: new Date(0) } })],
])('nothing commits if the callback catches the error of %s', async (_, call) => {
  const { outbox, writes, events } = recordOutbox({ items: [{ ...Key, n: 500 }] })

  const committing = outbox.transact(async (tx) => {
    await (async () => call(tx))().catch(() => undefined)
    tx.put({ Item: { ...Key, n: 1 } })
    tx.publish(payment('a'))
  })

  await expect(committing).rejects.toMatchObject({ code: 'INVALID_CONFIGURATION' })
  expect([writes, events]).toEqual([[], []])
})

describe('a transaction that outgrows 100 actions', () => {
  type Step = (tx: Transaction, Key: { pk: string; sk: string }) => unknown
  const put: Step = (tx, Key) => tx.put({ Item: Key })
  const readAndPut: Step = async (tx, Key) => tx.put({ Item: { ...(await tx.get({ Key })), ...Key } })

  /** Takes the step for each of `count` items, and counts the steps that have returned. */
  function repeat(step: Step, count: number) {
    const loop = {
      done: 0,
      work: async (tx: Transaction): Promise<void> => {
        for (; loop.done < count; loop.done += 1) await step(tx, { pk: 'a', sk: String(loop.done) })
      },
    }
    return loop
  }

  it.each<[string, Step, number, TransactOptions?]>([
    ['puts', put, 100],
    ['reads', (tx, Key) => tx.get({ Key }), 100],
    ['events', (tx, { sk }) => tx.publish(payment(sk)), 100],
    ['reads with their puts', readAndPut, 100],
    ['puts with their events', (tx, Key) => [put(tx, Key), tx.publish(payment(Key.sk))], 50],
    ['puts and an idempotency key', put, 99, { idempotency: { key: ['import'], input: 1 } }],
  ])('with %s throws at the call that does not fit', async (_, step, fits, options) => {
    await recordOutbox().outbox.transact(repeat(step, fits).work, options)

    const loop = repeat(step, 4000)
    await expect(recordOutbox().outbox.transact(loop.work, options)).rejects.toMatchObject({
      code: 'TOO_MANY_ITEMS',
      details: { actual: 101, maximum: 100 },
    })
    expect(loop.done).toBe(fits)
  })

  it("in a handler counts the inbox's actions", async () => {
    const importer = defineConsumer('Importer', { events: [orderPaid], effects: 'transaction' })
    const deliver = ({ work }: ReturnType<typeof repeat>) =>
      recordConsumer(importer, { OrderPaid: (_, tx) => work(tx) }).deliver(payment('a'))
    await deliver(repeat(readAndPut, 99))

    const loop = repeat(readAndPut, 4000)
    await expect(deliver(loop)).rejects.toThrow(/101 actions, including its events and 1 that the inbox adds/)
    expect(loop.done).toBe(99)
  })

  it('counts an item that it reads many times as one', async () => {
    const loop = repeat((tx) => tx.get({ Key }), 150)
    await recordOutbox().outbox.transact(loop.work)
    expect(loop.done).toBe(150)
  })

  it('does not commit its first 100 if the callback catches the error', async () => {
    const { outbox, writes } = recordOutbox()
    const committing = outbox.transact((tx) =>
      repeat(put, 101)
        .work(tx)
        .catch(() => undefined),
    )
    await expect(committing).rejects.toMatchObject({ code: 'TOO_MANY_ITEMS' })
    expect(writes).toEqual([])
  })
})
