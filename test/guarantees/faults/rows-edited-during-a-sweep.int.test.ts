import { DeleteCommand, PutCommand } from '@aws-sdk/lib-dynamodb'
import { Duration } from 'aws-cdk-lib'
import { expect, it } from 'vitest'
import { SWEEPER, setUpOutboxCloud } from '../../support/cloud/outbox-cloud.js'
import { moveNotices } from '../../support/cloud/queues.js'
import { editRow, readRows } from '../../support/cloud/rows.js'
import { isClaim, published, sendsEvents } from '../calls.js'
import { expectEachArrivedOnce, writeDueEvents } from '../set-up.js'

type Edits = Readonly<Record<string, Readonly<Record<string, unknown>>>>

const setUp = () => setUpOutboxCloud(() => ({ sweeper: { interval: Duration.hours(1) } }))

/** Runs the change only once. Every caller waits until it is done. */
function once(change: () => Promise<void>): () => Promise<void> {
  let changed: Promise<void> | undefined
  return () => {
    changed ??= change()
    return changed
  }
}

it('rows that are edited while they wait for the sweeper are delivered if possible, and otherwise after a repair', async () => {
  const setup = await setUp()
  const { cloud, ledger, documents, tableName: TableName } = setup
  const inAnHour = new Date(cloud.clock.now() + 60 * 60_000).toISOString()
  const harmless: Edits = {
    'an invalid sequence': { obSeq: 'x' },
    'an invalid trace header': { obTrace: 'Root=nonsense' },
    'invalid counts': { obAttempts: 'many', obDeaths: -1, obClaims: 'x' },
    'an invalid failure time': { obFailedAt: 'yesterday' },
    'due long ago': { obDue: '2020-01-01T00:00:00.000Z#0badcafe' },
    'another shard': { obShard: `S#${cloud.region}#31` },
    'handed over': { obShard: `R#${cloud.region}#00` },
  }
  const fatal: Edits = {
    'a detail that is not JSON': { obDetail: 'no JSON' },
    'no detail': { obDetail: undefined },
    'a type that is too long': { obType: 'x'.repeat(129) },
    'a binary type': { obType: Uint8Array.of(1) },
    'a source reserved for AWS': { obSource: 'aws.s3' },
    'an invalid time': { obTime: 'yesterday' },
  }
  const waiting: Edits = { 'due in an hour': { obDue: inAnHour } }
  const unknownStatus: Edits = { 'an unknown status': { obStatus: 'pending' } }
  const edits: Edits = { ...harmless, ...fatal, ...waiting, ...unknownStatus }
  const events = await writeDueEvents(setup, [...Object.keys(edits), 'moved to another key', 'no edit'])
  const original = await readRows(setup)
  for (const event of events) {
    const edit = edits[event.aggregateId]
    if (edit !== undefined) await editRow(setup, event, edit)
  }
  const moved = original.find(({ pk }) => String(pk).endsWith('moved to another key'))
  await documents.send(new DeleteCommand({ TableName, Key: { pk: moved?.['pk'], sk: moved?.['sk'] } }))
  await documents.send(
    new PutCommand({ TableName, Item: { ...moved, pk: 'OUTBOX#Thing#moved', sk: 'moved' } }),
  )

  const missing = (): string[] =>
    events.flatMap(({ aggregateId, eventId }) =>
      ledger.balance().lost.includes(eventId) ? [aggregateId] : [],
    )
  await cloud.invoke(SWEEPER, {})
  await cloud.quiet()
  expect(missing()).toEqual([...Object.keys(fatal), ...Object.keys(waiting), ...Object.keys(unknownStatus)])
  const dead = (await readRows(setup)).filter(({ obStatus }) => obStatus === 'DEAD')
  expect(dead).toHaveLength(Object.keys(fatal).length)
  for (const row of dead)
    expect(row).toMatchObject({ obShard: expect.stringMatching(/^D#/), obDeaths: 1, obAttempts: 1 })
  expect(
    cloud.logLines(SWEEPER).filter((line) => line.includes('A due row cannot be processed')),
  ).toHaveLength(1)

  // Repairs the rows by restoring what was committed.
  for (const event of events) {
    const row = original.find(({ sk }) => sk === event.eventId)
    const { obDetail, obType, obSource, obTime } = row ?? {}
    if (event.aggregateId in fatal) await editRow(setup, event, { obDetail, obType, obSource, obTime })
    if (event.aggregateId in unknownStatus) await editRow(setup, event, { obStatus: 'PENDING' })
  }
  await moveNotices(setup)
  await cloud.clock.advance('5m')
  await cloud.invoke(SWEEPER, {})
  await cloud.quiet()
  expect(missing()).toEqual(Object.keys(waiting))
  await cloud.clock.advance('1h')
  await cloud.invoke(SWEEPER, {})
  await expectEachArrivedOnce(setup, 17)
  for (const { eventId } of events) {
    const row = original.find(({ sk }) => sk === eventId)
    expect(ledger.arrivalsOf(eventId)[0]?.body).toContain(`"detail":${String(row?.['obDetail'])}`)
  }
})

it('rows that are edited while the sweeper sends them are marked if PENDING or DEAD, and a deleted row stays deleted', async () => {
  const setup = await setUp()
  const { cloud, ledger, documents, tableName: TableName } = setup
  const marked: Edits = {
    'another type': { obType: 'SomethingElse' },
    'another source': { obSource: 'somebody else' },
    'a detail that is not JSON': { obDetail: 'no JSON' },
    'another due time': { obDue: '2020-01-01T00:00:00.000Z#0badcafe' },
    'another shard': { obShard: `P#${cloud.region}#31` },
    'no shard': { obShard: undefined },
    'status DEAD': { obStatus: 'DEAD' },
  }
  const unmarked: Edits = {
    'status PUBLISHED': { obStatus: 'PUBLISHED' },
    'an unknown status': { obStatus: 'pending' },
  }
  // The events have one aggregate and fit on the first page, so they are claimed and sent together.
  const edits = Object.values({ ...marked, ...unmarked })
  const events = await writeDueEvents(setup, Array(edits.length + 1).fill('a'))
  const deleted = events.at(-1)?.eventId
  const change = once(async () => {
    for (const [index, event] of events.entries())
      if (index < edits.length) await editRow(setup, event, edits[index] ?? {})
    await documents.send(new DeleteCommand({ TableName, Key: { pk: 'OUTBOX#Thing#a', sk: deleted } }))
  })
  cloud.intercept(async (call, next) => {
    if (sendsEvents(call)) await change()
    return next()
  })
  await cloud.invoke(SWEEPER, {})
  await ledger.complete()
  const rows = await readRows(setup)
  for (const [index, { eventId }] of events.entries()) {
    const row = rows.find(({ sk }) => sk === eventId)
    const { obShard: _, ...edit } = edits[index] ?? {}
    if (eventId === deleted) expect(row).toBeUndefined()
    else if (index < Object.keys(marked).length) {
      expect(row).toMatchObject({ ...edit, obStatus: 'PUBLISHED' })
      expect(row).not.toHaveProperty('obShard')
    } else expect(row).toMatchObject({ ...edit, obShard: expect.stringMatching(/^R#/) })
  }

  // When their claims have expired, the two unmarked rows are reported, and not sent again.
  await cloud.clock.advance('3m')
  await cloud.invoke(SWEEPER, {})
  await ledger.arrived(published(cloud).length)
  expect(
    cloud.logLines(SWEEPER).filter((line) => line.includes('A due row cannot be processed')),
  ).toHaveLength(2)
  expect(ledger.balance()).toMatchObject({ arrived: 10, lost: [], phantom: [], duplicates: 0, altered: [] })
})

it('the sweeper does not claim a row whose status or due time was edited after it read the row', async () => {
  const setup = await setUp()
  const { cloud, ledger } = setup
  const later = new Date(cloud.clock.now() + 20 * 60_000).toISOString()
  const unclaimed = [{ obDue: later }, { obStatus: 'pending' }, { obStatus: 'DEAD' }]
  const claimed = [{ obType: 'SomethingElse' }, { obDetail: 'no JSON' }, { obShard: `R#${cloud.region}#00` }]
  const events = await writeDueEvents(setup, Array(6).fill('a'))
  const change = once(async () => {
    for (const [index, event] of events.entries())
      await editRow(setup, event, [...unclaimed, ...claimed][index] ?? {})
  })
  cloud.intercept(async (call, next) => {
    if (isClaim(call)) await change()
    return next()
  })
  await cloud.invoke(SWEEPER, {})
  await cloud.quiet()
  expect(ledger.balance().lost).toEqual(events.slice(0, 3).map(({ eventId }) => eventId))

  for (const event of events.slice(1, 3)) await editRow(setup, event, { obStatus: 'PENDING' })
  await cloud.clock.advance('20m')
  await cloud.invoke(SWEEPER, {})
  await expectEachArrivedOnce(setup, 6)
  expect((await readRows(setup)).map(({ obStatus }) => obStatus)).toEqual(Array(6).fill('PUBLISHED'))
})
