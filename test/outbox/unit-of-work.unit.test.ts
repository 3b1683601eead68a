import { AsyncResource } from 'node:async_hooks'
import { setImmediate } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { defineConsumer, mayHaveCommitted, type Outbox, OutboxUnitOfWork } from '../../lib/index.js'
import { recordConsumer, recordOutbox } from '../../lib/testing/index.js'
import { orderPaid, payment } from '../support/events.js'
import { capturedOutput, emittedWarnings } from '../support/output.js'

const output = capturedOutput()
const warnings = emittedWarnings()

const REFUSAL = new Error('Out of stock')
const refuse = () => Promise.reject(REFUSAL)
const ignore = () => undefined
const noTransaction = (text: string) => ({ code: 'NO_TRANSACTION', message: expect.stringContaining(text) })

function useCasesOf(outbox: Outbox) {
  const { run, current } = new OutboxUnitOfWork(outbox)
  const save = (pk = 'a') =>
    run(() => {
      current().put({ Item: { pk, sk: '-' } })
      outbox.enqueue(payment(pk))
      return pk
    })
  return { run, current, save }
}

function setUp() {
  const recorder = recordOutbox()
  return { ...recorder, ...useCasesOf(recorder.outbox) }
}

it('the outermost `run` commits before it returns, and the next one starts a new transaction', async () => {
  const { save, writes, events } = setUp()
  expect(await save()).toBe('a')
  expect([writes.length, events.length]).toEqual([1, 1])
  await save()
  expect([writes.length, events.length]).toEqual([2, 2])
})

describe.each([
  ['`transact`', (outbox: Outbox, work: () => unknown) => outbox.transact(work)],
  [
    'a `run` of the same outbox',
    (outbox: Outbox, work: () => unknown) => new OutboxUnitOfWork(outbox).run(work),
  ],
])('a `run` inside %s', (_, outer) => {
  it('joins it, and returns before the commit', async () => {
    const { outbox, save, writes } = setUp()
    await outer(outbox, async () => {
      expect(await Promise.all([save('a'), save('b')])).toEqual(['a', 'b'])
      expect(writes).toEqual([])
    })
    expect(writes).toHaveLength(2)
    expect(warnings()).toEqual([])
  })

  it('writes nothing if the outer function fails', async () => {
    const { outbox, save, writes } = setUp()
    await expect(outer(outbox, () => save().then(refuse))).rejects.toBe(REFUSAL)
    expect(writes).toEqual([])
  })

  it.each([REFUSAL, undefined])(
    'prevents the commit if it throws %s, although that is caught',
    async (cause) => {
      const { outbox, run, save, writes } = setUp()
      const failing = () => run(() => save().then(() => Promise.reject(cause)))
      const error = await outer(outbox, () => failing().catch(ignore)).catch((thrown) => thrown)
      expect(error).toMatchObject(noTransaction('An inner `run` failed'))
      expect(Object(error).cause).toBe(cause)
      expect(mayHaveCommitted(error)).toBe(false)
      expect(writes).toEqual([])
    },
  )

  it('lets the outer function throw another error in place of its own', async () => {
    const { outbox, run } = setUp()
    await expect(outer(outbox, () => run(() => JSON.parse('')).catch(refuse))).rejects.toBe(REFUSAL)
  })

  it('prevents the commit if it is still working', async () => {
    const { outbox, run, save, writes } = setUp()
    const unawaited = () => void run(() => save().then(() => setImmediate()))
    await expect(outer(outbox, unawaited)).rejects.toMatchObject(noTransaction('Await every `run`'))
    expect(writes).toEqual([])
  })

  it('refuses an idempotency key, but accepts an undefined one', async () => {
    const { outbox, run, save, writes } = setUp()
    await expect(
      outer(outbox, () => run(save, { idempotency: { key: 'k', input: 1 } })),
    ).rejects.toMatchObject({
      code: 'INVALID_CONFIGURATION',
      details: { path: 'idempotency' },
    })
    await outer(outbox, () => run(save, { idempotency: undefined, attempts: 3 }))
    expect(writes).toHaveLength(1)
  })
})

it('`current` returns the `tx` of `transact`, and throws outside a transaction', async () => {
  const { outbox, current } = setUp()
  await outbox.transact((tx) => expect(current()).toBe(tx))
  expect(current).toThrow(expect.objectContaining(noTransaction('inside one `run`')))
})

