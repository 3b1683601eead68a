import { GetItemCommand, PutItemCommand } from '@aws-sdk/client-dynamodb'
import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { describe, expect, it } from 'vitest'
import { registerRunningCloud } from '../../../cli/commands/running-cloud.js'
import { isInvalidLine, readArchivedEvent } from '../../../lib/archive/read-archive.js'
import { METRIC } from '../../../lib/telemetry/names.js'
import {
  type RecordedRow,
  ROW_FORMS,
  ROW_STATES,
  type RowState,
} from '../../../scripts/record-release/recorded-rows.js'
import { archivedObjects } from '../../support/archive/objects.js'
import { runCli } from '../../support/cli/run-cli.js'
import { receiveBodies } from '../../support/cloud/queues.js'
import { recordedReleases } from '../../support/earlier-releases.js'
import { LATER_RELEASE_ATTRIBUTES, makeDueNow, rowOfLaterRelease, text } from './adapt-row.js'
import { setUpOutboxes, type UpgradedOutbox } from './set-up.js'

/** A recorded row that was put into the table of a running outbox. */
interface StoredRecording extends RecordedRow {
  readonly outbox: UpgradedOutbox
  readonly key: RecordedRow['item']
  readonly isOfLaterRelease: boolean
}

const releases = recordedReleases()
const { cloud, folder, client, queues, s3, outboxOf } = await setUpOutboxes()
const unregister = await registerRunningCloud(folder, cloud)

/** Every recorded row twice: as it was recorded, and with attributes that a later release might add. */
const placed: readonly StoredRecording[] = releases.flatMap(({ tables }) =>
  tables.flatMap((table) => {
    const outbox = outboxOf(table.keys)
    const keyNames = Object.values(table.keys)
    return table.rows
      .map((row) => makeDueNow(row, table, { now: cloud.clock.now(), tableName: outbox.tableName }))
      .flatMap((row) => [
        { ...row, isOfLaterRelease: false },
        { ...rowOfLaterRelease(row), isOfLaterRelease: true },
      ])
      .map((row) => ({
        ...row,
        outbox,
        key: Object.fromEntries(Object.entries(row.item).filter(([name]) => keyNames.includes(name))),
      }))
  }),
)

const outboxes = new Set(placed.map(({ outbox }) => outbox))

const inState = (...states: readonly RowState[]): readonly StoredRecording[] =>
  placed.filter(({ state }) => states.includes(state))

async function itemOf({ outbox, key }: StoredRecording): Promise<RecordedRow['item'] | undefined> {
  const { Item } = await client.send(
    new GetItemCommand({ TableName: outbox.tableName, Key: key, ConsistentRead: true }),
  )
  return Item
}

/** The event's detail, once for each time that a bus accepted it. */
function acceptedDetails({ eventId }: StoredRecording): readonly string[] {
  return cloud.events().flatMap(({ detailText }) => (detailText.includes(eventId) ? [detailText] : []))
}

async function sweep(): Promise<void> {
  for (const { sweeper } of outboxes)
    expect(await cloud.invoke(sweeper, {})).toMatchObject({ kind: 'success' })
}

/** Receives until the queue is empty, because one call returns at most ten messages. */
async function allBodies(queueUrl: string): Promise<readonly string[]> {
  const bodies: string[] = []
  for (let part = await receiveBodies({ queues }, queueUrl); part.length > 0;) {
    bodies.push(...part)
    part = await receiveBodies({ queues }, queueUrl)
  }
  return bodies
}

/** Checks that each event arrived once and unchanged, and that its row is PUBLISHED and has kept unknown attributes. */
async function expectDelivered(rows: readonly StoredRecording[]): Promise<void> {
  expect(rows.length).toBeGreaterThan(0)
  const items = await Promise.all(rows.map(itemOf))
  for (const [index, row] of rows.entries()) {
    const { state, form, item, isOfLaterRelease } = row
    expect(acceptedDetails(row), `${state} ${form}`).toEqual([text(item, 'obDetail')])
    expect(items[index]).toMatchObject({
      ...(isOfLaterRelease ? LATER_RELEASE_ATTRIBUTES : {}),
      ...row.key,
      obStatus: { S: 'PUBLISHED' },
      obDetail: item['obDetail'],
      obTime: item['obTime'],
    })
  }
}

it("every release's recording has a row for every state and form", () => {
  expect(releases.map(({ version }) => version)).toContain('0.1.0')
  for (const { tables, region } of releases) {
    expect(region).toBe(cloud.region)
    for (const { rows } of tables)
      expect(rows.map(({ state, form }) => `${state} ${form}`)).toEqual(
        ROW_STATES.flatMap((state) => ROW_FORMS.map((form) => `${state} ${form}`)),
      )
  }
})

