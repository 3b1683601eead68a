import { AsyncLocalStorage } from 'node:async_hooks'
import { recordOutbox } from 'serverless-outbox/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
import { thingHappened } from '../support/events.js'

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
    await inner.outbox.transact(() => {
      outer.outbox.enqueue(happened('outer'))
      inner.outbox.enqueue(happened('inner'))
    })
    expect(() => inner.outbox.enqueue(happened('late'))).toThrow('outside a transaction')
  })
  expect(outer.events).toMatchObject([{ data: { text: 'outer' } }])
  expect(inner.events).toMatchObject([{ data: { text: 'inner' } }])
})
