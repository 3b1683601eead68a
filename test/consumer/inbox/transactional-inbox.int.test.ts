import { describe, expect, it, vi } from 'vitest'
import { Outbox } from '../../../lib/outbox/outbox.js'
import { eventBridgeEvent, sqsEvent } from '../../../lib/testing/index.js'
import { type EngineTable, LAYOUTS, useDynamoDbEngine } from '../../support/dynamodb-engine.js'
import { payment } from '../../support/events.js'
import { FakeClock } from '../../support/fake-clock.js'
import { canceled } from '../../support/mocked-outbox.js'
import { setUpOrderConsumer } from '../../support/order-consumer.js'
import { capturedOutput, emittedWarnings } from '../../support/output.js'
import { eventBatch, failures } from '../set-up.js'

capturedOutput()
emittedWarnings()
const engine = useDynamoDbEngine()
const nothingFailed = failures()
const failed = failures(0)

describe.each(Object.entries(LAYOUTS))('in a table with %s', (_, layout) => {
  it('an event that is delivered 100 times has one effect, and one record that expires after 35 days', async () => {
    const setup = setUpOrderConsumer(await engine.table(layout))
    const event = payment('o-1', 1)
    const before = Math.floor(Date.now() / 1000)
    for (let times = 0; times < 100; times += 1)
      expect(await setup.handler(eventBatch(event))).toEqual(nothingFailed)
    expect([await setup.payments('o-1'), setup.runs()]).toEqual([1, 1])
    const records = await setup.items(`INBOX#payments#${event.eventId}`)
    const days = 24 * 60 * 60
    expect(records).toHaveLength(1)
    const expiresAt = Number(records[0]?.[layout.ttlAttribute])
    expect(expiresAt - before).toBeGreaterThanOrEqual(35 * days)
    expect(expiresAt - before).toBeLessThan(36 * days)
  })
})

describe('a transactional inbox', () => {
  // With a version, the aggregate's position also stops the second worker. Without one, only the record does.
  it.each([
    ['with', 1],
    ['without', undefined],
  ])(
    'commits one effect if two workers handle an event %s a version at the same time',
    async (_, version) => {
      const table = await engine.table()
      // Both workers read that the event is new before either commits.
      let waiting = 0
      let release: () => void = () => undefined
      const both = new Promise<void>((resolve) => {
        release = resolve
      })
      const waitForBoth = async () => {
        waiting += 1
        if (waiting === 2) release()
        await both
      }
      const [one, two] = [
        setUpOrderConsumer(table, {}, waitForBoth),
        setUpOrderConsumer(table, {}, waitForBoth),
      ]
      const event = payment('o-1', version)
      expect(await Promise.all([one.handler(eventBatch(event)), two.handler(eventBatch(event))])).toEqual([
        nothingFailed,
        nothingFailed,
      ])
      expect([one.runs(), two.runs(), await one.payments('o-1')]).toEqual([1, 1, 1])
    },
  )

  it('commits nothing if the handler throws, and handles the next delivery', async () => {
    const table = await engine.table()
    const failing = setUpOrderConsumer(table, {}, () => {
      throw new Error('no')
    })
    const event = payment('o-1', 1)
    expect(await failing.handler(eventBatch(event))).toEqual(failed)
    expect(await failing.items('')).toEqual([])
    const setup = setUpOrderConsumer(table)
    await setup.handler(eventBatch(event))
    expect(await setup.payments('o-1')).toBe(1)
  })

  it("commits one effect if the commit's response is lost", async () => {
    const table = await engine.table()
    // The inbox has finished its read when the handler runs, so the next response is the commit's.
    const setup = setUpOrderConsumer(table, {}, () => table.loseNextAnswer())
    const event = payment('o-1', 1)
    await setup.handler(eventBatch(event))
    expect(await setup.payments('o-1')).toBe(1)
    expect(await setUpOrderConsumer(table).handler(eventBatch(event))).toEqual(nothingFailed)
    expect(await setup.payments('o-1')).toBe(1)
  })

  it("does not treat a failed condition in the handler's separate transaction as a duplicate", async () => {
    const table = await engine.table()
    const own = new Outbox({ tableName: table.tableName, source: 'shop', client: table.client })
    const setup = setUpOrderConsumer(table, {}, () =>
      own.transact((tx) =>
        tx.check({ Key: { pk: 'no', sk: 'no' }, ConditionExpression: 'attribute_exists(pk)' }),
      ),
    )
    const event = payment('o-1', 1)
    expect(await setup.handler(eventBatch(event))).toEqual(failed)
    expect(await setup.items('')).toEqual([])
  })

  it("fails the message and writes nothing if the effect's condition fails", async () => {
    const table = await engine.table()
    const setup = setUpOrderConsumer(table, {}, (_, tx) =>
      tx.check({ Key: { pk: 'no', sk: 'no' }, ConditionExpression: 'attribute_exists(pk)' }),
    )
    expect(await setup.handler(eventBatch(payment('o-1', 1)))).toEqual(failed)
    expect(await setup.items('')).toEqual([])
  })

  // The other transaction can still fail, and then the event would have no effect at all.
  it("does not treat a conflict on the event's record as a duplicate", async () => {
    const table = await engine.table()
    const setup = setUpOrderConsumer(table, { clock: new FakeClock() }, () =>
      vi.spyOn(table.client, 'send').mockRejectedValue(canceled('None', 'TransactionConflict')),
    )
    expect(await setup.handler(eventBatch(payment('o-1')))).toEqual(failed)
    expect(setup.runs()).toBe(1)
  })

  it('fails the message without running the handler if DynamoDB leaves a key unread', async () => {
    const table = await engine.table()
    const setup = setUpOrderConsumer(table)
    const UnprocessedKeys = { [table.tableName]: { Keys: [{ pk: 'unread', sk: 'INBOX' }] } }
    vi.spyOn(table.client, 'send').mockImplementationOnce(async () => ({ UnprocessedKeys }))
    expect(await setup.handler(eventBatch(payment('o-1', 1)))).toEqual(failed)
    expect(setup.runs()).toBe(0)
  })

  it('lets each consumer that shares the table handle the same event', async () => {
    const table = await engine.table()
    const event = payment('o-1', 1)
    await setUpOrderConsumer(table).handler(eventBatch(event))
    const other = setUpOrderConsumer(table, { name: 'other' })
    await other.handler(eventBatch(event))
    expect([await other.payments('o-1'), (await other.items('INBOX#')).length]).toEqual([2, 2])
  })

  it('tracks the order of an aggregate whose ID is almost as long as a key', async () => {
    const setup = setUpOrderConsumer(await engine.table())
    const id = 'x'.repeat(2030)
    expect(await setup.handler(eventBatch(payment(id, 1)))).toEqual(nothingFailed)
    expect(await setup.handler(eventBatch(payment(id, 2)))).toEqual(nothingFailed)
    expect(setup.seenOrder).toEqual(['1 first', '2 next'])
  })
})