describe('rows from an earlier or a later release', () => {
  it('are delivered exactly once by the relay or the sweeper', async () => {
    await Promise.all(
      placed.map(({ outbox, item }) =>
        client.send(new PutItemCommand({ TableName: outbox.tableName, Item: item })),
      ),
    )
    await cloud.quiet()
    await expectDelivered(inState('fresh'))
    await sweep()
    await expectDelivered(inState('fresh', 'scheduled', 'handedOver', 'claimed', 'backingOff', 'redriven'))
  })

  it('get their missing dead-letter notice exactly once', async () => {
    for (const outbox of outboxes) {
      const owed = inState('noticeOwed').filter((row) => row.outbox === outbox)
      const bodies = (await allBodies(outbox.deadLetterQueueUrl)).map((body) => JSON.parse(body))
      const sent = new Map(bodies.map((body) => [body.event.eventId, body]))
      expect([...sent.keys()].sort()).toEqual(owed.map(({ eventId }) => eventId).sort())
      expect(bodies).toHaveLength(owed.length)
      for (const row of owed) {
        expect(sent.get(row.eventId)).toMatchObject({
          diedAt: text(row.item, 'obDiedAt'),
          event: { detail: JSON.parse(text(row.item, 'obDetail')) },
        })
        expect(await itemOf(row)).toEqual({
          ...row.item,
          obShard: { S: text(row.item, 'obShard').replace('N#', 'D#') },
        })
        expect(acceptedDetails(row)).toEqual([])
      }
    }
  })

  it('are left alone once published, or are archived or expired if they wait for the archive', async () => {
    for (const row of inState('published')) expect(await itemOf(row)).toEqual(row.item)
    const lines: string[] = []
    for (const row of inState('archivable')) {
      expect(acceptedDetails(row)).toEqual([])
      const { obShard: _, ...kept } = row.item
      if (row.outbox.bucket === undefined)
        expect(await itemOf(row)).toEqual({ ...kept, expiresAt: { N: expect.any(String) } })
      else {
        expect(await itemOf(row)).toBeUndefined()
        lines.push(row.archivedLine?.trimEnd() ?? '')
      }
    }
    const { bucket = '' } = placed.find(({ outbox }) => outbox.bucket !== undefined)?.outbox ?? {}
    const archived = (await archivedObjects(s3, bucket)).flatMap((object) => object.lines)
    expect(archived.map((line) => JSON.parse(line)).sort(byId)).toEqual(
      lines.map((line) => JSON.parse(line)).sort(byId),
    )
    // What an earlier release archived can be replayed.
    for (const { archivedLine = '' } of inState('archivable'))
      expect(isInvalidLine(readArchivedEvent(Buffer.from(archivedLine.trimEnd())))).toBe(false)
  })

  it("are redriven exactly once, by their release's notices or by the command", async () => {
    const isByCommand = ({ form, outbox: { bucket } }: StoredRecording) =>
      form === 'full' && bucket === undefined
    const byCommand = inState('dead').filter(isByCommand)
    const byNotice = inState('dead').filter((row) => !isByCommand(row))
    // This includes outdated notices, and those of events that were already redriven. They must have no effect.
    for (const { outbox, notices } of [...byNotice, ...inState('redriven')])
      for (const MessageBody of notices)
        await queues.send(new SendMessageCommand({ QueueUrl: outbox.redriveQueueUrl, MessageBody }))
    const ids = byCommand.map(({ eventId }) => eventId)
    const flags = [`--outbox=${byCommand[0]?.outbox.name}`, `--local=${folder}`, '--yes']
    expect(await runCli(['redrive', ...ids, ...flags])).toMatchObject({
      code: 0,
      out: expect.stringMatching(`^${ids.length} redriven, 0 skipped, 0 failed, 0 missing`),
    })
    await cloud.quiet()
    await sweep()
    await expectDelivered(inState('dead', 'redriven'))
    const history = { obDeaths: { N: '2' }, obRedrivenBy: { S: expect.any(String) } }
    for (const row of inState('dead')) expect(await itemOf(row)).toMatchObject(history)
  })

  it('are never counted as unreadable, refused or failed', async () => {
    await unregister()
    for (const name of [METRIC.unreadable, METRIC.redriveRefused, METRIC.redriveFailed, METRIC.rejected])
      expect(await cloud.metrics({ name }), name).toEqual([])
  })
})

function byId(one: { readonly eventId: string }, other: { readonly eventId: string }): number {
  return one.eventId < other.eventId ? -1 : 1
}
