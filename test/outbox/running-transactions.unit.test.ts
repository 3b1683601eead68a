import { AsyncLocalStorage } from 'node:async_hooks'
import { recordOutbox } from 'serverless-outbox/testing'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { defineConsumer, type Outbox } from '../../lib/index.js'
import { recordConsumer } from '../../lib/testing/index.js'
import { anythingGoes, orderPaid, payment, thingHappened } from '../support/events.js'
import { setUpOutbox } from '../support/mocked-outbox.js'
import { emittedWarnings } from '../support/output.js'

const warnings = emittedWarnings()
describe('nested transactions', () => {
  const NESTED = { code: 'NO_TRANSACTION', message: expect.stringMatching(/outer `tx`.*`idempotency` key/) }
  const payments = defineConsumer('Payments', { events: [orderPaid], effects: 'transaction' })
  const publish = (outbox: Outbox) => outbox.transact((tx) => tx.publish(payment('o-2')))

  it('an inner `transact` without a key is refused, and neither transaction commits', async () => {
    const { outbox, events } = recordOutbox()
    const done = outbox.transact(async (tx) => {
      tx.publish(payment('o-1'))
      await publish(outbox)
    })
    await expect(done).rejects.toMatchObject(NESTED)
    expect(events).toEqual([])
  })

  it.each([true, false])(
    '`transact` is refused inside a transactional inbox (with an outbox: %s)',
    async (hasOutbox) => {
      const handlers = (outbox: Outbox) => ({ OrderPaid: () => publish(outbox) })
      const other = recordOutbox()
      const { deliver, events } = recordConsumer(payments, hasOutbox ? handlers : handlers(other.outbox))
      await expect(deliver(payment('o-1'))).rejects.toMatchObject(NESTED)
      expect([events, other.events]).toEqual([[], []])
    },
  )

  it('an inner `transact` may read and check without a key', async () => {
    const Key = { pk: 'a', sk: '-' }
    const { outbox } = recordOutbox({ items: [{ ...Key, n: 1 }] })
    const read = () =>
      outbox.transact((tx) => {
        tx.check({ Key: { ...Key, pk: 'b' }, ConditionExpression: 'attribute_not_exists(pk)' })
        return tx.get({ Key })
      })
    expect(await outbox.transact(read)).toMatchObject({ n: 1 })
  })

  it('an inner `transact` with a key commits once, although the outer one runs three times', async () => {
    const { outbox, events } = recordOutbox()
    const invoice = () =>
      outbox.transact((tx) => tx.publish(payment('o-2')), { idempotency: { key: 'invoice:1', input: 1 } })
    for (const _ of [1, 2, 3]) await outbox.transact(invoice)
    expect(events).toHaveLength(1)
  })

  it('`tx.publish` in a transactional inbox publishes once despite a retry, without a warning', async () => {
    const { deliver, events, failNext } = recordConsumer(payments, () => ({
      OrderPaid: (_, tx) => tx.publish(payment('o-2')),
    }))
    const event = payment('o-1')
    failNext(new Error('No'))
    await expect(deliver(event)).rejects.toThrow('No')
    await deliver(event, event)
    expect(events).toHaveLength(1)
    expect(warnings()).toEqual([])
  })

  it('`transact` needs no key in parallel with another one, or after the outer one has ended', async () => {
    const { outbox, events } = recordOutbox()
    let later: Promise<void> | undefined
    const outer: Promise<void> = outbox.transact(async () => {
      await Promise.resolve()
      later = outer.then(() => publish(outbox))
    })
    await Promise.all([outer, publish(outbox)])
    await later
    expect(events).toHaveLength(2)
    expect(warnings()).toEqual([])
  })

  it('`enqueue` in an inbox without an outbox says what is missing', async () => {
    const { outbox } = recordOutbox()
    const { deliver } = recordConsumer(payments, { OrderPaid: () => outbox.enqueue(payment('o-2')) })
    await expect(deliver(payment('o-1'))).rejects.toMatchObject({
      code: 'NO_TRANSACTION',
      message: expect.stringContaining('to a consumer as `outbox`'),
    })
  })
})

describe('several outboxes', () => {
  const happened = (text: string) => thingHappened.create({ aggregateId: '1', data: { text } })

  it('outboxes share one AsyncLocalStorage, because each storage slows down every later promise', async () => {
    const run = vi.spyOn(AsyncLocalStorage.prototype, 'run')
    onTestFinished(() => run.mockRestore())
    for (const { outbox } of [recordOutbox(), recordOutbox()]) await outbox.transact(() => undefined)
    expect(new Set(run.mock.contexts).size).toBe(1)
  })

  it("`enqueue` finds the right outbox's transaction if two are nested", async () => {
    const [outer, inner] = [recordOutbox(), recordOutbox()]
    await outer.outbox.transact(async () => {
      const enqueueBoth = () => {
        outer.outbox.enqueue(happened('outer'))
        inner.outbox.enqueue(happened('inner'))
      }
      await inner.outbox.transact(enqueueBoth, { idempotency: { key: 'inner', input: 1 } })
      expect(() => inner.outbox.enqueue(happened('late'))).toThrow('outside a transaction')
    })
    expect(outer.events).toMatchObject([{ data: { text: 'outer' } }])
    expect(inner.events).toMatchObject([{ data: { text: 'inner' } }])
  })
})

const event = anythingGoes.create({ aggregateId: '1', data: {} })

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
