import { Duration } from 'aws-cdk-lib'
import {
  type ApiCall,
  AwsError,
  ConnectionReset,
  type GatewayResponse,
  jsonResponse,
  type Next,
} from 'serverless-outbox/local'
import { expect, it } from 'vitest'
import { setUpOutboxCloud } from '../support/cloud/outbox-cloud.js'
import { thingHappened } from '../support/events.js'
import { markedId, published, sentEventIds } from './calls.js'
import { DuplicateCauses } from './duplicate-causes.js'
import { RelayMapping } from './outages/admin-changes.js'
import { expectSettled } from './outages/expectations.js'
import { advanceTo, BUSY, type OutageSetup, setUpOutage } from './outages/set-up.js'
import { IN_COMMIT_ORDER, MINUTE, SECOND, seededRandom, untilAllPublished } from './set-up.js'

interface DuplicatesSetup extends OutageSetup {
  readonly tracker: DuplicateCauses
}

async function setUp(shards: number): Promise<DuplicatesSetup> {
  const setup = await setUpOutage({
    props: () => ({
      relay: { maxRecordAge: Duration.minutes(10) },
      sweeper: { interval: Duration.minutes(1) },
    }),
    local: { streams: { shards, ...IN_COMMIT_ORDER } },
  })
  return { ...setup, tracker: new DuplicateCauses(setup) }
}

/** Checks that everything arrived and that each duplicate has a cause. Returns the number of duplicates. */
async function expectDuplicatesExplained(setup: DuplicatesSetup): Promise<number> {
  const { writer, tracker } = setup
  await expectSettled(setup, { duplicates: Number.POSITIVE_INFINITY })
  expect(tracker.unexplained()).toEqual([])
  return writer.written.reduce((sum, { eventId }) => sum + tracker.accepted(eventId) - 1, 0)
}

it('a lost PutEvents response repeats the entries of that call, once for each loss', async () => {
  const setup = await setUp(1)
  const { cloud, writer, tracker } = setup
  let losses = 0
  const lost: string[] = []
  cloud.intercept(async (call, next) => {
    const eventIds = call.operation === 'PutEvents' ? sentEventIds(call) : []
    if (eventIds.length === 0 || losses === 3) return next()
    losses += 1
    lost.push(...eventIds)
    await next()
    throw new ConnectionReset()
  })
  await writer.keepWriting(BUSY, 3 * SECOND)
  await cloud.clock.advance('2m')
  expect(await expectDuplicatesExplained(setup)).toBe(lost.length)
  for (const { eventId } of writer.written)
    expect(tracker.accepted(eventId)).toBe(1 + lost.filter((one) => one === eventId).length)
})

// Only the killed environment knew that the events had been accepted.
it('a failed mark repeats its event once if the relay is killed before it can mark the row', async () => {
  const setup = await setUp(1)
  const { cloud, writer, tracker, relay } = setup
  const end = cloud.clock.now() + 70 * SECOND
  cloud.intercept((call, next) => {
    if (call.operation === 'BatchExecuteStatement' && cloud.clock.now() < end)
      throw new AwsError('ThrottlingException', 'Throughput exceeds the current capacity.')
    return next()
  })
  await writer.commit(...Array.from({ length: 20 }, () => writer.event()))
  await advanceTo(cloud, end - 10 * SECOND)
  for (const { eventId } of writer.written) expect(tracker.causes(eventId).failedMarks).toBe(1)
  await tracker.kill(relay)
  await cloud.clock.advance('2m')
  expect(await expectDuplicatesExplained(setup)).toBe(20)
})

it('a killed relay repeats the events that it had in flight, once for each kill', async () => {
  const setup = await setUp(2)
  const { cloud, writer, tracker, relay } = setup
  let kills = 0
  cloud.intercept(async (call, next) => {
    const isMark = call.operation === 'BatchExecuteStatement' && call.caller.kind === 'function'
    if (!isMark || kills === 2) return next()
    kills += 1
    await tracker.kill(relay)
    throw new ConnectionReset()
  })
  await writer.keepWriting(BUSY, 3 * SECOND)
  await cloud.clock.advance('2m')
  const duplicates = await expectDuplicatesExplained(setup)
  expect(duplicates).toBeGreaterThan(0)
  expect(kills).toBe(2)
})

// The sweeper checks the old mapping, finds it gone, and takes every row that is two minutes old. The new mapping's
// relay sends the same events as soon as it can reach EventBridge.
it('an event that the relay and the sweeper hold at the same time arrives at most twice', async () => {
  const setup = await setUp(1)
  const { cloud, writer, tracker, relay, sweeper } = setup
  const mapping = new RelayMapping(setup)
  await mapping.delete()
  await cloud.clock.advance('3m')
  await mapping.create()
  const endOutage = cloud.faults.inject({ service: 'events', caller: relay, kind: 'unavailable' })
  await writer.commit(...Array.from({ length: 20 }, () => writer.event()))
  // The sweeper takes a row after two minutes.
  await cloud.clock.advance('2m')
  let hasRelayStarted = false
  cloud.intercept(async (call, next) => {
    const isSweeper = call.caller.name === cloud.logicalId(sweeper)
    if (call.operation === 'BatchGetItem' && call.caller.name === cloud.logicalId(relay))
      hasRelayStarted = true
    // The relay's outage ends just as a sweep sends the events.
    if (call.operation === 'PutEvents' && isSweeper && sentEventIds(call).length > 0) endOutage()
    return next()
  })
  for (let second = 0; second < 60 && !hasRelayStarted; second += 1) await cloud.clock.advance(SECOND)
  await Promise.all([cloud.invoke(sweeper, {}), cloud.clock.advance('30s')])
  await cloud.clock.advance('5m')
  await expectDuplicatesExplained(setup)
  const twoWorkers = writer.written.filter(({ eventId }) => tracker.causes(eventId).twoWorkers > 0)
  expect(twoWorkers.length).toBeGreaterThan(0)
  for (const { eventId } of writer.written) expect(tracker.accepted(eventId)).toBeLessThanOrEqual(2)
})

