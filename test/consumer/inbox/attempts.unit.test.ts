import { describe, expect, it, vi } from 'vitest'
import { z } from 'zod'
import {
  createConsumer,
  defineConsumer,
  defineEvent,
  OutboxError,
  type Transaction,
} from '../../../lib/index.js'
import { recordConsumer } from '../../../lib/testing/index.js'
import { anythingGoes, orderPaid, payment } from '../../support/events.js'
import { FakeClock } from '../../support/fake-clock.js'
import { canceled } from '../../support/mocked-outbox.js'
import { capturedOutput } from '../../support/output.js'
import { failures } from '../set-up.js'
import { add, runBatch, sleep, totals } from './set-up-contention.js'

const output = capturedOutput()

type Handle = Parameters<typeof runBatch>[0]

const readAndChange: Handle = async (tx, _, read) => tx.update(add('total', await read('total')))

describe('events of a batch that read and change one item', () => {
  it('fail without `attempts`, except for the first', async () => {
    const handle = vi.fn(readAndChange)
    expect((await runBatch(handle)).response).toEqual(failures(1, 2, 3, 4, 5, 6, 7, 8, 9))
    expect(handle).toHaveBeenCalledTimes(10)
  })

  it.each([{ events: 10 }, { events: 10, hasOutbox: true }, { events: 50 }])(
    'all succeed by their second attempt, and report no failure: %o',
    async (settings) => {
      expect(await runBatch(readAndChange, { ...settings, attempts: 2 })).toMatchObject({
        response: failures(),
        errors: [],
        counts: { total: settings.events },
      })
      expect(output()).toContain('EventsHandled')
      expect(output()).not.toMatch(/ERROR|WARN|Failed/)
    },
  )

  it('all succeed with ten attempts if they are too slow to keep their locks', async () => {
    const slow: Handle = async (...given) => {
      await readAndChange(...given)
      await sleep(400)
    }
    const result = await runBatch(slow, { attempts: 10, timeout: 7_000 })
    expect(result).toMatchObject({ errors: [], counts: { total: 10 } })
  })

  it('still keep their locks after one slow second run', async () => {
    let runs = 0
    const slowOnce: Handle = async (tx, index, read) => {
      await readAndChange(tx, index, read)
      if (index === 1 && ++runs === 2) await sleep(300)
    }
    expect(await runBatch(slowOnce, { attempts: 3 })).toMatchObject({ errors: [], counts: { total: 10 } })
  })

  it('do not wait long for a handler that hangs in its second run', async () => {
    const hanging: Handle = async (tx, index, read) =>
      index === 1 && (await read('total')) > 0 ? sleep(60_000) : readAndChange(tx, index, read)
    const result = await runBatch(hanging, { attempts: 10 })
    expect(result).toMatchObject({ response: failures(1), counts: { total: 9 } })
    // The lock's lease would last a second.
    expect(result.endedAt['total']).toBeLessThan(1_000)
  })
})

