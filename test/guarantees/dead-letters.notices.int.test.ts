import { TransactWriteCommand } from '@aws-sdk/lib-dynamodb'
import { Duration } from 'aws-cdk-lib'
import { ConnectionReset } from 'serverless-outbox/local'
import { expect, it } from 'vitest'
import {
  type OutboxCloudSetup,
  REDRIVE,
  RELAY,
  SWEEPER,
  setUpOutboxCloud,
} from '../support/cloud/outbox-cloud.js'
import { moveNotices, receiveBodies } from '../support/cloud/queues.js'
import { readRows, untilSettled } from '../support/cloud/rows.js'
import { thingHappened } from '../support/events.js'
import { published, sumOfMetric } from './calls.js'
import { IN_COMMIT_ORDER, setUpDeadLetter } from './set-up.js'

it('a notice whose response was lost is sent twice, and redriving both copies delivers the event once', async () => {
  const setup = await setUpDeadLetter({
    local: { streams: IN_COMMIT_ORDER },
    fault: { service: 'sqs', operation: 'SendMessage', caller: RELAY, kind: 'lost-answer', times: 1 },
  })
  const { cloud, ledger, deadLetterQueueUrl, repair } = setup
  const sent = cloud.calls({ operation: 'SendMessage', caller: RELAY })
  expect(sent.map(({ errorCode }) => errorCode)).toEqual(['ConnectionReset', undefined])
  await repair()
  await moveNotices(setup)
  await cloud.clock.advance('10m')
  await ledger.complete()
  expect(await receiveBodies(setup, deadLetterQueueUrl)).toEqual([])
  expect(published(cloud)).toHaveLength(1)
  expect(ledger.balance()).toMatchObject({ arrived: 1, lost: [], phantom: [], duplicates: 0, altered: [] })
  expect(await readRows(setup)).toMatchObject([{ obStatus: 'PUBLISHED', obDeaths: 1 }])
  expect(await sumOfMetric(cloud, 'EventsRedriven')).toBe(1)
  expect(await sumOfMetric(cloud, 'RedrivesSettled')).toBe(1)
  expect(cloud.invocations(REDRIVE).map(({ outcome }) => outcome)).not.toContain('error')
})

it.each([
  ['is unavailable', 'unavailable'],
  ['does not respond', 'time-out'],
] as const)(
  'while the dead-letter queue %s, other events are not delayed, and the notices are sent later',
  async (_, kind) => {
    const setup = await setUpOutboxCloud(
      // Small batches, so that the dead events are in front of good ones in later batches.
      () => ({ relay: { batchSize: 4 }, sweeper: { interval: Duration.minutes(5) } }),
      {},
      { streams: IN_COMMIT_ORDER },
    )
    const { cloud, ledger, deadLetterQueueUrl } = setup
    cloud.faults.inject({
      service: 'sqs',
      operation: 'SendMessage',
      resource: deadLetterQueueUrl,
      kind,
      to: '20m',
    })
    const begin = cloud.clock.now()
    const poisoned = await writeGoodAndBroken(setup)
    // The good events arrive long before the queue is back, and before any sweep.
    await cloud.clock.advance('1m')
    await ledger.complete()
    // At worst, each of the three batches with dead events makes two tries of two seconds. The rest is for slow
    // machines.
    for (const { at } of ledger.arrivals()) expect(at - begin).toBeLessThan(30_000)
    const owed = (await readRows(setup)).filter(({ obShard }) => String(obShard).startsWith('N#'))
    expect(owed.map(({ sk }) => sk).sort()).toEqual([...poisoned].sort())

    await cloud.clock.advance('15m')
    expect(await receiveBodies(setup, deadLetterQueueUrl)).toEqual([])
    await cloud.clock.advance('10m')
    const rows = await readRows(setup)
    const dead = rows.filter(({ obStatus }) => obStatus === 'DEAD')
    expect(dead.map(({ obShard }) => String(obShard).slice(0, 1))).toEqual(poisoned.map(() => 'D'))
    const bodies = await receiveBodies(setup, deadLetterQueueUrl)
    const noticed = bodies.map((body) => (JSON.parse(body) as { event: { eventId: string } }).event.eventId)
    expect(noticed.sort()).toEqual([...poisoned].sort())
    expect(ledger.balance()).toMatchObject({ arrived: 8, lost: [], phantom: [], duplicates: 0, altered: [] })
    const errors = [RELAY, SWEEPER].flatMap((name) =>
      cloud.invocations(name).map(({ errorType }) => errorType),
    )
    expect(new Set(errors)).toEqual(new Set([undefined]))
  },
)

