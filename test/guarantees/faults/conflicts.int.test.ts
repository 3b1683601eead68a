import { GetCommand } from '@aws-sdk/lib-dynamodb'
import { Duration } from 'aws-cdk-lib'
import { createConsumer, on, type Transaction } from 'serverless-outbox'
import { eventBridgeEvent, sqsEvent } from 'serverless-outbox/testing'
import { expect, it } from 'vitest'
import { setUpOutboxCloud } from '../../support/cloud/outbox-cloud.js'
import { thingHappened } from '../../support/events.js'
import { capturedOutput } from '../../support/output.js'
import { expectEachArrivedOnce, untilAllPublished } from '../set-up.js'

capturedOutput()

const TOTAL = { pk: 'TOTAL', sk: '-' }

const thing = (aggregateId: string, aggregateVersion?: number) =>
  thingHappened.create({ aggregateId, aggregateVersion, data: { text: '' } })

const addOne = (tx: Transaction) =>
  tx.update({ Key: TOTAL, UpdateExpression: 'ADD n :one', ExpressionAttributeValues: { ':one': 1 } })

async function setUp() {
  const setup = await setUpOutboxCloud(() => ({ sweeper: { interval: Duration.minutes(5) } }))
  const { cloud, documents, tableName: TableName } = setup
  await cloud.quiet()
  cloud.faults.inject({ service: 'dynamodb', kind: 'conflict' })
  const total = async () =>
    (await documents.send(new GetCommand({ TableName, Key: TOTAL, ConsistentRead: true }))).Item?.['n']
  /** The next transaction commits, but keeps its items until this many calls have conflicted with it. */
  const holdNext = (conflicts: number): void => {
    const stop = cloud.intercept(async ({ operation }, next) => {
      if (operation !== 'TransactWriteItems') return next()
      stop()
      const response = await next()
      await expect
        .poll(() => cloud.faults.applied().length, { timeout: 60_000, interval: 5 })
        .toBeGreaterThanOrEqual(conflicts)
      return response
    })
  }
  return { ...setup, total, holdNext }
}

it('requests that conflict with each other and with their repeats have one effect and one event each', async () => {
  const setup = await setUp()
  const { outbox, ledger, total, holdNext } = setup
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
  const { documents: client, tableName, total, holdNext } = await setUp()
  const worker = () =>
    createConsumer({
      name: 'Totals',
      inbox: { effects: 'transaction', tableName, client },
      events: [on(thingHappened, (_, tx) => addOne(tx))],
    })
  const events = [...'abc'].flatMap((id) => [1, 2].map((version) => eventBridgeEvent(thing(id, version))))
  holdNext(4)
  const responses = await Promise.all(
    [events, events, events.toReversed()].map((batch) => worker()(sqsEvent(batch))),
  )
  // SQS delivers a failed message again.
  if (responses.some(({ batchItemFailures }) => batchItemFailures.length > 0))
    await worker()(sqsEvent(events))

  expect(await total()).toBe(events.length)
})
