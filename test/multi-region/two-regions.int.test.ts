import { mkdtemp, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { App, Duration } from 'aws-cdk-lib'
import type { OutboxEvent } from 'serverless-outbox'
import { afterAll, beforeEach, expect, it, vi } from 'vitest'
import { systemClock } from '../../lib/util/clock.js'
import { runCli } from '../support/cli/run-cli.js'
import { editRow, type Row, readRows } from '../support/cloud/rows.js'
import { thingHappened } from '../support/events.js'
import { ordersApp } from './orders-app.js'
import { type RegionCloud, regionCloud } from './region-cloud.js'
import { Replication } from './replication.js'

// Dozens of sweeps in each.
vi.setConfig({ testTimeout: 120_000 })

const folder = await mkdtemp(join(tmpdir(), 'outbox-regions-'))
// On AWS a function's runtime has the SDK; here whatever lies above the assembly.
await symlink(resolve('node_modules'), join(folder, 'node_modules'))
const outdir = join(folder, 'cdk.out')
const app = new App({ outdir, context: { 'aws:cdk:enable-path-metadata': true } })
// Patience as short as may be: then the sweeper takes fresh rows after 16 minutes.
ordersApp(app, '111122223333', {
  relay: { maxRecordAge: Duration.minutes(1) },
  retry: { backoffCap: Duration.minutes(2) },
  sweeper: { interval: Duration.minutes(4) },
})
app.synth()

const us = await regionCloud(outdir, 'us-east-1')
const eu = await regionCloud(outdir, 'eu-west-1')
const regions = [us, eu] as const
const replication = new Replication(us, eu)
const now = vi.spyOn(systemClock, 'now').mockImplementation(() => us.cloud.clock.now())

afterAll(async () => {
  now.mockRestore()
  vi.unstubAllEnvs()
  await Promise.all(regions.map(({ stop }) => stop()))
  await rm(folder, { recursive: true })
})

beforeEach(() => {
  for (const { cloud } of regions) cloud.faults.clear()
})

async function advance(duration: string): Promise<void> {
  for (const { cloud } of regions) await cloud.clock.advance(duration)
}

interface Written extends OutboxEvent {
  readonly in: RegionCloud
}

/** Commits an event together with its aggregate. */
async function write(where: RegionCloud, text: string, inMinutes?: number): Promise<Written> {
  const availableAt =
    inMinutes === undefined ? undefined : new Date(where.cloud.clock.now() + inMinutes * 60_000)
  const event = thingHappened.create({ aggregateId: text, data: { text }, availableAt })
  await where.outbox.transact((tx) => {
    tx.put({ Item: { pk: `THING#${text}`, sk: 'THING', writtenIn: where.region } })
    tx.publish(event)
  })
  return { ...event, in: where }
}

/** Commits one that somebody broke; gives what it should have said. */
async function writeBroken(where: RegionCloud, text: string): Promise<{ event: Written; whole: unknown }> {
  const event = thingHappened.create({ aggregateId: text, data: { text } })
  const [item] = await where.outbox.batch().add(event).items()
  await where.outbox.transact((tx) => tx.put({ Item: { ...item?.Put?.Item, obDetail: 'broken' } }))
  return { event: { ...event, in: where }, whole: item?.Put?.Item?.['obDetail'] }
}

async function rowOf(where: RegionCloud, { eventId }: OutboxEvent): Promise<Row | undefined> {
  return (await readRows(where)).find(({ sk }) => sk === eventId)
}

async function sorted(where: RegionCloud): Promise<readonly Row[]> {
  const name = ({ pk, sk }: Row): string => `${pk} ${sk}`
  return (await readRows(where)).sort((a, b) => (name(a) < name(b) ? -1 : 1))
}

const times = (event: OutboxEvent): readonly number[] => regions.map(({ published }) => published(event))
const once = ({ in: where }: Written): readonly number[] => regions.map((one) => (one === where ? 1 : 0))

function relays(): readonly number[] {
  return regions.map(({ cloud, stack }) => cloud.invocations(`${stack}/Outbox/Relay`).length)
}

function outage({ cloud }: RegionCloud): () => void {
  return cloud.faults.inject({ service: 'events', operation: 'PutEvents', kind: 'unavailable' })
}

/** EventBridge fails on the events whose texts begin so, one by one. */
function failing({ cloud }: RegionCloud, ...texts: readonly string[]): () => void {
  return cloud.faults.inject({
    service: 'events',
    operation: 'PutEvents',
    kind: 'partial',
    entries: ({ Detail }) => texts.some((text) => String(Detail).includes(`"${text}`)),
    code: 'InternalFailure',
  })
}

async function outboxIn({ cloud, stack, region }: RegionCloud, ...args: string[]): Promise<string> {
  const { accessKeyId, secretAccessKey } = cloud.clientConfig.credentials
  vi.stubEnv('AWS_ACCESS_KEY_ID', accessKeyId)
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', secretAccessKey)
  const flags = ['--stack', stack, '--endpoint-url', cloud.endpoint, '--region', region]
  const { code, out, error } = await runCli([...args, ...flags])
  return code === 0 ? out : `exit ${code}: ${out}${error}`
}

it('each Region delivers what was written there, once, however its changes reach the other one', async () => {
  const stops = [outage(us), failing(us, 'handed over'), failing(eu, 'handed over')]
  const events: Written[] = []
  for (const where of regions) {
    events.push(await write(where, 'both'), await write(where, `own ${where.region}`))
    events.push(
      await write(where, `handed over ${where.region}`),
      await write(where, `later ${where.region}`, 22),
    )
  }
  const { event: dead, whole } = await writeBroken(eu, 'dies')
  // Us is down: its fresh rows reach the other Region, and are old enough for any sweeper there.
  await replication.exchange()
  await advance('20m')
  const fromUs = events.filter(({ in: where }) => where === us)
  expect(fromUs.map(times)).toEqual(fromUs.map(() => [0, 0]))
  expect(await rowOf(us, dead)).toMatchObject({
    obStatus: 'DEAD',
    obShard: expect.stringMatching(/^D#eu-west-1#/),
  })
  for (const stop of stops) stop()

  // Here, marks and hand-overs come in one; the item that both wrote has one last writer.
  await advance('5m')
  await replication.exchange({ coalesce: true })
  await editRow(eu, dead, { obDetail: whole })
  expect(await outboxIn(us, 'redrive', '--all', '--yes')).toContain('0 redriven')
  expect(await outboxIn(eu, 'redrive', '--all', '--yes')).toContain('1 redriven')
  await advance('10m')
  const invoked = relays()
  await replication.exchange()
  await advance('5m')
  expect(relays(), 'what another Region did is nothing to a relay').toEqual(invoked)

  for (const event of [...events, dead]) expect([event.data, times(event)]).toEqual([event.data, once(event)])
  const rows = await sorted(us)
  expect(await sorted(eu)).toEqual(rows)
  const ofOutbox = rows.filter(({ pk }) => String(pk).startsWith('OUTBOX#'))
  expect(ofOutbox.map(({ obStatus, obShard }) => [obStatus, obShard])).toEqual(
    [...events, dead].map(() => ['PUBLISHED', undefined]),
  )
})

it('the rows of a lost Region go out from another one; when it is back, each at most once more', async () => {
  const stopEu = outage(eu)
  const sent = await write(eu, 'sent')
  const waiting = [await write(eu, 'waiting 1'), await write(eu, 'waiting 2')]
  const retried = await write(eu, 'retried')
  const scheduled = await write(eu, 'scheduled', 12)
  const { event: dead } = await writeBroken(eu, 'dead')
  await replication.exchange()
  stopEu()
  const stop = failing(eu, 'waiting', 'retried')
  await eu.cloud.clock.advance('3m')
  // It delivers one and marks it, hands others over, lets one die and tells of it; not all of that gets out before it is lost.
  const ofWaiting = waiting.map(({ eventId }) => eventId)
  await replication.from(eu, { late: [sent.eventId, ...ofWaiting] })
  const unseen = await write(eu, 'never replicated')
  const inUs = (await readRows(us)).filter(({ obShard }) => String(obShard).includes('#eu-west-1#'))
  expect(inUs.map(({ obShard }) => String(obShard).slice(0, 1)).sort()).toEqual([
    'D',
    'P',
    'P',
    'P',
    'R',
    'S',
  ])
  expect(times(sent)).toEqual([0, 1])

  await us.cloud.clock.advance('4m')
  expect(await outboxIn(us, 'status')).toMatch(/\npending +0\n/)
  expect(await outboxIn(us, 'takeover', '--from', 'us-east-1', '--yes')).toContain(
    'exit 1: Expected `--from`',
  )
  const before = await sorted(us)
  expect(await outboxIn(us, 'takeover', '--from', 'eu-west-1')).toContain(
    'Nothing was done, because there is no terminal',
  )
  expect(await outboxIn(us, 'takeover', '--from', 'eu-west-1', '--dry-run')).toContain(
    'Rows owned by eu-west-1: 4 pending (1 retrying), 1 scheduled, 1 dead (0 notices unsent), 0 waiting for archive',
  )
  expect(await sorted(us)).toEqual(before)
  const report = JSON.parse(await outboxIn(us, 'takeover', '--from', 'eu-west-1', '--yes', '--json'))
  expect(report).toMatchObject({
    ...{ from: 'eu-west-1', to: 'us-east-1', lost: 0, failed: 0, isWhole: true, atMostTwice: 5 },
    taken: { pending: 4, retrying: 1, scheduled: 1, dead: 1, noticesWaiting: 0, waitingForArchive: 0 },
  })
  const again = await outboxIn(us, 'takeover', '--from', 'eu-west-1', '--yes')
  expect(again).toMatch(/^exit 1: .*: 0 pending .*Nothing was found: no waiting row /s)
  expect(await outboxIn(us, 'status')).toMatch(/\npending +4, .*\nretrying +4\nscheduled +1\ndead +1\n/)
  await us.cloud.clock.advance('5m')
  for (const event of [sent, ...waiting, retried]) expect(us.published(event)).toBe(1)
  expect(us.published(scheduled)).toBe(0)

  // It is back, and works before anything reaches it; then all that was under way arrives, late.
  stop()
  await advance('14m')
  await replication.exchange({ coalesce: true })
  await replication.exchange()
  await advance('8m')

  const taken = [sent, ...waiting, retried, scheduled]
  expect(taken.map(times)).toEqual(taken.map(() => [1, 1]))
  expect(taken).toHaveLength(report.atMostTwice)
  expect(times(unseen)).toEqual([0, 1])
  const rows = await sorted(us)
  expect(await sorted(eu)).toEqual(rows)
  for (const event of [...taken, unseen])
    expect(rows.find(({ sk }) => sk === event.eventId)).toMatchObject({ obStatus: 'PUBLISHED' })
  expect(await rowOf(eu, dead)).toMatchObject({
    obStatus: 'DEAD',
    obShard: expect.stringMatching(/^D#us-east-1#/),
  })
})

it('what another Region has taken over, and not delivered yet, is no fault to the one that is back', async () => {
  const relay = `${eu.stack}/Outbox/Relay`
  const stopEu = eu.cloud.faults.inject({
    service: 'dynamodb',
    operation: 'BatchGetItem',
    caller: relay,
    kind: 'unavailable',
  })
  const stopUs = outage(us)
  const events = [await write(eu, 'taken early'), await write(eu, 'taken late')]
  const unseen = await write(eu, 'not taken')
  await replication.from(eu, { late: [unseen.eventId] })
  expect(await outboxIn(us, 'takeover', '--from', 'eu-west-1', '--yes')).toContain(': 2 pending (0 retrying)')
  // The takeover reaches it before its relay can look.
  await replication.exchange({ coalesce: true })
  for (const event of events)
    expect(await rowOf(eu, event)).toMatchObject({
      obStatus: 'PENDING',
      obShard: expect.stringMatching(/^R#us-east-1#/),
    })
  stopEu()
  await eu.cloud.clock.advance('5m')
  expect(events.map(times)).toEqual([
    [0, 0],
    [0, 0],
  ])
  expect(times(unseen)).toEqual([0, 1])
  expect(await eu.cloud.metrics({ name: 'RecordsUnreadable' })).toEqual([])
  expect(eu.cloud.logLines(relay).filter((line) => line.includes('nobody owns it'))).toEqual([])
  expect(await outboxIn(eu, 'doctor')).toMatch(/\nok +stray rows /)

  stopUs()
  await us.cloud.clock.advance('5m')
  expect(events.map(times)).toEqual([
    [1, 0],
    [1, 0],
  ])
})
