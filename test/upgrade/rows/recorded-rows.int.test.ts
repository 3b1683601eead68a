import { GetItemCommand, PutItemCommand } from '@aws-sdk/client-dynamodb'
import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { describe, expect, it, vi } from 'vitest'
import { isInvalidLine, readArchivedEvent } from '../../../lib/archive/read-archive.js'
import { registerRunningCloud } from '../../../lib/cli/local/running-cloud.js'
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
import { OF_A_LATER_RELEASE, rowNow, rowOfLaterRelease, text } from './adapt-row.js'
import { type UpgradedOutbox, upgradeCloud } from './set-up.js'

vi.setConfig({ testTimeout: 120_000 })

/** A row in the table of a running outbox. */
interface Placed extends RecordedRow {
  readonly outbox: UpgradedOutbox
  readonly key: RecordedRow['item']
  readonly isOfLaterRelease: boolean
}

const releases = recordedReleases()
const { cloud, folder, client, queues, s3, outboxOf } = await upgradeCloud()
const unregister = await registerRunningCloud(folder, cloud)

/** All rows of all releases, each once as it is and once as a later release might have written it. */
const placed: readonly Placed[] = releases.flatMap(({ tables }) =>
  tables.flatMap((table) => {
    const outbox = outboxOf(table.keys)
    const keyNames = Object.values(table.keys)
    return table.rows
      .map((row) => rowNow(row, table, { now: cloud.clock.now(), tableName: outbox.tableName }))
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

const inState = (...states: readonly RowState[]): readonly Placed[] =>
  placed.filter(({ state }) => states.includes(state))

async function itemOf({ outbox, key }: Placed): Promise<RecordedRow['item'] | undefined> {
  const { Item } = await client.send(
    new GetItemCommand({ TableName: outbox.tableName, Key: key, ConsistentRead: true }),
  )
  return Item
}

/** The details that the buses accepted of an event. */
function acceptedOf({ eventId }: Placed): readonly string[] {
  return cloud.events().flatMap(({ detailText }) => (detailText.includes(eventId) ? [detailText] : []))
}

async function sweep(): Promise<void> {
  for (const { sweeper } of outboxes)
    expect(await cloud.invoke(sweeper, {})).toMatchObject({ kind: 'success' })
}

/** A receive gives ten messages at most, and leaves them invisible. */
async function allBodies(queueUrl: string): Promise<readonly string[]> {
  const bodies: string[] = []
  for (let part = await receiveBodies({ queues }, queueUrl); part.length > 0; ) {
    bodies.push(...part)
    part = await receiveBodies({ queues }, queueUrl)
  }
  return bodies
}

/** Each arrived once, byte for byte, and is marked; what a later release wrote beside is still there. */
async function expectDelivered(rows: readonly Placed[]): Promise<void> {
  expect(rows.length).toBeGreaterThan(0)
  const items = await Promise.all(rows.map(itemOf))
  for (const [index, row] of rows.entries()) {
    const { state, form, item, isOfLaterRelease } = row
    expect(acceptedOf(row), `${state} ${form}`).toEqual([text(item, 'obDetail')])
    expect(items[index]).toMatchObject({
      ...(isOfLaterRelease ? OF_A_LATER_RELEASE : {}),
      ...row.key,
      obStatus: { S: 'PUBLISHED' },
      obDetail: item['obDetail'],
      obTime: item['obTime'],
    })
  }
}

it('every release has rows of all states and both forms', () => {
  expect(releases.map(({ version }) => version)).toEqual(expect.arrayContaining(['0.1.0', '0.2.0']))
  for (const { tables, region } of releases) {
    expect(region).toBe(cloud.region)
    for (const { rows } of tables)
      expect(rows.map(({ state, form }) => `${state} ${form}`)).toEqual(
        ROW_STATES.flatMap((state) => ROW_FORMS.map((form) => `${state} ${form}`)),
      )
  }
})

describe('rows that an earlier release left, and a later one', () => {
  it('are relayed or swept, each once', async () => {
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

  it('have their owed notices sent, once', async () => {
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
        expect(acceptedOf(row)).toEqual([])
      }
    }
  })

  it('stay as they are when they are published, and go to the archive or expire when they wait for it', async () => {
    for (const row of inState('published')) expect(await itemOf(row)).toEqual(row.item)
    const lines: string[] = []
    for (const row of inState('archivable')) {
      expect(acceptedOf(row)).toEqual([])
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

  it('are redriven, each once, by the notices that their release sent, or by the command', async () => {
    const isByCommand = ({ form, outbox: { bucket } }: Placed) => form === 'full' && bucket === undefined
    const byCommand = inState('dead').filter(isByCommand)
    const byNotice = inState('dead').filter((row) => !isByCommand(row))
    // That of an earlier death, too, and those of events that were redriven before: they must do nothing.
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

  it('were never met with a complaint', async () => {
    await unregister()
    for (const name of [METRIC.unreadable, METRIC.redriveRefused, METRIC.redriveFailed, METRIC.rejected])
      expect(await cloud.metrics({ name }), name).toEqual([])
  })
})

function byId(one: { readonly eventId: string }, other: { readonly eventId: string }): number {
  return one.eventId < other.eventId ? -1 : 1
}
