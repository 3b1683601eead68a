import { describe, expect, it } from 'vitest'
import { createConsumer, defineConsumer, on, type Transaction } from '../../lib/index.js'
import { recordConsumer, recordOutbox } from '../../lib/testing/index.js'
import { RecordedTable } from '../../lib/testing/recorded-table.js'
import { DAY, eventBatch, stubRetryVariables } from '../consumer/set-up.js'
import { orderPaid, payment } from '../support/events.js'
import { capturedOutput, emittedWarnings } from '../support/output.js'

const output = capturedOutput()
const warnings = emittedWarnings()
const warned = [expect.stringMatching(/^OUTBOX_LATE_WRITE: .*`OrderPaid`.*Promise\.all/)]
const Item = { pk: 'secret', sk: '-' }
const event = payment('o-1')
const namesEvent = {
  code: 'NO_TRANSACTION',
  message: expect.stringMatching(`${event.eventId}.*Order/o-1.*without`),
  details: { eventId: event.eventId, eventType: 'OrderPaid' },
}
const stock = defineConsumer('Stock', { events: [orderPaid], effects: 'transaction' })

/** Starts work that nobody awaits, and resolves to its error. */
const forget = (work: () => void): Promise<unknown> =>
  new Promise(setImmediate).then(work).catch((error: unknown) => error)

describe('a writer that forgets to await', () => {
  it.each<[string, (tx: Transaction) => void, (tx: Transaction) => void]>([
    ['the event that is lost', (tx) => tx.put({ Item }), (tx) => tx.publish(event)],
    ['the event whose write is lost', (tx) => tx.publish(event), (tx) => tx.put({ Item })],
  ])('is told %s', async (_, inTime, tooLate) => {
    const { late } = await recordOutbox().outbox.transact((tx) => {
      inTime(tx)
      return { late: forget(() => tooLate(tx)) }
    })
    expect(await late).toMatchObject(namesEvent)
    expect(warnings()).toEqual(warned)
  })

  it('is warned if the whole transaction stays empty', async () => {
    const { outbox } = recordOutbox()
    const { late } = await outbox.transact(() => ({ late: forget(() => outbox.enqueue(event)) }))
    expect(await late).toMatchObject({ details: namesEvent.details })
    expect(warnings()).toEqual(warned)
  })
})

describe('a handler that forgets to await', () => {
  function setUp(end: () => unknown = () => undefined) {
    const late: Promise<unknown>[] = []
    const OrderPaid = async (_: unknown, tx: Transaction): Promise<void> => {
      late.push(
        forget(() => tx.put({ Item })),
        forget(() => tx.put({ Item })),
      )
      await end()
    }
    return { handlers: { OrderPaid }, errors: () => Promise.all(late) }
  }

  it.each(['with', 'without'])('is told its event in a unit test, %s an outbox', async (form) => {
    const { handlers, errors } = setUp()
    await recordConsumer(stock, form === 'with' ? () => handlers : handlers).deliver(event)
    expect(await errors()).toMatchObject([namesEvent, namesEvent])
    expect(warnings()).toEqual(warned)
  })

  it('gets no warning if it has failed, as when one part of a `Promise.all` outlives another', async () => {
    const { handlers, errors } = setUp(() => Promise.reject(new RangeError()))
    await expect(recordConsumer(stock, handlers).deliver(event)).rejects.toThrow(RangeError)
    const [error] = await errors()
    expect(error).toMatchObject({ code: 'NO_TRANSACTION', message: expect.not.stringContaining('without') })
    expect(warnings()).toEqual([])
  })

  it("logs the event once, and writes the alarm's metric without waiting for another invocation", async () => {
    stubRetryVariables()
    const table = { tableName: 'inbox', keys: { partitionKey: 'pk', sortKey: 'sk' } }
    const { client } = new RecordedTable({ ...table, checksKeys: true, hasInbox: true, marshallOptions: {} })
    const kept: Transaction[] = []
    const handler = createConsumer({
      name: 'Stock',
      inbox: { effects: 'transaction', ...table, client },
      events: [on(orderPaid, (_, tx) => void kept.push(tx))],
    })
    await handler(eventBatch(event))
    const before = output().length
    expect(() => kept[0]?.put({ Item })).toThrow()
    expect(() => kept[0]?.put({ Item })).toThrow()
    const lines = output().slice(before).trim().split('\n')
    expect(lines.map((line) => JSON.parse(line))).toMatchObject([
      { level: 'ERROR', outcome: 'failed', errorCode: 'NO_TRANSACTION', eventId: event.eventId },
      { service: 'queue', ConsumerRetryAge: DAY },
    ])
    expect(output()).not.toContain('secret')
  })
})
