import { DeleteCommand, PutCommand } from '@aws-sdk/lib-dynamodb'
import { Duration } from 'aws-cdk-lib'
import type { OutboxEvent } from 'serverless-outbox'
import { expect, it } from 'vitest'
import { type OutboxCloudSetup, RELAY, setUpOutboxCloud } from '../../support/cloud/outbox-cloud.js'
import { editRow, type Row, readRows } from '../../support/cloud/rows.js'
import { thingHappened } from '../../support/events.js'
import { published } from '../calls.js'
import { expectEachArrivedOnce } from '../set-up.js'

// The relay gets one minute, and the sweeper takes over a row 16 minutes after it was written.
const PROPS = {
  relay: { maxRecordAge: Duration.minutes(1) },
  sweeper: { interval: Duration.minutes(5) },
}

/** Commits an event for each name, and edits the rows after the relay has their records but before its look-up. */
async function commitAndEdit(
  { cloud, outbox, ledger }: OutboxCloudSetup,
  names: readonly string[],
  edit: (event: OutboxEvent) => Promise<void>,
): Promise<readonly OutboxEvent[]> {
  // Waits for the first sweep to end, so that it cannot take part.
  await cloud.quiet()
  const events = names.map((aggregateId) =>
    thingHappened.create({ aggregateId, data: { text: `ünïcode 🚚 ${aggregateId}` } }),
  )
  let edited: Promise<unknown> | undefined
  cloud.intercept(async (call, next) => {
    if (call.operation === 'BatchGetItem') {
      edited ??= Promise.all(events.map(edit))
      await edited
    }
    return next()
  })
  await outbox.transact((tx) => tx.publish(...events))
  for (const { eventId } of events) ledger.acknowledge(eventId)
  await cloud.clock.advance('1m')
  return events
}

/** Returns the names of the events that have not arrived. */
function missing({ ledger }: OutboxCloudSetup, events: readonly OutboxEvent[]): string[] {
  const { lost } = ledger.balance()
  return events.flatMap(({ aggregateId, eventId }) => (lost.includes(eventId) ? [aggregateId] : [])).sort()
}

it("an edit before the relay's look-up can delay an event until it is repaired, but never loses or repeats it", async () => {
  const setup = await setUpOutboxCloud(() => PROPS)
  const { cloud, ledger } = setup
  const { region } = cloud
  const sentAsEdited: Readonly<Record<string, Record<string, unknown>>> = {
    'another type': { obType: 'SomethingElse' },
    'an invalid sequence': { obSeq: 'x' },
    'another shard of the relay': { obShard: `P#${region}#31` },
  }
  const dead: Readonly<Record<string, Record<string, unknown>>> = {
    'a source reserved for AWS': { obSource: 'aws.s3' },
    'a detail that is not JSON': { obDetail: 'no JSON' },
    'an invalid time': { obTime: 'yesterday' },
  }
  // These rows have another fence or another owner, so the relay leaves them to the sweeper.
  const swept: Readonly<Record<string, Record<string, unknown>>> = {
    'due long ago': { obDue: '2020-01-01T00:00:00.000Z#0badcafe' },
    'a due time without a random suffix': { obDue: new Date(cloud.clock.now()).toISOString() },
    'the sweeper as owner': { obShard: `R#${region}#00` },
    'the sweeper as owner, scheduled': { obShard: `S#${region}#00` },
  }
  // These rows have no owner. The relay must report them, because no other function ever finds most of them.
  const stray: Readonly<Record<string, Record<string, unknown>>> = {
    'an invalid due time': { obDue: 'soon' },
    'no due time': { obDue: undefined },
    'an unknown status': { obStatus: 'pending' },
    'no status': { obStatus: undefined },
    'an unknown owner': { obShard: `X#${region}#00` },
    'an unknown shard': { obShard: `R#${region}#99` },
    'an owner without Region and shard': { obShard: 'R' },
    'no shard': { obShard: undefined },
  }
  // These rows claim that the event needs no more work.
  const settled: Readonly<Record<string, Record<string, unknown>>> = {
    'status PUBLISHED': { obStatus: 'PUBLISHED' },
    'status DEAD': { obStatus: 'DEAD' },
  }
  const edits = { ...sentAsEdited, ...dead, ...swept, ...stray, ...settled }
  let committed: Promise<readonly Row[]> | undefined
  const events = await commitAndEdit(setup, [...Object.keys(edits), 'no edit'], async (event) => {
    const edit = edits[event.aggregateId]
    committed ??= readRows(setup)
    await committed
    if (edit !== undefined) await editRow(setup, event, edit)
  })
  const waiting = { ...dead, ...swept, ...stray, ...settled }
  expect(missing(setup, events)).toEqual(Object.keys(waiting).sort())
  const warnings = cloud.logLines(RELAY).filter((line) => line.includes('nobody owns it'))
  const warnedAbout = events.filter(({ eventId }) => warnings.some((line) => line.includes(eventId)))
  expect(warnedAbout.map(({ aggregateId }) => aggregateId).sort()).toEqual(Object.keys(stray).sort())

  await cloud.clock.advance('25m')
  const broken = { ...dead, ...stray, ...settled }
  expect(missing(setup, events)).toEqual(Object.keys(broken).sort())
  // Each sweep reports a row that is PUBLISHED or DEAD but still has the relay as its owner.
  const errors = cloud.logLines().filter((line) => line.includes('A due row cannot be processed'))
  for (const { aggregateId, eventId } of events)
    if (aggregateId in settled) expect(errors.filter((line) => line.includes(eventId))).not.toEqual([])

  // Repairs each row: it gets its committed content back, and is pending with the sweeper and due now.
  const obDue = new Date(cloud.clock.now()).toISOString()
  for (const event of events) {
    if (!(event.aggregateId in broken)) continue
    const { obSource, obDetail, obTime } = (await committed)?.find(({ sk }) => sk === event.eventId) ?? {}
    const asCommitted = { obSource, obDetail, obTime }
    await editRow(setup, event, { ...asCommitted, obStatus: 'PENDING', obShard: `R#${region}#00`, obDue })
  }
  await cloud.clock.advance('5m')
  await expectEachArrivedOnce(setup, 21)
  for (const { aggregateId, eventId, dataText } of events) {
    const body = ledger.arrivalsOf(eventId)[0]?.body ?? ''
    expect(body).toContain(`"data":${dataText}`)
    const type = aggregateId === 'another type' ? 'SomethingElse' : 'ThingHappened'
    expect(JSON.parse(body)).toMatchObject({ source: 'guarantees', 'detail-type': type })
  }
  expect((await readRows(setup)).map(({ obStatus }) => obStatus)).toEqual(Array(21).fill('PUBLISHED'))
})

