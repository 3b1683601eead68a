import { AsyncLocalStorage } from 'node:async_hooks'
import { describe, expect, it, vi } from 'vitest'
import { z } from 'zod'
import { defineConsumer, defineEvent, hmacContextSigner, type RequestContext } from '../../lib/index.js'
import { recordConsumer, recordOutbox } from '../../lib/testing/index.js'

const noted = defineEvent('Noted', { version: 1, aggregateType: 'Note', schema: z.object({}) })
const note = (more: RequestContext & { aggregateId?: string } = {}) =>
  noted.create({ aggregateId: 'n-1', data: {}, ...more })
const notes = defineConsumer('Notes', { events: [noted], effects: 'repeatable' })
const acme = { context: { tenant: 'acme', actor: 'u-1' }, correlationId: 'request-1' }

function gate() {
  let open = () => {}
  const opened = new Promise<void>((resolve) => {
    open = resolve
  })
  return { open, opened }
}

describe('`requestContext`', () => {
  it('is added to the events of `tx.publish`, `enqueue` and `batch`, and is read once per transaction', async () => {
    const requestContext = vi.fn(() => acme)
    const { outbox, events } = recordOutbox({ requestContext })
    await outbox.transact((tx) => {
      tx.publish(note())
      outbox.enqueue(note())
    })
    expect(events.map(({ metadata }) => metadata)).toMatchObject([acme, acme])
    expect(requestContext).toHaveBeenCalledOnce()
    const [item] = await outbox.batch().add(note()).items()
    expect(JSON.parse(item?.Put.Item?.['obDetail']).metadata).toMatchObject(acme)
  })

  it.each([undefined, {}, { context: {} }])('adds nothing if the function returns %j', async (request) => {
    const { outbox, events } = recordOutbox({ requestContext: () => request })
    const event = note()
    await outbox.transact((tx) => tx.publish(event))
    expect(events[0]?.metadata).not.toHaveProperty('context')
    expect(events[0]?.metadata['correlationId']).toBe(event.eventId)
  })

  it('comes between `create` and the consumed event key by key, and last for the correlation ID', async () => {
    const { deliver, events } = recordConsumer(
      defineConsumer('Notes', { events: [noted], effects: 'transaction' }),
      () => ({
        Noted: (_, tx) => tx.publish(note({ context: { a: 'create' } }), note({ correlationId: 'create' })),
      }),
      {
        contextKeys: ['a', 'b', 'c'],
        requestContext: () => ({
          context: { a: 'request', b: 'request' },
          correlationId: 'request',
        }),
      },
    )
    await deliver(note({ context: { a: 'create', b: 'cause', c: 'cause' }, correlationId: 'cause' }))
    expect(events.map(({ metadata }) => metadata)).toMatchObject([
      { context: { a: 'create', b: 'request', c: 'cause' }, correlationId: 'cause' },
      { context: { a: 'request', b: 'request', c: 'cause' }, correlationId: 'create' },
    ])
  })

  it('is signed, so a consumer accepts it and refuses a changed one', async () => {
    const contextSigner = hmacContextSigner('k'.repeat(32))
    const { outbox, events } = recordOutbox({ contextSigner, requestContext: () => acme })
    await outbox.transact((tx) => tx.publish(note()))
    const contexts: unknown[] = []
    const { deliver } = recordConsumer(
      notes,
      { Noted: ({ context }) => void contexts.push(context) },
      { contextSigner },
    )
    await deliver(...events)
    await expect(
      deliver(JSON.parse(JSON.stringify(events[0]).replace('acme', 'other'))),
    ).rejects.toMatchObject({
      details: { path: 'metadata.contextSignature' },
    })
    expect(contexts).toEqual([acme.context])
  })

  it.each([
    [{ context: { region: 'eu' } }, 'INVALID_EVENT', "not in the outbox's `contextKeys`"],
    [{ context: { tenant: undefined } }, 'INVALID_EVENT', /`context.tenant`.* be a string.*`requestContext`/],
    [{ context: { tenant: 'x'.repeat(257) } }, 'INVALID_EVENT', 'at most 256 characters'],
    [{ context: { token: 'x' } }, 'INVALID_EVENT', 'suggests a credential'],
    [{ context: 'acme' }, 'INVALID_EVENT', 'be an object whose values are strings'],
    [{ correlationId: '' }, 'INVALID_EVENT', '`correlationId`'],
    [{ tenant: 'acme' }, 'INVALID_CONFIGURATION', 'the member `tenant`: put it inside `context`'],
    [Promise.resolve(acme), 'INVALID_CONFIGURATION', 'must not be `async`'],
    [null, 'INVALID_CONFIGURATION', '`{ context, correlationId }` or `undefined`'],
  ])('throws and writes nothing if the function returns %j', async (request, code, message) => {
    const { outbox, events } = recordOutbox({
      contextKeys: ['tenant', 'token'],
      requestContext: () => request as never,
    })
    const written = outbox.transact((tx) => tx.publish(note()))
    await expect(written).rejects.toThrow(message)
    await expect(written).rejects.toMatchObject({ code })
    expect(events).toEqual([])
  })

  it('must be a function, and if that throws, the work does not run', async () => {
    expect(() => recordOutbox({ requestContext: acme as never })).toThrow('`requestContext` to be a function')
    const work = vi.fn()
    const { outbox } = recordOutbox({
      requestContext: () => {
        throw new Error('No request')
      },
    })
    await expect(outbox.transact(work)).rejects.toThrow('No request')
    expect(work).not.toHaveBeenCalled()
  })

  it("keeps the tenants of overlapping requests apart, even if one publishes from another's context", async () => {
    const tenants = new AsyncLocalStorage<string>()
    const { outbox, events } = recordOutbox({
      requestContext: () => ({ context: { tenant: tenants.getStore() ?? 'none' } }),
    })
    const names = Array.from({ length: 50 }, (_, index) => `tenant-${index}`)
    const sharedQueue: (() => void)[] = []
    const requests = names.map((tenant) =>
      tenants.run(tenant, () =>
        outbox.transact((tx) => {
          const { open, opened } = gate()
          sharedQueue.unshift(() => {
            tx.publish(note({ aggregateId: tenant }))
            open()
          })
          return opened
        }),
      ),
    )
    await vi.waitUntil(() => sharedQueue.length === names.length)
    for (const task of sharedQueue) tenants.run('another', task)
    await Promise.all(requests)
    expect(
      Object.fromEntries(events.map(({ aggregateId, metadata }) => [aggregateId, metadata['context']])),
    ).toEqual(Object.fromEntries(names.map((tenant) => [tenant, { tenant }])))
  })

  it('keeps the values from the start, if the next request changes the same object', async () => {
    const current = { context: { tenant: 'first' } }
    const { outbox, events } = recordOutbox({ requestContext: () => current })
    const written = outbox.transact((tx) => tx.publish(note()))
    const batch = outbox.batch()
    current.context.tenant = 'second'
    await written
    expect(events[0]?.metadata['context']).toEqual({ tenant: 'first' })
    expect(JSON.stringify(await batch.add(note()).items())).toContain('first')
  })
})
