import { Duration } from 'aws-cdk-lib'
import type { TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import { markedId } from '../calls.js'
import { IN_COMMIT_ORDER, MINUTE, SECOND } from '../set-up.js'
import { arrivalDelay, expectOrder, expectSettled } from './expectations.js'
import { advanceTo, BUSY, type OutageSetup, setUpOutage } from './set-up.js'

/** The relay has at most one execution environment for each shard, so by default it has one. */
async function setUp(shards = 1, props: TransactionalOutboxProps = {}): Promise<OutageSetup> {
  return setUpOutage({
    props: () => ({ sweeper: { interval: Duration.minutes(5) }, ...props }),
    local: { streams: { shards, ...IN_COMMIT_ORDER } },
  })
}

/** Commits events that fail for the relay for two minutes, so that it hands them over. Returns their IDs. */
async function writeForSweeper({ cloud, writer, relay }: OutageSetup, events: number): Promise<string[]> {
  cloud.faults.inject({
    service: 'events',
    operation: 'PutEvents',
    caller: relay,
    kind: 'partial',
    entries: ({ Detail: detail }) => String(detail).includes('unlucky'),
    code: 'InternalFailure',
    to: '2m',
  })
  const unlucky = Array.from({ length: events }, (_, index) => writer.event('unlucky', `unlucky-${index}`))
  await writer.commit(writer.event(), ...unlucky)
  await cloud.quiet()
  return unlucky.map(({ eventId }) => eventId)
}

// A throttled write is retried within the invocation, so no mark fails and there are no duplicates.
it('every event is delivered when DynamoDB throttles every second call of the relay and the sweeper', async () => {
  const setup = await setUp(2)
  const { cloud, writer, watch, relay, sweeper } = setup
  for (const caller of [relay, sweeper])
    cloud.faults.inject({ service: 'dynamodb', caller, kind: 'throttle', every: 2 })
  await writer.keepWriting(BUSY, 5 * SECOND)
  const handedOver = await writeForSweeper(setup, 20)
  await cloud.clock.advance('20m')
  await expectSettled(setup)
  expect([...watch.sentBy(sweeper)].sort()).toEqual(handedOver.sort())
  const throttled = new Set(
    cloud.faults.applied().map(({ caller, operation }) => `${caller.name} ${operation}`),
  )
  for (const name of [relay, sweeper].map((path) => cloud.logicalId(path)))
    for (const operation of ['BatchGetItem', 'BatchExecuteStatement'])
      expect(throttled).toContain(`${name} ${operation}`)
  expect(await cloud.metrics({ name: 'MarksFailed' })).toEqual([])
})

// Nothing is sent before its row was looked up.
it('the relay holds its shard while its look-ups are throttled, and then delivers once and in order', async () => {
  const setup = await setUp()
  const { cloud, writer, watch, relay, sweeper } = setup
  const end = cloud.clock.now() + 6 * MINUTE
  cloud.faults.inject({
    service: 'dynamodb',
    operation: 'BatchGetItem',
    caller: relay,
    kind: 'throttle',
    to: new Date(end),
  })
  await writer.keepWriting(BUSY, 3 * SECOND)
  await advanceTo(cloud, end - 10 * SECOND)
  await writer.keepWriting(BUSY, 3 * SECOND)
  expect(watch.accepted).toEqual([])
  await advanceTo(cloud, end + MINUTE)
  await expectSettled(setup)
  expectOrder(setup)
  expect(watch.sentBy(sweeper).size).toBe(0)
})

// Nothing is claimed before its row was looked up.
it("a later sweep delivers the events after the sweeper's look-ups were throttled for minutes", async () => {
  const setup = await setUp()
  const { cloud, watch, sweeper } = setup
  cloud.faults.inject({
    service: 'dynamodb',
    operation: 'BatchGetItem',
    caller: sweeper,
    kind: 'throttle',
    to: '12m',
  })
  const handedOver = await writeForSweeper(setup, 20)
  await cloud.clock.advance('11m')
  expect(watch.accepted.filter((eventId) => handedOver.includes(eventId))).toEqual([])
  await cloud.clock.advance('15m')
  await expectSettled(setup)
  expect([...watch.sentBy(sweeper)].sort()).toEqual(handedOver.sort())
})

// With one shard the relay has one environment, which remembers what was accepted. It repeats the mark but not the
// event. With two shards a batch can go to the other environment, which sends its events once more.
it.each([
  ['no event with one shard', 1, 0],
  ['each event at most once with two shards', 2, 1],
])("throttling the relay's marks repeats %s", async (_, shards, repeats) => {
  const setup = await setUp(shards)
  const { cloud, writer, watch, ledger, relay, sweeper } = setup
  const end = cloud.clock.now() + 3 * MINUTE
  cloud.faults.inject({
    service: 'dynamodb',
    operation: 'BatchExecuteStatement',
    caller: relay,
    kind: 'throttle',
    to: new Date(end),
  })
  await writer.keepWriting(BUSY, 3 * SECOND)
  await advanceTo(cloud, end + 2 * MINUTE)
  await expectSettled(setup, { duplicates: repeats * writer.written.length })
  // Only the first batch arrives quickly. Later records of its shard wait for its marks.
  const first = writer.written.slice(0, BUSY.events)
  for (const { eventId } of first) expect(arrivalDelay(setup, eventId)).toBeLessThan(MINUTE)
  for (const { eventId } of writer.written)
    expect(ledger.arrivalsOf(eventId).length).toBeLessThanOrEqual(1 + repeats)
  const failed = await cloud.metrics({ name: 'MarksFailed' })
  expect(failed.length).toBeGreaterThan(0)
  expect(watch.sentBy(sweeper).size).toBe(0)
})

// The claims succeed and the marks fail, so each claim expires. The sweeper's only environment remembers what was
// accepted, and repeats the mark but not the event. A sweep whose marks fail reaches only four shards, so this takes
// many sweeps.
it("events arrive once and are marked later when the sweeper's marks are throttled for minutes", async () => {
  const setup = await setUp(1, { sweeper: { interval: Duration.minutes(1) } })
  const { cloud, watch, ledger, sweeper } = setup
  cloud.faults.inject({
    service: 'dynamodb',
    operation: 'BatchExecuteStatement',
    caller: sweeper,
    kind: 'partial',
    entries: (statement) => markedId(statement) !== undefined,
    code: 'ThrottlingError',
    to: '14m',
  })
  const handedOver = await writeForSweeper(setup, 8)
  await cloud.clock.advance('12m')
  for (const eventId of handedOver) expect(ledger.arrivalsOf(eventId)).toHaveLength(1)
  await cloud.clock.advance('15m')
  await expectSettled(setup)
  expect([...watch.sentBy(sweeper)].sort()).toEqual(handedOver.sort())
})

// A conflict ends within milliseconds, so a retry within the invocation succeeds and there are no duplicates.
it('a mark that fails with TransactionConflict is retried, and its event is not sent again', async () => {
  const setup = await setUp(2)
  const { cloud, writer } = setup
  const conflicts = new Map<string, number>()
  cloud.faults.inject({
    service: 'dynamodb',
    operation: 'BatchExecuteStatement',
    kind: 'partial',
    // Each mark fails three times in a row.
    entries: (statement) => {
      const mark = JSON.stringify(statement['Parameters'])
      const before = conflicts.get(mark) ?? 0
      conflicts.set(mark, before + 1)
      return markedId(statement) !== undefined && before < 3
    },
    code: 'TransactionConflict',
  })
  await writer.keepWriting(BUSY, 3 * SECOND)
  await writeForSweeper(setup, 20)
  await cloud.clock.advance('20m')
  await expectSettled(setup)
  expect(await cloud.metrics({ name: 'MarksFailed' })).toEqual([])
  const repeated = [...conflicts.values()].filter((times) => times >= 4)
  expect(repeated.length).toBeGreaterThanOrEqual(writer.written.length)
})
