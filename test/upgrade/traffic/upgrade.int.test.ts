// Each version leaves every kind of unfinished work, and the other version finishes it. The constructs, the outbox's
// functions, the app's functions and the commands all come from the version that is deployed.

import { expect, it } from 'vitest'
import { useShortPolls } from '../../../cli/test/commands/erase/short-polls.js'
import { runVerifier } from '../../../cli/test/verifier/run.js'
import { CONSUMERS, type Request } from './definitions.js'
import {
  expectPending,
  expectRecordsRead,
  leaveSecondRun,
  runAgainAfterUpgrade,
  runAgainBeforeUpgrade,
} from './second-runs.js'
import { isNoteTable, type ReleasedApp, ROUNDS, setUpReleasedApp, type Version } from './set-up.js'
import { STACKS } from './stacks.js'

useShortPolls()

const MINUTE = 60_000
const DAY = 1_440 * MINUTE
const HOLDS_DATA = /^AWS::(DynamoDB::(Global)?Table|S3::Bucket|SQS::Queue)$/

/** Returns the last request and its event's ID. Each aggregate's name begins with `round`. */
async function leaveWork({ cloud, write, queued, effectsOf }: ReleasedApp, round: string) {
  const first = (name: string, more?: Partial<Request>) =>
    write({ aggregateId: `${round}-${name}`, aggregateVersion: 1, ...more })
  const inMinutes = (minutes: number) => cloud.clock.now() + minutes * MINUTE
  const putEvents = { service: 'events', operation: 'PutEvents', kind: 'partial', entries: [0] } as const

  // After two weeks, the dead letters are in the consumers' buckets. The event is in the archive, if there is one.
  await first('kept', { rejectedUntil: inMinutes(5) })
  await cloud.clock.advance('1m')
  await cloud.clock.skip('15d')
  expect(await queued()).toEqual({})

  const repair = cloud.faults.inject({ ...putEvents, code: 'MalformedDetail' })
  await first('undeliverable')
  await cloud.clock.advance('10s')
  repair()
  // The other version has to move this aggregate's position.
  await first('continued')
  await first('rejected', { rejectedUntil: inMinutes(1) })
  await first('failing', { failsUntil: inMinutes(4) })
  await first('held', { aggregateVersion: 2 })
  await write({ aggregateId: `${round}-scheduled`, availableAt: inMinutes(4) })
  await cloud.clock.advance('30s')
  // The sweeper has to send this one again.
  const restore = cloud.faults.inject({ ...putEvents, code: 'InternalFailure' })
  const request = { aggregateId: `${round}-retried`, aggregateVersion: 1 }
  const eventId = await write(request)
  await cloud.clock.advance('20s')
  restore()

  expect(await queued()).toEqual({
    OutboxDeadLetterQueue: 1,
    LedgerQueue: 2,
    LedgerDeadLetterQueue: 1,
    OutboxMailQueue: 1,
    OutboxMailDeadLetterQueue: 1,
    OutboxTotalsQueue: 1,
    OutboxTotalsDeadLetterQueue: 1,
  })
  expect(await effectsOf('Totals')).not.toHaveProperty(request.aggregateId)
  return { request, eventId }
}

async function finishWork({ cloud, write, command }: ReleasedApp, round: string): Promise<void> {
  await write({ aggregateId: `${round}-held`, aggregateVersion: 1 })
  await write({ aggregateId: `${round}-continued`, aggregateVersion: 2 })
  await cloud.clock.advance('10m')
  expect(await command('redrive', '--all', '--yes')).toContain('1 redriven')
  for (const consumer of CONSUMERS)
    expect(await command('redrive', '--consumer', consumer, '--all', '--include-old', '--yes')).toContain(
      '2 redriven',
    )
  await cloud.clock.advance('2m')
}

