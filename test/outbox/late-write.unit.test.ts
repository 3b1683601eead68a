import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { createConsumer, defineConsumer, type Transaction } from '../../lib/index.js'
import { recordConsumer, recordOutbox } from '../../lib/testing/index.js'
import { RecordedTable } from '../../lib/testing/recorded-table.js'
import { DAY, eventBatch, stubRetryVariables } from '../consumer/set-up.js'
import { orderPaid, payment } from '../support/events.js'
import { capturedOutput, emittedWarnings } from '../support/output.js'

const output = capturedOutput()
const warnings = emittedWarnings()
const Item = { pk: 'secret', sk: '-' }
const event = payment('o-1')
const namesEvent = {
  code: 'NO_TRANSACTION',
  message: expect.stringMatching(`${event.eventId}.*Order/o-1.*without`),
  details: { eventId: event.eventId, eventType: 'OrderPaid' },
}
const stock = defineConsumer('Stock', { events: [orderPaid], effects: 'transaction' })

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }))
afterEach(() => void vi.runAllTimers().useRealTimers())

/** Starts work that nobody awaits, and resolves to its error. */
const forget = (work: () => void): Promise<unknown> =>
  new Promise(setImmediate).then(work).catch((error: unknown) => error)

/** All that was written must be one line, which names the event, the fix and the late call, but no data. */
function expectOneNote(): void {
  expect(JSON.parse(output())).toMatchObject({
    level: 'INFO',
    message: expect.stringMatching(`${event.eventId}.*Order/o-1.*without.*for … of`),
    ...namesEvent.details,
    stack: expect.stringContaining('late-write.unit.test.ts'),
  })
  expect(output()).not.toContain('secret')
  expect(warnings()).toEqual([])
}

describe('a writer that forgets to await, and swallows the error,', () => {
  it.each<[string, (tx: Transaction) => void, (tx: Transaction) => void]>([
    ['the event that is lost', (tx) => tx.put({ Item }), (tx) => tx.publish(event)],
    ['the event whose write is lost', (tx) => tx.publish(event), (tx) => tx.put({ Item })],
  ])('is told %s', async (_, inTime, tooLate) => {
    const { late } = await recordOutbox().outbox.transact((tx) => {
      inTime(tx)
      return { late: forget(() => tooLate(tx)) }
    })
    expect(await late).toMatchObject(namesEvent)
    expectOneNote()
  })

  it('is told the event if the whole transaction stays empty', async () => {
    const { outbox } = recordOutbox()
    const { late } = await outbox.transact(() => ({ late: forget(() => outbox.enqueue(event)) }))
    expect(await late).toMatchObject({ details: namesEvent.details })
    expectOneNote()
  })

  it('gets one line for all the late calls of a transaction', async () => {
    const tx = await recordOutbox().outbox.transact((tx) => tx)
    await Promise.all([forget(() => tx.publish(event)), forget(() => tx.put({ Item }))])
    expectOneNote()
  })

  it('gets a line for an event that was added to a finished batch', async () => {
    const batch = recordOutbox().outbox.batch()
    const late = forget(() => batch.add(event))
    await batch.items()
    expect(await late).toMatchObject({ code: 'NO_TRANSACTION' })
    expectOneNote()
  })

  it('gets no line if its callback has thrown, because nothing commits', async () => {
    let late: unknown
    const failing = recordOutbox().outbox.transact((tx) => {
      late = forget(() => tx.publish(event))
      throw new RangeError()
    })
    await expect(failing).rejects.toThrow(RangeError)
    expect(await late).toMatchObject({ code: 'NO_TRANSACTION' })
    expect([output(), warnings()]).toEqual(['', []])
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
    expectOneNote()
  })

  it('is told of no commit if it has failed, as when one part of a `Promise.all` outlives another', async () => {
    const { handlers, errors } = setUp(() => Promise.reject(new RangeError()))
    await expect(recordConsumer(stock, handlers).deliver(event)).rejects.toThrow(RangeError)
    const [error] = await errors()
    expect(error).toMatchObject({ code: 'NO_TRANSACTION', message: expect.not.stringContaining('without') })
    expect([output(), warnings()]).toEqual(['', []])
  })
})

describe("a deployed handler's late call", () => {
  /** Returns the transactions of these events, and what has been logged since they were handled. */
  async function handled(...events: (typeof event)[]) {
    stubRetryVariables()
    vi.stubEnv('OUTBOX_INBOX_TABLE_NAME', 'inbox')
    const table = { tableName: 'inbox', keys: { partitionKey: 'pk', sortKey: 'sk' } }
    const { client } = new RecordedTable({ ...table, hasInbox: true, marshallOptions: {} })
    const kept: Transaction[] = []
    const handler = createConsumer(stock, { OrderPaid: (_, tx) => void kept.push(tx) }, { client })
    await handler(eventBatch(...events))
    const before = output().length
    const logged = (): unknown[] =>
      output()
        .slice(before)
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line))
    return { kept, logged }
  }

  /** Stands in for Lambda's runtime, which ends the process in its listener. */
  function atCrash<Seen>(look: () => Seen): Promise<Seen> {
    const others = process.listeners('unhandledRejection')
    onTestFinished(() => {
      for (const listener of others) process.on('unhandledRejection', listener)
    })
    return new Promise((resolve) => {
      process.removeAllListeners('unhandledRejection').once('unhandledRejection', () => resolve(look()))
    })
  }

  const noted = { level: 'INFO', message: expect.stringContaining('for … of') }
  const alarmed = ({ eventId }: typeof event): object[] => [
    { level: 'ERROR', outcome: 'failed', errorCode: 'NO_TRANSACTION', eventId },
    { service: 'queue', ConsumerRetryAge: DAY },
  ]

  it("logs each event once, and writes the alarm's metric before the process ends", async () => {
    const other = payment('o-2')
    const { kept, logged } = await handled(event, other)
    const seen = atCrash(logged)
    void Promise.all([...kept, ...kept].map(async (tx) => tx.put({ Item })))
    expect(await seen).toMatchObject([noted, noted, ...alarmed(event), ...alarmed(other)])
    expect(output()).not.toContain('secret')
  })

  it('does the same for an uncaught exception, as in a timer', async () => {
    const { kept, logged } = await handled(event)
    const error = await forget(() => kept[0]?.put({ Item }))
    const emitter: NodeJS.EventEmitter = process
    emitter.emit('uncaughtExceptionMonitor', error)
    expect(logged()).toMatchObject([noted, ...alarmed(event)])
  })

  it('raises no warning or alarm if it has lost a `Promise.race`, and leaves no listener', async () => {
    const { kept, logged } = await handled(event)
    const listeners = process.listeners('unhandledRejection')
    await Promise.race([new Promise(setImmediate).then(() => kept[0]?.put({ Item })), 'timeout'])
    await new Promise(setImmediate)
    vi.runAllTimers()
    expect(logged()).toMatchObject([{ ...noted, eventId: event.eventId }])
    expect(warnings()).toEqual([])
    expect(process.listeners('unhandledRejection')).toEqual(listeners)
  })
})