it("a row that is moved to another key before the relay's look-up is published once, from its new key", async () => {
  const setup = await setUpOutboxCloud(() => PROPS)
  const { cloud, ledger, documents, tableName: TableName } = setup
  const keys: Readonly<Record<string, { readonly pk: string; readonly sk: string }>> = {
    'another aggregate': { pk: 'OUTBOX#Thing#moved', sk: 'an id' },
    'another id': { pk: 'OUTBOX#Thing#another id', sk: 'another id' },
    'no row of an outbox': { pk: 'SOMETHING', sk: 'else' },
  }
  const events = await commitAndEdit(setup, Object.keys(keys), async ({ aggregateId, eventId }) => {
    const rows = await readRows(setup)
    const row = rows.find(({ sk }) => sk === eventId)
    const old = { pk: `OUTBOX#Thing#${aggregateId}`, sk: eventId }
    await documents.send(new DeleteCommand({ TableName, Key: old }))
    await documents.send(new PutCommand({ TableName, Item: { ...row, ...keys[aggregateId] } }))
  })
  await cloud.clock.advance('20m')
  expect(missing(setup, events)).toEqual(['no row of an outbox'])
  // The relay reports it when it gets its record, and each sweep does when it finds it in the index.
  expect(cloud.logLines(RELAY).filter((line) => line.includes('is not an outbox row'))).toHaveLength(1)
  expect(cloud.logLines().filter((line) => line.includes('A due row cannot be processed'))).not.toEqual([])

  const [stray] = (await readRows(setup)).filter(({ pk }) => pk === 'SOMETHING')
  await documents.send(new PutCommand({ TableName, Item: { ...stray, pk: 'OUTBOX#Thing#back', sk: 'back' } }))
  await documents.send(new DeleteCommand({ TableName, Key: { pk: 'SOMETHING', sk: 'else' } }))
  await ledger.complete()
  await cloud.clock.advance('20m')
  await ledger.arrived(published(cloud).length)
  expect(ledger.balance()).toMatchObject({ arrived: 3, lost: [], phantom: [], duplicates: 0, altered: [] })
  expect(cloud.invocations(RELAY).map(({ outcome }) => outcome)).not.toContain('error')
})