async function expectEachEffectOnce(app: ReleasedApp, when: string): Promise<void> {
  for (const consumer of CONSUMERS) {
    const expected: Record<string, number[]> = {}
    for (const { aggregateId, aggregateVersion = 0 } of app.written.values())
      if (consumer !== 'Ledger' || aggregateVersion > 0)
        expected[aggregateId] = [...(expected[aggregateId] ?? []), aggregateVersion].sort(ascending)
    for (const [aggregateId, consumers] of app.secondRuns)
      if (consumers.includes(consumer)) expected[aggregateId]?.unshift(1)
    const effects = await app.effectsOf(consumer)
    // Only the ledger has an order.
    if (consumer !== 'Ledger') for (const versions of Object.values(effects)) versions.sort(ascending)
    expect(effects, `${consumer} ${when}`).toEqual(expected)
  }
  expect(await app.countedEvents()).toBe(app.written.size)
  expect(await app.queued(), when).toEqual({})
}

const ascending = (one: number, other: number): number => one - other

/** Fails if the deployment has replaced or removed a resource that holds data. A rollback may remove the notes. */
async function deploy(app: ReleasedApp, version: Version): Promise<void> {
  const changes = await app.deployUnderTraffic(version)
  const losses = changes.filter(
    ({ type, action, logicalId }) =>
      HOLDS_DATA.test(type) &&
      !['created', 'updated'].includes(action) &&
      !(action === 'deleted' && isNoteTable(logicalId)),
  )
  expect(losses, version.name).toEqual([])
}

/** Today's consumers each note the round's failing event at its next try, whichever version had its first. */
async function expectNotes(app: ReleasedApp, round: string): Promise<void> {
  expect(await app.notedAggregates(), `notes of the ${round}`).toEqual(
    CONSUMERS.map(() => `${round}-failing`),
  )
}

/** The inboxes know every event, whichever version has handled or archived it. */
async function expectHarmlessReplay(app: ReleasedApp, hasArchive: boolean, round: string): Promise<void> {
  const range = hasArchive ? ['--from', 'both', '--since', '40d'] : ['--from', 'rows', '--since', '1d']
  const [, sent] = / (\d+) sent/.exec(await app.command('replay', ...range, '--yes')) ?? []
  expect(Number(sent)).toBe(app.writtenSince(hasArchive ? 0 : app.cloud.clock.now() - DAY))
  await app.cloud.clock.advance('5m')
  await expectEachEffectOnce(app, `after the replay that follows the ${round}`)
}

/** The hourly check must account for the events of both versions. */
async function expectQuietCheck({ cloud, countIndexed }: ReleasedApp): Promise<void> {
  expect(await runVerifier(cloud)).toMatchObject({ missing: 0, completed: true })
  expect(await countIndexed()).toBeGreaterThan(0)
}

it.each(STACKS)(
  '$name is upgraded and rolled back under traffic, and no effect is lost or repeats unasked',
  async (stack) => {
    const app = await setUpReleasedApp(stack)
    const hasArchive = app.cloud
      .resources('AWS::S3::Bucket')
      .some(({ logicalId }) => logicalId.includes('Archive'))

    await runAgainBeforeUpgrade(app)
    for (const [round, version] of ROUNDS) {
      const startedAt = app.cloud.clock.now()
      const { request, eventId } = await leaveWork(app, round)
      const range = { since: startedAt, until: app.cloud.clock.now() }
      if (round === 'rollback') await expectNotes(app, round)
      const pending = round === 'rollback' ? await leaveSecondRun(app) : undefined
      await deploy(app, version)
      if (pending !== undefined) await expectPending(app)
      if (round === 'upgrade') {
        // The failing event's longest wait so far is 80 seconds.
        await app.cloud.clock.advance('100s')
        await expectNotes(app, round)
      }
      const repeat = await app.cloud.invoke('Shop/WriterFunction', request)
      expect(repeat, round).toMatchObject({ kind: 'success', payload: eventId })
      await finishWork(app, round)
      if (pending === undefined) await runAgainAfterUpgrade(app, `${round}-continued`, range)
      else await expectRecordsRead(app, pending)
      expect(await app.notedAggregates(), `notes after the ${round}`).toEqual([])
      await app.command('doctor')
      await expectEachEffectOnce(app, `after the ${round}`)
      await expectHarmlessReplay(app, hasArchive, round)
      if (stack.hasHourlyCheck) await expectQuietCheck(app)
      else expect(await app.countIndexed(), `rows in the index after the ${round}`).toBe(0)
    }
  },
)