it('a consumer without an outbox fails if its handler publishes, and writes nothing', async () => {
  const setup = setUpOrderConsumer(await engine.table(), {}, (_, tx) => tx.publish(payment('o-2')))
  expect(await setup.handler(eventBatch(payment('o-1', 1)))).toEqual(failed)
  expect(await setup.items('')).toEqual([])
})

it('a message costs one consistent batch read and one transaction', async () => {
  const table = await engine.table()
  const send = vi.spyOn(table.client, 'send')
  const setup = setUpOrderConsumer(table)
  await setup.handler(eventBatch(payment('o-1', 1)))
  expect(table.sent).toEqual(['BatchGetItem', 'TransactWriteItems'])
  expect(send.mock.calls[0]?.[0].input).toMatchObject({
    RequestItems: { [table.tableName]: { ConsistentRead: true } },
  })
})

describe('a batch', () => {
  const reads = ({ sent }: EngineTable) => sent.filter((name) => name === 'BatchGetItem').length
  const payments = (length: number) => Array.from({ length }, (_, index) => payment(`o-${index}`, 1))

  it('of ten aggregates costs one read and ten transactions, and only the read when it comes again', async () => {
    const table = await engine.table()
    const setup = setUpOrderConsumer(table)
    const batch = eventBatch(...payments(10))
    expect(await setup.handler(batch)).toEqual(nothingFailed)
    expect([reads(table), table.sent.length]).toEqual([1, 11])
    expect(await setup.handler(batch)).toEqual(nothingFailed)
    expect([reads(table), table.sent.length, setup.runs()]).toEqual([2, 12, 10])
  })

  it("lets an aggregate's next event see what the one before has committed", async () => {
    const setup = setUpOrderConsumer(await engine.table())
    const first = payment('o-1', 1)
    expect(await setup.handler(eventBatch(first, first, payment('o-1', 2), payment('o-2', 7)))).toEqual(
      nothingFailed,
    )
    expect(setup.seenOrder).toEqual(['1 first', '7 first', '2 next'])
  })

  it('of ten FIFO groups shares its read', async () => {
    const table = await engine.table()
    const events = payments(10)
    const batch = sqsEvent(
      events.map((event) => eventBridgeEvent(event)),
      { queueName: 'queue.fifo', messageGroupIds: events.map(({ aggregateId }) => aggregateId) },
    )
    expect(await setUpOrderConsumer(table).handler(batch)).toEqual(nothingFailed)
    expect(reads(table)).toBe(1)
  })

  it('shares its read even if only some events have to wait for an asynchronous signer', async () => {
    const table = await engine.table()
    const contextSigner = { sign: async () => 'signed', verify: async () => true }
    const bodies = payments(10).map((event, index) => {
      const body = JSON.parse(JSON.stringify(eventBridgeEvent(event)))
      if (index > 4)
        Object.assign(body.detail.metadata, { context: { tenant: 'a' }, contextSignature: 'signed' })
      return body
    })
    expect(await setUpOrderConsumer(table, { contextSigner }).handler(sqsEvent(bodies))).toEqual(
      nothingFailed,
    )
    expect(reads(table)).toBe(1)
  })

  it('above `concurrency` shares one read with the messages that wait', async () => {
    const table = await engine.table()
    const setup = setUpOrderConsumer(table, { concurrency: 20 })
    expect(await setup.handler(eventBatch(...payments(21)))).toEqual(nothingFailed)
    expect(reads(table)).toBe(1)
  })
})
