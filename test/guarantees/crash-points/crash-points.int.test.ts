import { Duration } from 'aws-cdk-lib'
import type { BusEvent } from 'serverless-outbox/local'
import { expect, it } from 'vitest'
import { RELAY, setUpOutboxCloud } from '../../support/cloud/outbox-cloud.js'
import { published } from '../calls.js'
import { IN_COMMIT_ORDER } from '../set-up.js'
import { Crasher } from './crasher.js'
import { BROKEN, bundleWriter, Scenario } from './scenario.js'

const LONG = process.env['OUTBOX_LONG_TESTS'] !== undefined

/** Each of the relay's writes, and how to recognise its label. A row's steps differ in the attributes that they set. */
const RELAY_WRITES = {
  'sending the events': /^PutEvents events$/,
  'marking a row as published': /^BatchExecuteStatement .*obPublishedAt/,
  'marking a row as dead': /^BatchExecuteStatement .*obDiedAt/,
  'sending a notice': /^SendMessage$/,
  'marking a notice as sent': /^BatchExecuteStatement obShard$/,
}

/** Every run of this test kills the relay at these points. */
const REQUIRED_RELAY_CRASHES = [
  { when: 'before', step: 'reading the rows', pattern: /^BatchGetItem$/ },
  { when: 'before', step: 'checking the bus', pattern: /^DescribeEventBus$/ },
  ...Object.entries(RELAY_WRITES).flatMap(([step, pattern]) =>
    ['before', 'after'].map((when) => ({ when, step, pattern })),
  ),
]

it(`a function that is killed just before or after ${LONG ? 'any of its calls' : 'its first call of each kind'} loses no event`, {
  timeout: 3_600_000,
}, async ({ annotate }) => {
  const setup = await setUpOutboxCloud(
    () => ({ sweeper: { interval: Duration.minutes(5) } }),
    {},
    // With one shard in commit order, a call's number means the same in each run.
    { streams: { shards: 1, recordsPerShard: 0, ...IN_COMMIT_ORDER } },
    await bundleWriter(),
  )
  const { cloud, ledger } = setup
  const crasher = new Crasher(cloud)
  const scenario = new Scenario(setup)
  const duplicatesSoFar = async (): Promise<number> => {
    await ledger.complete()
    // Waits for the duplicates too.
    await ledger.arrived(published(cloud).length)
    return ledger.balance().duplicates
  }

  // The first run has cold starts. The second is like the later runs, so its calls become the crash points.
  for (let run = 0; run < 2; run += 1) {
    crasher.startRun()
    await scenario.run()
  }
  expect(await duplicatesSoFar()).toBe(0)
  const points = LONG ? crasher.allPoints() : crasher.samplePoints()

  let before = 0
  let reversals = 0
  const missed: unknown[] = []
  const tooManyDuplicates: unknown[] = []
  const outOfOrder: unknown[] = []
  for (const point of points) {
    const crash = crasher.startRun(point)
    const publishedBefore = published(cloud).length
    const { orderedAggregate } = await scenario.run()
    const after = await duplicatesSoFar()
    if (!crash.hasHappened()) missed.push(point)
    if (after - before > crash.bound())
      tooManyDuplicates.push({ ...point, duplicates: after - before, bound: crash.bound() })
    before = after
    const order = firstVersions(published(cloud).slice(publishedBefore))
    if (!isAscending(order.get(orderedAggregate) ?? [])) outOfOrder.push(point)
    reversals += [...order.values()].filter((versions) => !isAscending(versions)).length
  }
  const { lost, phantom, altered } = ledger.balance()
  const problems = { lost, phantom, altered, tooManyDuplicates, outOfOrder }
  expect(problems, JSON.stringify(problems)).toEqual({
    lost: [],
    phantom: [],
    altered: [],
    tooManyDuplicates: [],
    outOfOrder: [],
  })
  // The split of records into batches is random, so a run may not make every call.
  expect(missed.length, JSON.stringify(missed)).toBeLessThanOrEqual(points.length / 10)
  const relayCrashes = points.filter(
    (point) => point.functionId === cloud.logicalId(RELAY) && !missed.includes(point),
  )
  const untried = REQUIRED_RELAY_CRASHES.filter(
    ({ when, pattern }) => !relayCrashes.some((crash) => crash.when === when && pattern.test(crash.label)),
  )
  expect(untried.map(({ when, step }) => `${when} ${step}`)).toEqual([])
  expect(cloud.logLines().filter((line) => line.includes(BROKEN))).toEqual([])
  await annotate(
    `${points.length - missed.length} crashes, ${before} duplicates, ${reversals} aggregates out of order`,
  )
})

function isAscending(versions: readonly number[]): boolean {
  return versions.every((version, place) => place === 0 || version >= (versions[place - 1] ?? 0))
}

/** Returns each aggregate's versions, in the order in which their events were first accepted. */
function firstVersions(events: readonly BusEvent[]): ReadonlyMap<string, readonly number[]> {
  const known = new Set<string>()
  const versions = new Map<string, number[]>()
  for (const { detailText } of events) {
    const { eventId, aggregateId, aggregateVersion } = JSON.parse(detailText).metadata
    if (aggregateVersion === undefined || known.has(eventId)) continue
    known.add(eventId)
    versions.set(aggregateId, [...(versions.get(aggregateId) ?? []), aggregateVersion])
  }
  return versions
}