describe('a task that outlives its transaction', () => {
  const bindToEnded = (outbox: Outbox, task: () => unknown) =>
    outbox.transact(() => AsyncResource.bind(async () => task()))

  it.each(['save', 'current'] as const)('cannot use `%s`, and its attempt is logged', async (name) => {
    const app = setUp()
    const late = await bindToEnded(app.outbox, app[name])
    await expect(late()).rejects.toMatchObject(noTransaction('wrap it in `outbox.transact`'))
    expect(output()).toMatch(/`(run|current)` was called after/)
    expect(app.writes).toEqual([])
  })

  it.each(['save', 'current'] as const)(
    'is told by `%s` how to bind a task in a shared queue',
    async (name) => {
      const app = setUp()
      const late = await bindToEnded(app.outbox, app[name])
      await expect(late()).rejects.toMatchObject(noTransaction('`AsyncResource.bind`'))
    },
  )

  it('gets the same advice from `enqueue`', async () => {
    const { outbox } = setUp()
    const late = await outbox.transact((tx) => {
      tx.publish(payment('o-1'))
      return AsyncResource.bind(() => outbox.enqueue(payment('o-2')))
    })
    expect(late).toThrow('`AsyncResource.bind`')
  })

  it("cannot use another outbox's `run`", async () => {
    const late = await bindToEnded(recordOutbox().outbox, setUp().save)
    await expect(late()).rejects.toMatchObject(noTransaction('a transaction that has ended'))
  })

  it('can start a transaction with `transact`, as that error advises', async () => {
    const { outbox, save, writes } = setUp()
    const late = await bindToEnded(outbox, () => outbox.transact(() => save()))
    await late()
    expect(writes).toHaveLength(1)
    expect(warnings()).toEqual([])
  })
})

it("a `run` inside another outbox's transaction says to share one object", async () => {
  const { save, writes } = setUp()
  await expect(setUp().run(save)).rejects.toMatchObject(noTransaction('Share one `Outbox` object'))
  expect(writes).toEqual([])
})

it('a `transact` without a key inside `run` is refused, and its error names the class', async () => {
  const { outbox, run, save, writes } = setUp()
  await expect(run(() => outbox.transact(() => save()))).rejects.toMatchObject(
    noTransaction('`OutboxUnitOfWork`'),
  )
  expect(writes).toEqual([])
})

it('an item that one use case has saved can be neither read nor saved by the next', async () => {
  const { run, current, save, writes } = setUp()
  const read = () => current().get({ Key: { pk: 'a', sk: '-' } })
  await expect(run(() => save().then(read))).rejects.toMatchObject({ code: 'INVALID_CONFIGURATION' })
  await expect(run(() => save().then(save))).rejects.toMatchObject({ code: 'DUPLICATE_KEY' })
  expect(writes).toEqual([])
})

it('a bound task commits by itself, although a request that then fails takes it from a shared queue', async () => {
  const { run, save, writes } = setUp()
  const task = AsyncResource.bind(() => save())
  await expect(run(() => task().then(refuse))).rejects.toBe(REFUSAL)
  expect(writes).toHaveLength(1)
})

it.each([undefined, { outbox: {} }])('the constructor refuses %j', (given) => {
  expect(() => new OutboxUnitOfWork(given as never)).toThrow('Expected `outbox` to be an `Outbox`')
})

it('`run` refuses a promise in place of a function', async () => {
  await expect(setUp().run(Promise.resolve() as never)).rejects.toThrow('Expected `work` to be a function')
})

describe('a `run` in a handler', () => {
  const stock = defineConsumer('Stock', { events: [orderPaid], effects: 'transaction' })
  const event = payment('o-1')

  it("commits with the inbox's record, so a duplicate writes nothing", async () => {
    const { deliver, writes, events } = recordConsumer(stock, (outbox) => ({
      OrderPaid: (_event, _tx) => useCasesOf(outbox).save().then(ignore),
    }))
    await deliver(event, event)
    expect(writes).toHaveLength(1)
    expect(events).toMatchObject([{ metadata: { causationId: event.eventId } }])
    expect(warnings()).toEqual([])
  })

  it('fails the event if the handler catches its error', async () => {
    const { deliver } = recordConsumer(stock, (outbox) => ({
      OrderPaid: () => useCasesOf(outbox).run(refuse).catch(ignore),
    }))
    await expect(deliver(event)).rejects.toMatchObject(noTransaction('An inner `run` failed'))
  })

  it('needs the option `outbox`', async () => {
    const { save, writes } = setUp()
    const { deliver } = recordConsumer(stock, { OrderPaid: () => save().then(ignore) })
    await expect(deliver(event)).rejects.toMatchObject(noTransaction('to a consumer as `outbox`'))
    expect(writes).toEqual([])
  })

  it('with `repeatable` effects commits at each try', async () => {
    const { save, writes } = setUp()
    const { deliver } = recordConsumer(
      defineConsumer('Mail', { events: [orderPaid], effects: 'repeatable' }),
      {
        OrderPaid: () => save().then(refuse),
      },
    )
    await expect(deliver(event)).rejects.toBe(REFUSAL)
    await expect(deliver(event)).rejects.toBe(REFUSAL)
    expect(writes).toHaveLength(2)
  })
})