describe('a condition that never holds', () => {
  const stale = (tx: Transaction) => tx.update(add('total', -1))

  it("is one failure, whose log names the handler's action and the guide", async () => {
    const { errors, sentAt } = await runBatch(stale, { events: 1, attempts: 3 })
    expect(sentAt).toHaveLength(3)
    expect(errors).toMatchObject([
      { code: 'CONDITION_FAILED', details: { action: 0, item: { pk: 'total' } } },
    ])
    expect(output()).toMatch(/of action 0 \(Update.*03-consume\.md#change-a-shared-item/)
    expect(output()).not.toContain('details.item')
  })

  it("is not tried after the function's time is up", async () => {
    const { errors, sentAt } = await runBatch(stale, { events: 1, attempts: 1_000, timeout: 600 })
    expect(errors).toMatchObject([{ name: 'OutOfTime' }])
    expect(sentAt.at(-1)).toBeLessThanOrEqual(500)
  })
})

describe('`attempts` in recordConsumer', () => {
  const options = { attempts: 3, clock: new FakeClock() }
  const lost = new OutboxError('CONDITION_FAILED', 'Lost the race')
  const write = (_: unknown, tx: Transaction) => tx.update(add('total'))

  it('runs the handler again after a failed condition or a conflict', async () => {
    const { deliver, failNext, writes, retries } = recordConsumer(totals, { OrderPaid: write }, options)
    failNext(lost)
    failNext(new OutboxError('CONFLICT', 'Busy'))
    await deliver(payment('a'))
    expect([writes.length, retries]).toEqual([1, []])
  })

  it('does not run it again after any other failure of the commit', async () => {
    const { deliver, failNext } = recordConsumer(totals, { OrderPaid: write }, options)
    failNext(new Error('Denied'))
    await expect(deliver(payment('a'))).rejects.toThrow('Denied')
  })

  it('does not run it again after an error of its own, whatever its code', async () => {
    const OrderPaid = vi.fn().mockRejectedValue(lost)
    await expect(recordConsumer(totals, { OrderPaid }, options).deliver(payment('a'))).rejects.toBe(lost)
    expect(OrderPaid).toHaveBeenCalledOnce()
  })

  it('gives each run the data as it arrived', async () => {
    const { deliver, failNext, writes } = recordConsumer(
      defineConsumer('Lines', { events: [anythingGoes], effects: 'transaction' }),
      { AnythingGoes: ({ data }, tx) => tx.update(add(data.lines.pop())) },
      options,
    )
    failNext(lost)
    await deliver(anythingGoes.create({ aggregateId: 'a', data: { lines: ['first', 'last'] } }))
    expect(writes).toMatchObject([{ Update: { Key: { pk: 'last' } } }])
  })

  it("keeps a handler's change to a schema's default from reaching the next event", async () => {
    const names = { version: 1, aggregateType: 'Note' } as const
    const written = defineEvent('Noted', { ...names, schema: z.object({}) })
    const labels = z.object({ tags: z.array(z.string()) }).default({ tags: [] })
    const read = defineEvent('Noted', { ...names, transforms: 'consumer', schema: z.object({ labels }) })
    const lengths: number[] = []
    const { deliver } = recordConsumer(
      defineConsumer('Tags', { events: [read], effects: 'transaction' }),
      { Noted: ({ data }, _tx) => void lengths.push(data.labels.tags.push('seen')) },
      options,
    )
    await deliver(...['a', 'b'].map((aggregateId) => written.create({ aggregateId, data: {} })))
    expect(lengths).toEqual([1, 1])
  })

  it('gives each run its own context and its own objects from the schema, and upcasts once for each', async () => {
    const names = { aggregateType: 'Invoice' } as const
    const written = defineEvent('Invoiced', { ...names, version: 1, schema: z.any() })
    const read = defineEvent('Invoiced', {
      ...names,
      version: 2,
      transforms: 'consumer',
      schema: z.object({
        due: z.coerce.date(),
        link: z.string().transform((url) => new URL(url)),
        total: z.number(),
      }),
      upcast: (data) => Object.assign(data as object, { total: (data as { total: number }).total * 100 }),
    })
    const seen: unknown[] = []
    const { deliver, failNext } = recordConsumer(
      defineConsumer('Reminders', { events: [read], effects: 'transaction' }),
      {
        Invoiced: ({ data: { due, link, total }, context }, tx) => {
          tx.update(add('reminders'))
          seen.push([due.getUTCDate(), link.pathname, total, { ...context }])
          due.setUTCDate(15)
          link.pathname = '/paid'
          Object.assign(context, { tenant: 'other' })
        },
      },
      options,
    )
    failNext(lost)
    failNext(lost)
    const data = { due: '2026-03-01', link: 'https://example.com/open', total: 2 }
    await deliver(written.create({ aggregateId: 'a', data }))
    expect(seen).toEqual(Array(3).fill([1, '/open', 200, {}]))
  })
})

it('without `attempts`, a run that follows a race for the position gets the data as it arrived', async () => {
  const { deliver, failNext, writes } = recordConsumer(
    defineConsumer('Lines', { events: [anythingGoes], effects: 'transaction', order: 'report' }),
    { AnythingGoes: ({ data }, tx) => tx.update(add(data.lines.pop())) },
    { clock: new FakeClock() },
  )
  failNext(canceled('None', 'None', 'ConditionalCheckFailed'))
  await deliver(
    anythingGoes.create({ aggregateId: 'a', aggregateVersion: 1, data: { lines: ['first', 'last'] } }),
  )
  expect(writes).toMatchObject([{ Update: { Key: { pk: 'last' } } }])
})

it.each([
  ['outside', 0],
  ['repeatable', 2],
  ['transaction', 0],
  ['transaction', 1.5],
] as const)("effects: '%s' with attempts: %s is refused", (effects, attempts) => {
  const definition = defineConsumer('Mail', { events: [orderPaid], effects })
  const handlers = { OrderPaid: () => undefined }
  const refusal = expect.objectContaining({ code: 'INVALID_CONFIGURATION', details: { path: 'attempts' } })
  expect(() => createConsumer(definition, handlers, { attempts })).toThrow(refusal)
  expect(() => recordConsumer(definition, handlers, { attempts })).toThrow(refusal)
})
