import { describe, expect, it } from 'vitest'
import type { Outbox } from '../../lib/outbox/outbox.js'
import type { Transaction } from '../../lib/outbox/transaction.js'
import { anythingGoes } from '../support/events.js'
import { setUpOutbox } from '../support/mocked-outbox.js'

const event = anythingGoes.create({ aggregateId: '1', data: {} })
const ended = {
  code: 'NO_TRANSACTION',
  message:
    'The transaction has ended: await everything that writes or publishes before the function given to `transact` returns',
}

async function enqueueAtDepth(outbox: Outbox, levels: number): Promise<void> {
  await Promise.resolve()
  if (levels === 0) outbox.enqueue(event)
  else await Promise.all([enqueueAtDepth(outbox, levels - 1)])
}

describe('enqueue', () => {
  it('throws outside a transaction, because nothing would commit the event', () => {
    const { outbox } = setUpOutbox()
    expect(() => outbox.enqueue(event)).toThrow(
      expect.objectContaining({
        code: 'NO_TRANSACTION',
        message:
          '`enqueue` was called outside a transaction, where nothing would commit the event: call it inside `outbox.transact(…)`',
      }),
    )
  })

  it('finds the transaction around it, however deep in asynchronous calls', async () => {
    const { outbox, requests } = setUpOutbox()
    await outbox.transact(() => enqueueAtDepth(outbox, 5))
    expect(requests()[0]?.items.map(({ Put }) => Put?.Item?.['sk'])).toEqual([event.eventId])
  })

  it('finds the right transaction if several run concurrently', async () => {
    const { outbox, requests } = setUpOutbox()
    const ids = ['a', 'b', 'c']
    await Promise.all(
      ids.map((aggregateId) =>
        outbox.transact(async (tx) => {
          tx.put({ Item: { pk: aggregateId, sk: 'item' } })
          await Promise.resolve()
          outbox.enqueue(anythingGoes.create({ aggregateId, data: {} }))
        }),
      ),
    )
    const pairs = requests().map(({ items }) => items.map(({ Put }) => Put?.Item?.['pk']))
    expect(pairs.sort()).toEqual(ids.map((id) => [id, `OUTBOX#Thing#${id}`]))
  })

  it('does not see the transaction of another outbox', async () => {
    const { outbox } = setUpOutbox()
    const other = setUpOutbox()
    await expect(other.outbox.transact(() => outbox.enqueue(event))).rejects.toMatchObject({
      code: 'NO_TRANSACTION',
    })
    expect(other.requests()).toEqual([])
  })
})

describe('the end of a transaction', () => {
  it.each<[string, (tx: Transaction) => void]>([
    ['put', (tx) => tx.put({ Item: { pk: 'a', sk: 'b' } })],
    ['update', (tx) => tx.update({ Key: { pk: 'a', sk: 'b' }, UpdateExpression: 'REMOVE x' })],
    ['delete', (tx) => tx.delete({ Key: { pk: 'a', sk: 'b' } })],
    ['check', (tx) => tx.check({ Key: { pk: 'a', sk: 'b' }, ConditionExpression: 'attribute_exists(pk)' })],
    ['publish', (tx) => tx.publish(event)],
  ])('makes a later `tx.%s` throw, because the write would be lost', async (_, use) => {
    const { outbox, requests } = setUpOutbox()
    const tx = await outbox.transact((transaction) => transaction)
    expect(() => use(tx)).toThrow(expect.objectContaining(ended))
    expect(requests()).toEqual([])
  })

  it('makes `enqueue` throw in work that was not awaited', async () => {
    const { outbox } = setUpOutbox()
    const gate = deferred()
    let late: Promise<unknown> = Promise.resolve()
    await outbox.transact(() => {
      late = gate.promise.then(() => outbox.enqueue(event))
    })
    const rejected = expect(late).rejects.toMatchObject(ended)
    gate.resolve()
    await rejected
  })

  it('sends nothing if the work throws, and passes the error on', async () => {
    const { outbox, requests } = setUpOutbox()
    const wrong = new Error('the domain says no')
    const write = outbox.transact((tx) => {
      tx.put({ Item: { pk: 'a', sk: 'b' } })
      tx.publish(event)
      throw wrong
    })
    await expect(write).rejects.toBe(wrong)
    expect(requests()).toEqual([])
  })

  it('sends nothing if there are no actions', async () => {
    const { outbox, requests } = setUpOutbox()
    expect(await outbox.transact(async () => 7)).toBe(7)
    expect(requests()).toEqual([])
  })
})

describe('a batch', () => {
  it('refuses events after `items()`, because they would be in no transaction', async () => {
    const { outbox } = setUpOutbox()
    const batch = outbox.batch().add(event)
    await batch.items()
    expect(() => batch.add(anythingGoes.create({ aggregateId: '1', data: {} }))).toThrow(
      expect.objectContaining({
        code: 'NO_TRANSACTION',
        message: '`items()` was already called on this batch: add all events first, or start another batch',
      }),
    )
  })
})

function deferred(): { readonly promise: Promise<void>; readonly resolve: () => void } {
  let resolve: () => void = () => undefined
  const promise = new Promise<void>((done) => {
    resolve = done
  })
  return { promise, resolve }
}
