import { GetCommand } from '@aws-sdk/lib-dynamodb'
import { Duration } from 'aws-cdk-lib'
import { createConsumer, defineConsumer, type Transaction } from 'serverless-outbox'
import { eventBridgeEvent, sqsEvent } from 'serverless-outbox/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
import { setUpOutboxCloud } from '../../support/cloud/outbox-cloud.js'
import { thingHappened } from '../../support/events.js'
import { capturedOutput } from '../../support/output.js'
import { expectEachArrivedOnce, untilAllPublished } from '../set-up.js'

const output = capturedOutput()

const TOTAL = { pk: 'TOTAL', sk: '-' }

/** With `order`, the inbox also stores each aggregate's position. */
const totals = defineConsumer('Totals', { events: [thingHappened], effects: 'transaction', order: 'report' })

const thing = (aggregateId: string, aggregateVersion?: number) =>
  thingHappened.create({ aggregateId, aggregateVersion, data: { text: '' } })

const addOne = (tx: Transaction) =>
  tx.update({ Key: TOTAL, UpdateExpression: 'ADD n :one', ExpressionAttributeValues: { ':one': 1 } })

async function setUp() {
  const setup = await setUpOutboxCloud(() => ({ sweeper: { interval: Duration.minutes(5) } }))
  const { cloud, documents, tableName: TableName } = setup
  vi.stubEnv('OUTBOX_INBOX_TABLE_NAME', TableName)
  onTestFinished(() => void vi.unstubAllEnvs())
  await cloud.quiet()
  cloud.faults.inject({ service: 'dynamodb', kind: 'conflict' })
  const total = async () =>
    (await documents.send(new GetCommand({ TableName, Key: TOTAL, ConsistentRead: true }))).Item?.['n']
  const conflicts = (): number => cloud.faults.applied().length
  /** The next transaction keeps its items, before or after it writes them, until this many calls have conflicted. */
  const holdNext = (count: number, when: 'before' | 'after' = 'after'): void => {
    const held = () => expect.poll(conflicts, { timeout: 60_000, interval: 5 }).toBeGreaterThanOrEqual(count)
    const stop = cloud.intercept(async ({ operation }, next) => {
      if (operation !== 'TransactWriteItems') return next()
      stop()
      if (when === 'before') await held()
      const response = await next()
      await held()
      return response
    })
  }
  return { ...setup, total, holdNext, conflicts }
}

it('a writer that conflicts sends its transaction again, and runs its callback once', async () => {
  const setup = await setUp()
  const { cloud, outbox, ledger, total, holdNext, conflicts } = setup
  const work = vi.fn((tx: Transaction) => {
    const event = thing('a')
    addOne(tx)
    tx.publish(event)
    return event.eventId
  })
  holdNext(1)
  const eventIds = await Promise.all([outbox.transact(work), outbox.transact(work)])

  expect(conflicts()).toBeGreaterThan(0)
  expect(work).toHaveBeenCalledTimes(2)
  expect(await total()).toBe(2)
  for (const eventId of eventIds) ledger.acknowledge(eventId)
  await cloud.clock.advance('30s')
  await expectEachArrivedOnce(setup, 2)
})

it('a repeat that conflicts with its first request gets that result, without `attempts`', async () => {
  const { outbox, total, holdNext, conflicts } = await setUp()
  const request = (result: string) =>
    outbox.transact(
      (tx) => {
        addOne(tx)
        return result
      },
      { idempotency: { key: 'k', input: 'add' } },
    )
  holdNext(1, 'before')
  const [first, second] = await Promise.all([request('one'), request('other')])

  expect(conflicts()).toBeGreaterThan(0)
  expect(second).toBe(first)
  expect(await total()).toBe(1)
})