it("notices stay owed while SQS cannot use the queue's key, and are sent when it can", async () => {
  const setup = await setUpOutboxCloud(
    () => ({ sweeper: { interval: Duration.minutes(10) } }),
    {},
    { streams: IN_COMMIT_ORDER },
  )
  const { cloud, ledger, deadLetterQueueUrl } = setup
  // https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_SendMessage.html#API_SendMessage_Errors
  cloud.faults.inject({
    service: 'sqs',
    operation: 'SendMessage',
    resource: deadLetterQueueUrl,
    kind: 'error',
    code: 'KmsAccessDenied',
    to: '1h',
  })
  const poisoned = await writeGoodAndBroken(setup)
  await untilSettled(cloud, async () =>
    (await readRows(setup)).every(({ obStatus }) => obStatus !== 'PENDING'),
  )
  await cloud.clock.advance('55m')
  await ledger.complete()
  const owed = (await readRows(setup)).filter(({ obShard }) => String(obShard).startsWith('N#'))
  expect(owed).toHaveLength(poisoned.length)
  const waiting = await cloud.metrics({ name: 'NoticesWaiting' })
  expect(waiting.at(-1)?.value).toBe(poisoned.length)
  expect(cloud.logLines().filter((line) => line.includes('KmsAccessDenied'))).not.toEqual([])
  expect(await receiveBodies(setup, deadLetterQueueUrl)).toEqual([])

  await cloud.clock.advance('20m')
  expect(await receiveBodies(setup, deadLetterQueueUrl)).toHaveLength(poisoned.length)
  for (const row of (await readRows(setup)).filter(({ obStatus }) => obStatus === 'DEAD')) {
    expect(row).toMatchObject({ obDeaths: 1, obAttempts: 1 })
    expect(row['obShard']).toMatch(/^D#/)
  }
  expect(ledger.balance()).toMatchObject({ arrived: 8, lost: [], phantom: [], duplicates: 0, altered: [] })
})

/** Commits 14 events of one aggregate, of which the second to the seventh are broken. Returns the broken ones' IDs. */
async function writeGoodAndBroken({ outbox, ledger }: OutboxCloudSetup): Promise<string[]> {
  const events = Array.from({ length: 14 }, (_, index) =>
    thingHappened.create({ aggregateId: 'one', aggregateVersion: index, data: { text: `${index}` } }),
  )
  const items = await outbox
    .batch()
    .add(...events)
    .items()
  const poisoned: string[] = []
  await outbox.transact((tx) => {
    for (const [index, item] of items.entries()) {
      const eventId = String(item.Put.Item?.['sk'])
      const isPoisoned = index > 0 && index < 7
      if (isPoisoned) poisoned.push(eventId)
      else ledger.acknowledge(eventId)
      tx.put({ Item: { ...item.Put.Item, ...(isPoisoned ? { obDetail: 'no JSON' } : {}) } })
    }
  })
  return poisoned
}

it('a notice is sent or counted as owed when the response to marking the row DEAD is lost', async () => {
  const setup = await setUpOutboxCloud()
  const { cloud, outbox, documents, relay } = setup
  let lostResponses = 0
  cloud.intercept(async (call, next) => {
    if (call.operation !== 'BatchExecuteStatement' || lostResponses > 0) return next()
    lostResponses += 1
    await next()
    throw new ConnectionReset()
  })
  const event = thingHappened.create({ aggregateId: '1', data: { text: 'x' } })
  const items = await outbox.batch().add(event).items()
  Object.assign(items[0]?.Put.Item ?? {}, { obDetail: 'no JSON' })
  await documents.send(new TransactWriteCommand({ TransactItems: items }))
  await untilSettled(cloud, async () => (await readRows(setup)).every(({ obStatus }) => obStatus === 'DEAD'))
  // When the shard's next event arrives, the relay has finished with the dead one.
  const next = thingHappened.create({ aggregateId: '1', data: { text: 'next' } })
  await outbox.transact((tx) => tx.publish(next))
  await cloud.waitForEvent(({ detailText }) => detailText.includes(next.eventId))
  const noticeSent = cloud
    .calls()
    .some(({ operation, caller }) => operation === 'SendMessage' && caller.kind === 'function')
  const countedAsOwed = cloud.logLines(relay).some((line) => line.includes('NoticesOwed'))
  expect(noticeSent || countedAsOwed).toBe(true)
})
