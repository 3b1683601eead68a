// The parts of the story in which `replay --again` meets the last release: its stack, its inbox records and its commands.
// `Mail` has outside effects, and `Totals` has transactions and a FIFO queue.

import { expect } from 'vitest'
import { dropTimers } from '../../../cli/commands/drop/dropped-timers.js'
import { DEFAULT_KEYS } from '../../../lib/environment.js'
import { REPLAY_PREFIX } from '../../../lib/store/layout.js'
import { type ReleasedApp, released, today } from './set-up.js'

const OUTBOX_TABLE = 'Shop/Outbox/Table'
const UNORDERED = ['Mail', 'Totals']
const PENDING = 'rollback-again'

const iso = (time: number): string => new Date(time).toISOString()

/** Runs today's command, whichever version is deployed. */
function runAgain({ runCommand }: ReleasedApp, consumer: string, aggregateId: string, { since, until }) {
  const choice = ['--aggregate', `Thing/${aggregateId}`, '--since', iso(since), '--until', iso(until)]
  return runCommand(today, 'replay', '--to', consumer, '--again', ...choice, '--yes')
}

const SENT_ONE = { code: 0, output: expect.stringContaining(' 1 sent') }

/** Writes an aggregate's first event. Returns its ID, and the range in which it was handled. */
async function handleOnce({ cloud, write }: ReleasedApp, aggregateId: string, more = {}) {
  // The last release's record of an outside effect gives its time only to the second.
  const since = cloud.clock.now() - 1_000
  const eventId = String(await write({ aggregateId, aggregateVersion: 1, ...more }))
  await cloud.clock.advance('10s')
  return { eventId, since, until: cloud.clock.now() }
}

async function versionsOf(app: ReleasedApp, aggregateId: string) {
  const effects = await Promise.all(UNORDERED.map((consumer) => app.effectsOf(consumer)))
  return effects.map((byAggregate) => byAggregate[aggregateId])
}

/** The last release's on-call role may replace an inbox's record, but may not delete one. */
export async function runAgainBeforeUpgrade(app: ReleasedApp): Promise<void> {
  const aggregateId = 'undeployed'
  const range = await handleOnce(app, aggregateId)
  const inbox = await app.itemsIn('Shop/Effects', 'INBOX#')
  expect(await runAgain(app, 'Totals', aggregateId, range)).toEqual({
    code: 1,
    output: expect.stringContaining('outbox.grantOnCall'),
  })
  expect(await app.itemsIn('Shop/Effects', 'INBOX#'), 'after the refused second run').toEqual(inbox)

  expect(await runAgain(app, 'Mail', aggregateId, range)).toEqual(SENT_ONE)
  await app.cloud.clock.advance('10s')
  expect(await versionsOf(app, aggregateId)).toEqual([[1, 1], [1]])
  app.secondRuns.set(aggregateId, ['Mail'])
}

/** The last release has handled the aggregate's version 1 in this range, and today's code its version 2 since. */
export async function runAgainAfterUpgrade(app: ReleasedApp, aggregateId: string, range): Promise<void> {
  for (const consumer of UNORDERED)
    expect(await runAgain(app, consumer, aggregateId, range)).toEqual(SENT_ONE)
  await app.cloud.clock.advance('10s')
  expect(await versionsOf(app, aggregateId)).toEqual(UNORDERED.map(() => [1, 2, 1]))
  app.secondRuns.set(aggregateId, UNORDERED)
}

/** Leaves a second run that fails for three minutes, the record of a command that has stopped, and a drop of timers. */
export async function leaveSecondRun(app: ReleasedApp) {
  const { cloud, documents } = app
  const now = cloud.clock.now()
  const handled = await handleOnce(app, PENDING, { failsFrom: now + 10_000, failsUntil: now + 180_000 })

  const operation = 'SendMessageBatch'
  const allow = cloud.faults.inject({ service: 'sqs', operation, kind: 'error', code: 'AccessDenied' })
  expect(await runAgain(app, 'Mail', PENDING, handled)).toMatchObject({ code: 1 })
  allow()
  const records = await app.itemsIn(OUTBOX_TABLE, REPLAY_PREFIX)
  const stopped = records.find(
    ({ outboxReplay: record }) =>
      record?.state === 'failed' && record.plan.again?.since === iso(handled.since),
  )
  const { id: stoppedId, outbox: name } =
    stopped?.['outboxReplay'] ?? expect.unreachable('No replay has stopped')

  for (const consumer of UNORDERED) expect(await runAgain(app, consumer, PENDING, handled)).toEqual(SENT_ONE)
  await cloud.clock.advance('2s')
  app.secondRuns.set(PENDING, UNORDERED)

  // The command would first need a deployment that takes a type away, so this is only its last step.
  await dropTimers(
    { clients: { documents }, consumer: { name: 'Mail' }, clock: cloud.clock },
    { outbox: { name, tableName: cloud.physicalId(OUTBOX_TABLE), keys: DEFAULT_KEYS } },
    ['Renamed'],
    'arn:aws:iam::111122223333:user/operator',
  )
  return { ...handled, stoppedId }
}

export async function expectPending(app: ReleasedApp): Promise<void> {
  expect(await versionsOf(app, PENDING), 'just after the rollback').toEqual([[1], [1]])
}

/** The last release has finished the second run, and its commands work with all that `leaveSecondRun` has stored. */
export async function expectRecordsRead(app: ReleasedApp, { eventId, since, stoppedId }): Promise<void> {
  const { cloud, command, runCommand } = app
  expect(await versionsOf(app, PENDING)).toEqual(UNORDERED.map(() => [1, 1]))

  const replays = await command('replay', '--history')
  expect(replays).toMatch(new RegExp(`${stoppedId}.*Mail --again`))
  expect(replays).toContain('Totals --again')
  expect(await command('drop', '--history')).toMatch(/Renamed.*AllTimers|AllTimers.*Renamed/)
  expect(await command('history', `Thing/${PENDING}`)).toContain(eventId)
  await cloud.clock.advance('6m')
  await command('verify', '--since', iso(since))

  const before = await app.itemsIn(OUTBOX_TABLE, REPLAY_PREFIX)
  expect(await runCommand(released, 'replay', '--resume', stoppedId, '--yes')).toEqual({
    code: 1,
    output: expect.stringContaining('Mail --again'),
  })
  // A run takes the record before it sends anything.
  expect(await app.itemsIn(OUTBOX_TABLE, REPLAY_PREFIX)).toEqual(before)
}
