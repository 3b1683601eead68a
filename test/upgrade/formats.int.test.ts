import { readFileSync } from 'node:fs'
import { PutCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { z } from 'zod'
import * as current from '../../lib/index.js'
import { sqsEvent } from '../../lib/testing/index.js'
import { capturedOutput } from '../support/captured-output.js'
import { type EngineTable, useDynamoDbEngine } from '../support/dynamodb-engine.js'
import { releaseCode } from './earlier-releases.js'

// docs/data-model.md lists what format 2 changes.
// Each format's recording comes from the code that introduced it. Both releases must work with both.

type Release = typeof current
type Item = Record<string, string | number>

interface Recording {
  /** The rows of one transaction: two events of version 1, and one of version 2. */
  readonly rows: readonly Item[]
  /** The rows of a transaction that the formats number differently: version 2, no version, version 1. */
  readonly mixed: readonly Item[]
  /** The inbox record of a consumer that crashed during the first event's effect. */
  readonly inProgress: Item
}

const NOW = 4_000_000_000_000
const MINUTE = 60_000
const context = { getRemainingTimeInMillis: () => MINUTE }
const succeeded = { batchItemFailures: [] }

capturedOutput()
const engine = useDynamoDbEngine()
const first = await releaseCode('0.1.0')
const recording = (format: number): Recording =>
  JSON.parse(readFileSync(new URL(`formats/${format}.json`, import.meta.url), 'utf8'))

beforeEach(() => void vi.useFakeTimers({ toFake: ['Date'], now: NOW }))
afterEach(() => void vi.useRealTimers())

const changed = (release: Release) =>
  release.defineEvent('Changed', { version: 1, aggregateType: 'Thing', schema: z.object({ step: z.int() }) })

const items = async ({ client, tableName }: EngineTable): Promise<Item[]> =>
  (await client.send(new ScanCommand({ TableName: tableName }))).Items ?? []

async function write(release: Release, versions: readonly (number | undefined)[]): Promise<Item[]> {
  const table = await engine.table()
  const events = versions.map((aggregateVersion, step) =>
    changed(release).create({ aggregateId: 'a', aggregateVersion, data: { step } }),
  )
  const outbox = new release.Outbox({ tableName: table.tableName, client: table.client, source: 'things' })
  await outbox.transact((tx) => tx.publish(...events))
  const rows = await items(table)
  return events.flatMap(({ eventId }) => rows.filter(({ sk }) => sk === eventId))
}

function batchOf(rows: readonly Item[]) {
  const envelope = { version: '0', id: '1', account: '111122223333', region: 'eu-west-1', resources: [] }
  return sqsEvent(
    rows.map(({ obSource, obType, obTime, obDetail }) => ({
      ...envelope,
      source: String(obSource),
      'detail-type': String(obType),
      time: String(obTime),
      detail: JSON.parse(String(obDetail)),
    })),
  )
}

const mailer = (release: Release, { tableName, client }: EngineTable, effect: () => unknown) =>
  release.createConsumer({
    name: 'mailer',
    inbox: { effects: 'outside', tableName, client },
    events: [release.on(changed(release), effect)],
  })

async function record(release: Release): Promise<Recording> {
  const rows = await write(release, [1, 1, 2])
  const table = await engine.table()
  let inProgress: Item = {}
  await mailer(release, table, async () => {
    inProgress = (await items(table))[0] ?? {}
  })(batchOf(rows.slice(0, 1)), context)
  return { rows, mixed: await write(release, [2, undefined, 1]), inProgress }
}

/** Hides the IDs, times and random suffixes that differ in each run. */
const masked = (value: Recording): unknown =>
  JSON.parse(
    JSON.stringify(value)
      .replace(/[0-9a-f]{8}-[0-9a-f-]{27}/g, 'id')
      .replace(/\d{4}-\d\d-\d\dT[\d:.]+Z(#[0-9a-f]+)?/g, 'time'),
  )

it.each([
  [1, first],
  [2, current],
])('the recording of format %i is what its release writes', async (format, release) => {
  expect(masked(await record(release))).toEqual(masked(recording(format)))
})

describe.each([
  { change: 'an upgrade', format: 1, before: first, after: current },
  { change: 'a rollback', format: 2, before: current, after: first },
])('after $change', ({ format, before, after }) => {
  it('a consumer continues an aggregate in order, and skips what it handled before', async () => {
    const { tableName, client } = await engine.table()
    const handled: unknown[] = []
    const consumer = (release: Release) =>
      release.createConsumer({
        name: 'ledger',
        inbox: { effects: 'transaction', tableName, client },
        events: [
          release.on(changed(release), ({ aggregateVersion, order }, _tx) => {
            handled.push(`${aggregateVersion} ${order}`)
          }),
        ],
      })
    const { rows } = recording(format)
    expect(await consumer(before)(batchOf(rows.slice(0, 1)), context)).toEqual(succeeded)
    const later = await write(after, [3, 3])
    expect(await consumer(after)(batchOf([...rows, ...later]), context)).toEqual(succeeded)
    expect(handled).toEqual(['1 first', '1 next', '2 next', '3 next', '3 next'])
  })

  it('a consumer handles each event of a transaction that mixed versions', async () => {
    const { tableName, client } = await engine.table()
    const steps: number[] = []
    const consumer = after.createConsumer({
      name: 'ledger',
      inbox: { effects: 'transaction', tableName, client },
      events: [after.on(changed(after), ({ data }, _tx) => void steps.push(data.step))],
    })
    expect(await consumer(batchOf(recording(format).mixed), context)).toEqual(succeeded)
    expect(steps.toSorted()).toEqual([0, 1, 2])
  })

  it('an effect that was in progress waits for its timeout, and then happens once', async () => {
    const table = await engine.table()
    const { rows, inProgress } = recording(format)
    await table.client.send(new PutCommand({ TableName: table.tableName, Item: inProgress }))
    const effect = vi.fn()
    const batch = batchOf(rows.slice(0, 1))
    expect(await mailer(after, table, effect)(batch, context)).not.toEqual(succeeded)
    expect(effect).not.toHaveBeenCalled()
    vi.setSystemTime(NOW + MINUTE + 1)
    for (const release of [after, after, before])
      expect(await mailer(release, table, effect)(batch, context)).toEqual(succeeded)
    expect(effect).toHaveBeenCalledOnce()
  })
})