it.each([7, 20])(
  'every duplicate has a cause when responses are lost, marks fail and workers are killed (seed %i)',
  async (seed) => {
    const setup = await setUp(2)
    const { cloud, writer, watch, tracker, relay, sweeper } = setup
    const random = seededRandom(seed)
    const begin = cloud.clock.now()
    const duringTrouble = (): boolean => cloud.clock.now() < begin + 4 * MINUTE
    // The relay hands these events over, so that the sweeper has work too.
    cloud.faults.inject({
      service: 'events',
      operation: 'PutEvents',
      caller: relay,
      kind: 'partial',
      entries: ({ Detail: detail }) => String(detail).includes('unlucky'),
      to: new Date(begin + 5 * MINUTE),
    })
    // The run has so few calls that chance alone may cause no duplicate. So the first events always lose their response.
    let hasLostResponse = false
    cloud.intercept(async (call, next) => {
      if (call.caller.kind !== 'function' || !duringTrouble()) return next()
      const roll = random()
      if (roll < 0.02) {
        if (random() < 0.5) await next()
        await tracker.kill(random() < 0.7 ? relay : sweeper)
        throw new ConnectionReset()
      }
      if (call.operation === 'PutEvents' && (roll < 0.15 || !hasLostResponse)) {
        hasLostResponse ||= sentEventIds(call).length > 0
        await next()
        throw new ConnectionReset()
      }
      // Every second minute, the same half of the marks fail. Their batch is retried, and includes the marked half.
      if (
        call.operation === 'BatchExecuteStatement' &&
        Math.floor((cloud.clock.now() - begin) / MINUTE) % 2 === 1
      )
        return failStatements(call, next, (statement) => /[0-7]$/.test(markedId(statement) ?? ''))
      return next()
    })
    for (let minute = 0; minute < 4; minute += 1) {
      await writer.keepWriting(BUSY, SECOND)
      await writer.commit(writer.event('unlucky'), writer.event('unlucky'))
      await advanceTo(cloud, begin + (minute + 1) * MINUTE)
    }
    await cloud.clock.advance('35m')
    expect(await expectDuplicatesExplained(setup)).toBeGreaterThan(0)
    expect(watch.sentBy(sweeper).size).toBeGreaterThan(0)
  },
)

type Statement = Readonly<Record<string, unknown>>

/** Throttles the matching statements of a BatchExecuteStatement, and executes the others. */
async function failStatements(
  { input }: ApiCall,
  next: Next,
  fails: (statement: Statement) => boolean,
): Promise<GatewayResponse> {
  const statements: readonly Statement[] = Array.isArray(input['Statements']) ? input['Statements'] : []
  const passing = statements.filter((statement) => !fails(statement))
  if (passing.length === statements.length) return next()
  const results: unknown[] = []
  if (passing.length > 0) {
    const response = await next({ ...input, Statements: passing })
    const { Responses } = JSON.parse(response.body.toString()) as { readonly Responses?: readonly unknown[] }
    // The whole call failed.
    if (Responses === undefined) return response
    results.push(...Responses)
  }
  const throttled = {
    Error: { Code: 'ThrottlingError', Message: 'Throughput exceeds the current capacity.' },
  }
  return jsonResponse({
    Responses: statements.map((statement) => (fails(statement) ? throttled : results.shift())),
  })
}

it('a relay that is killed halfway through its marks does not repeat the events that it had marked', async () => {
  const setup = await setUpOutboxCloud()
  const { cloud, outbox, ledger, relay } = setup
  let marked: Promise<unknown> | undefined
  let kills = 0
  let killed = 0
  cloud.intercept(async (call, next) => {
    if (call.operation !== 'BatchExecuteStatement' || kills > 0) return next()
    if (marked === undefined) {
      marked = next()
      await marked
      // The first 25 rows are marked, but the process dies before it gets the response.
      return call.idle(() => new Promise(() => undefined))
    }
    await marked
    if (kills > 0) return next()
    kills += 1
    await cloud.kill(relay)
    killed += 1
    return call.idle(() => new Promise(() => undefined))
  })

  // One aggregate uses one shard, and a batch of 60 rows needs three calls to mark them.
  const events = Array.from({ length: 60 }, (_, index) =>
    thingHappened.create({ aggregateId: 'one', aggregateVersion: 1, data: { text: String(index) } }),
  )
  await outbox.transact((tx) => tx.publish(...events))
  for (const { eventId } of events) ledger.acknowledge(eventId)
  await untilAllPublished(setup)
  await ledger.arrived(published(cloud).length)

  const { lost, altered, duplicates } = ledger.balance()
  expect(killed).toBe(1)
  expect({ lost, altered }).toEqual({ lost: [], altered: [] })
  expect(duplicates).toBeLessThanOrEqual(60 - 25)
})
