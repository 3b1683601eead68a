// Format 5 adds the records of `replay --subscribed` and `verify --resend`. Its recording has the older kinds too.
// Format 6 adds the records of `redrive --consumer`.
import { PutCommand } from '@aws-sdk/lib-dynamodb'
import { describe, expect, it } from 'vitest'
import { assertIsReplay } from '../../cli/commands/replay/replay.js'
import type * as Filters from '../../cli/replay/filters.js'
import * as current from '../../cli/replay/replay-records.js'
import { dead, setUpDeadLetters } from '../../cli/test/commands/shared/consumers/set-up.js'
import { archived } from '../support/archive/objects.js'
import type { EngineTable } from '../support/dynamodb-engine.js'
import { releaseModules } from '../support/earlier-releases.js'
import { items, NOW, recording, setUpFormats, tableWith } from './set-up-formats.js'

type Release = typeof current

const engine = setUpFormats()
const MODULES = ['cli/replay/replay-records', 'cli/replay/filters']
const fourth = await releaseModules<Release & typeof Filters>('0.4.0', MODULES)
const fifth = await releaseModules<Release & typeof Filters>('0.5.0', MODULES)
const sixth = await releaseModules<Release>('0.6.0', MODULES)
const { replays: redrives = {} } = recording(6)
const replays = { ...recording(5).replays, ...redrives }

function openRecords(release: Release, table: EngineTable, kind: string): current.ReplayRecords {
  const [, outboxName = ''] = String(replays[kind]?.['pk']).split('#')
  return new release.ReplayRecords({ ...table, outboxName })
}

/** Stores the recording of this kind, and returns the record that the release lists. */
async function read(release: Release, kind: string) {
  const { records } = await openRecords(release, await tableWith(engine, [replays[kind]]), kind).latest(1)
  return records[0] ?? expect.unreachable(`The record ${kind} is not listed`)
}

describe.each(Object.entries(replays))('the recorded replay %s', (kind, item) => {
  it("is read and written by today's code as by 0.5.0 and 0.6.0", async () => {
    const record = await read(fifth, kind)
    expect(await read(current, kind)).toEqual(record)
    for (const release of [fifth, sixth, current]) {
      const table = await engine.table()
      await openRecords(release, table, kind).create(record)
      expect(await items(table)).toEqual([item])
    }
  })

  it('is listed with all its fields after a rollback to 0.4.0', async () => {
    expect(await read(fourth, kind)).toEqual(item['outboxReplay'])
  })
})

it.each(['archiveInterrupted', 'bothFailed', 'eventBridgeRunning', 'subscribedFailed'])(
  'the recorded replay %s may be resumed',
  async (kind) => {
    const record = await read(current, kind)
    expect(() => current.assertResumable(record, NOW)).not.toThrow()
  },
)

it('a replay with --subscribed names its consumer today, and none that 0.4.0 could find', async () => {
  const [today, before] = [await read(current, 'subscribedFailed'), await read(fourth, 'subscribedFailed')]
  expect(today.plan).toMatchObject({ subscribed: true, consumer: { name: 'Big' } })
  expect(before.plan.consumer?.name).toBe('Big --subscribed')
})

it('a resend is not resumed today, and matches no event of its range in 0.4.0', async () => {
  const record = await read(current, 'resendRunning')
  expect(() => assertIsReplay(record)).toThrow('is not a replay')

  const { filters } = (await read(fourth, 'resendRunning')).plan
  const event = archived('in-range', { occurredAt: filters.since })
  expect(fourth.matchesFilters(event, { ...filters, context: undefined })).toBe(true)
  expect(fourth.matchesFilters(event, filters)).toBe(false)
})

it.each(Object.entries(redrives))(
  'the recorded %s is read whole for `verify`, and is not resumed',
  async (kind, item) => {
    expect(current.parseReplayRecords([item])).toEqual([item['outboxReplay']])
    const record = await read(current, kind)
    expect(() => assertIsReplay(record)).toThrow('what is left to redrive')
  },
)

it("earlier releases list a consumer's redrive, and would send no event if they resumed it", async () => {
  const { redrive, table: mocked, outbox } = setUpDeadLetters([dead('a1')])
  await redrive()
  const table = await tableWith(engine, [mocked.commandCalls(PutCommand)[0]?.args[0].input.Item])
  for (const release of [fourth, fifth]) {
    const { records } = await new release.ReplayRecords({ ...table, outboxName: outbox.name }).latest(1)
    expect(records).toMatchObject([{ by: 'arn:me', plan: { consumer: { name: 'Mail' } } }])
    expect(release.matchesFilters(archived('any'), records[0]?.plan.filters ?? {})).toBe(false)
  }
})
