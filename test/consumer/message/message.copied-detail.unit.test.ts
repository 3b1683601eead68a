import { randomUUID } from 'node:crypto'
import { describe, expect, it, vi } from 'vitest'
import * as z from 'zod'
import { createConsumer, defineConsumer, defineEvent } from '../../../lib/index.js'
import { eventBridgeEvent, recordConsumer, sqsEvent } from '../../../lib/testing/index.js'
import { capturedOutput } from '../../support/output.js'

const ORDER = { version: 1, aggregateType: 'Order', schema: z.looseObject({}) }

describe.each([
  ['standard', {}],
  ['flat', { shape: 'flat' }],
] as const)("another service's event, beside our %s one", (_, shape) => {
  const placed = defineEvent('Placed', { ...ORDER, ...shape })
  const event = placed.create({ aggregateId: 'o-1', aggregateVersion: 1, data: {}, context: { tenant: 't' } })
  const original = eventBridgeEvent(event)
  const plain = { ...original, id: randomUUID(), 'detail-type': 'Packed', detail: { parcel: 'p' } }
  const copy = { ...plain, detail: { ...original.detail, parcel: 'p' } }
  const settings = { events: [placed], effects: 'transaction' } as const

  describe.each([
    ['a copied', copy],
    ['its own', plain],
  ])('with %s detail, and without a definition of its type', (_, foreign) => {
    it('is retried as an unknown type, before and after our event', async () => {
      const Placed = vi.fn()
      const { deliver, retries, deadLetters } = recordConsumer(defineConsumer('Audit', settings), { Placed })
      await expect(deliver(foreign)).rejects.toMatchObject({ code: 'UNKNOWN_EVENT' })
      await deliver(original)
      await expect(deliver(foreign)).rejects.toThrow(/`Packed`.*`aggregateIdPath`/)
      expect([Placed.mock.calls.length, retries.length, deadLetters.length]).toEqual([1, 2, 0])
    })

    it("is skipped with `onUnknown: 'ignore'`, and does not take our event's place", async () => {
      const Placed = vi.fn()
      const audit = defineConsumer('Audit', settings)
      const { deliver, handler } = recordConsumer(audit, { Placed }, { onUnknown: 'ignore' })
      await deliver(foreign)
      await handler(foreign)
      expect(Placed).not.toHaveBeenCalled()
      await deliver(original)
      expect(Placed).toHaveBeenCalledOnce()
      await expect(handler('{')).rejects.toMatchObject({ code: 'INVALID_EVENT' })
    })
  })

  describe("at the handler '*'", () => {
    const setUp = () => {
      const other = vi.fn()
      const audit = defineConsumer('Audit', { ...settings, allEvents: true })
      return { other, ...recordConsumer(audit, { Placed: vi.fn(), '*': other }) }
    }

    it('arrives once with a copied detail, under its own type and ID, and without a version or a context', async () => {
      const { other, deliver } = setUp()
      await deliver(original, copy, copy)
      expect(other.mock.calls.map(([received]) => received)).toMatchObject([
        {
          eventId: copy.id,
          eventType: 'Packed',
          aggregateType: 'Order',
          aggregateId: 'o-1',
          aggregateVersion: undefined,
          data: { parcel: 'p' },
        },
      ])
      expect(other.mock.calls[0]?.[0].context).toEqual({})
    })

    it('fails with its own detail, because it has no aggregate', async () => {
      await expect(setUp().deliver(plain)).rejects.toMatchObject({ code: 'UNKNOWN_EVENT' })
    })
  })

  describe("in the consumer's log", () => {
    const output = capturedOutput()
    const warningsFor = async (envelope: typeof original) => {
      const handler = createConsumer(
        defineConsumer('Audit', { ...settings, effects: 'repeatable' }),
        { Placed: () => {} },
        { onUnknown: 'ignore' },
      )
      expect(await handler(sqsEvent([envelope]))).toEqual({ batchItemFailures: [] })
      return (
        output().match(
          /"WARN".*`Packed` in its envelope, but `Placed` in its metadata.*"messageId".*"eventId"/g,
        ) ?? []
      )
    }

    it.each([
      ['skipped', copy],
      ['renamed', { ...copy, detail: original.detail }],
      ['hand-made', { ...copy, id: '1' }],
    ])('has a warning that names both types if it is %s', async (_, envelope) => {
      expect(await warningsFor(envelope)).toHaveLength(1)
    })

    it.each([
      ['our event', original],
      ['an event without metadata', plain],
    ])('has no such warning for %s', async (_, envelope) => {
      expect(await warningsFor(envelope)).toEqual([])
    })
  })

  describe('at an ordered consumer', () => {
    const ordered = defineConsumer('Audit', { ...settings, order: 'fromFirst' })
    const record = (options = {}) => recordConsumer(ordered, { Placed: vi.fn() }, options)

    it('is skipped without any metadata only if `onUnknown` says so', async () => {
      await expect(record().deliver(plain)).rejects.toMatchObject({ code: 'UNKNOWN_EVENT' })
      await record({ onUnknown: 'ignore' }).deliver(plain)
    })

    it("is skipped by default with a copied detail, which the aggregate's rule matches", async () => {
      await record().deliver(original, copy)
      await expect(record({ onUnknown: 'fail' }).deliver(copy)).rejects.toMatchObject({
        code: 'UNKNOWN_EVENT',
      })
    })
  })

  it("names the fix for a test's envelope that looks like a copy", async () => {
    const { deliver } = recordConsumer(defineConsumer('Audit', settings), { Placed: vi.fn() })
    await expect(deliver({ ...copy, 'detail-type': 'test' })).rejects.toThrow(
      'set `detail-type` to `metadata.eventType`',
    )
  })

  it('needs `aggregateIdPath` in its definition, and is then handled under its own ID', async () => {
    const Packed = vi.fn()
    const deliverTo = (options: object) =>
      recordConsumer(
        defineConsumer('Audit', {
          ...settings,
          events: [placed, defineEvent('Packed', { ...ORDER, ...options })],
        }),
        { Placed: vi.fn(), Packed },
      ).deliver(original, copy, copy)
    await expect(deliverTo({})).rejects.toThrow('set `aggregateIdPath` in the definition of `Packed`')
    await deliverTo({ aggregateIdPath: 'parcel' })
    expect(Packed.mock.calls.map(([{ eventId }]) => eventId)).toEqual([copy.id])
  })

  it.each([
    ['short', { 'detail-type': 'test', detail: original.detail }],
    ['complete', { ...original, id: '1', 'detail-type': 'test' }],
    ['undated', { ...original, time: undefined, 'detail-type': 'test' }],
    ['same-ID', { ...original, id: event.eventId, 'detail-type': 'test' }],
  ])("is not confused with a test's %s envelope, whose type is a placeholder", async (_, envelope) => {
    const Placed = vi.fn()
    await recordConsumer(defineConsumer('Audit', settings), { Placed }).handler(envelope)
    expect(Placed).toHaveBeenCalledOnce()
  })
})