it('requests that conflict with each other and with their repeats have one effect and one event each', async () => {
  const setup = await setUp()
  const { outbox, ledger, total, holdNext, conflicts } = setup
  const request = (key: string) =>
    outbox.transact(
      (tx) => {
        const event = thing(key)
        addOne(tx)
        tx.publish(event)
        return event.eventId
      },
      { attempts: 10, idempotency: { key, input: 'add' } },
    )
  holdNext(10)
  const results = await Promise.all([...'abcde'].map((key) => Promise.all([key, key, key].map(request))))

  expect(conflicts()).toBeGreaterThanOrEqual(10)
  expect(results.map((repeats) => new Set(repeats).size)).toEqual([1, 1, 1, 1, 1])
  expect(await total()).toBe(5)
  for (const eventId of new Set(results.flat())) ledger.acknowledge(eventId)
  await setup.cloud.clock.advance('30s')
  await expectEachArrivedOnce(setup, 5)
})

it.each([1, 3])(
  "the relay's marks of %i rows conflict with their writer, and no event is sent twice",
  async (length) => {
    const setup = await setUp()
    const { cloud, outbox, ledger, holdNext } = setup
    const events = Array.from({ length }, () => thing('a'))
    holdNext(1)
    await outbox.transact((tx) => tx.publish(...events))
    for (const { eventId } of events) ledger.acknowledge(eventId)
    await cloud.clock.advance('30s')

    expect(cloud.faults.applied()[0]?.caller.name).toContain('Relay')
    await untilAllPublished(setup)
    await expectEachArrivedOnce(setup, length)
  },
)

it('workers that conflict on an inbox record, a position and a total handle each event once', async () => {
  const { documents: client, total, holdNext, conflicts } = await setUp()
  const worker = () => createConsumer(totals, { ThingHappened: (_, tx) => addOne(tx) }, { client })
  const events = [...'abc'].flatMap((id) => [1, 2].map((version) => eventBridgeEvent(thing(id, version))))
  holdNext(4)
  const responses = await Promise.all(
    [events, events, events.toReversed()].map((batch) => worker()(sqsEvent(batch))),
  )
  // SQS delivers a failed message again.
  if (responses.some(({ batchItemFailures }) => batchItemFailures.length > 0))
    await worker()(sqsEvent(events))

  expect(conflicts()).toBeGreaterThanOrEqual(4)
  expect(await total()).toBe(events.length)
})

it('an event whose inbox record conflicts in every try stays in the queue', async () => {
  const { documents: client, total, holdNext } = await setUp()
  const worker = () => createConsumer(totals, { ThingHappened: (_, tx) => addOne(tx) }, { client })
  const batch = sqsEvent([eventBridgeEvent(thing('a'))])
  holdNext(6, 'before')
  const responses = await Promise.all([worker()(batch), worker()(batch)])

  // The other worker's commit could still have failed, so a conflict does not prove a duplicate.
  expect(responses.map(({ batchItemFailures }) => batchItemFailures.length).toSorted()).toEqual([0, 1])
  expect(await total()).toBe(1)
})

it("ten events that read and change one item succeed in one delivery with the guide's `attempts`", async () => {
  const { documents: client, total, conflicts } = await setUp()
  const handler = createConsumer(
    totals,
    {
      ThingHappened: async (_, tx) => {
        const seen = (await total()) ?? 0
        tx.update({
          Key: TOTAL,
          UpdateExpression: 'SET n = :next',
          ConditionExpression: 'attribute_not_exists(n) OR n = :seen',
          ExpressionAttributeValues: { ':seen': seen, ':next': seen + 1 },
        })
      },
    },
    { client, attempts: 10 },
  )
  const response = await handler(sqsEvent([...'abcdefghij'].map((id) => eventBridgeEvent(thing(id)))))

  expect(response.batchItemFailures).toEqual([])
  expect(await total()).toBe(10)
  expect(conflicts()).toBe(0)
  expect(output()).toContain('EventsHandled')
  expect(output()).not.toMatch(/ERROR|WARN|Failed/)
})
