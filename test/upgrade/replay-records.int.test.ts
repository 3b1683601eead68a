// Format 5 adds the records of `replay --subscribed` and `verify --resend`. Its recording has the older kinds too.
// Format 6 adds the records of `redrive --consumer`, and format 13 those of `replay --again` and of several `--event`.
import { expect, it } from 'vitest'
import { assertIsReplay } from '../../cli/commands/replay/replay.js'
import { namedEventIds } from '../../cli/replay/filters.js'
import { assertResumable, parseReplayRecords, ReplayRecords } from '../../cli/replay/replay-records.js'
import type { EngineTable } from '../support/dynamodb-engine.js'
import { type Item, items, NOW, recording, setUpFormats, tableWith } from './set-up-formats.js'
import { STACK_RECORDINGS } from './stack-recordings.js'

const engine = setUpFormats()
const { replays: redrives = {} } = recording(6)
const replays: Record<string, Item> = { ...recording(5).replays, ...redrives, ...recording(13).replays }
const ofStacks = STACK_RECORDINGS.flatMap(({ version, replays }) =>
  replays.map((item, place): [string, Item] => [`number ${place + 1} of ${version}`, item]),
)

function openRecords(table: EngineTable, item: Item): ReplayRecords {
  const [, outboxName = ''] = String(item['pk']).split('#')
  return new ReplayRecords({ ...table, outboxName })
}

/** Stores the item, and returns the record that `replay --history` lists. */
async function read(item: Item = {}) {
  const { records } = await openRecords(await tableWith(engine, [item]), item).latest(1)
  return records[0] ?? expect.unreachable('The record is not listed')
}

it.each([...Object.entries(replays), ...ofStacks])(
  'the recorded replay %s is read and written whole',
  async (_, item) => {
    const table = await engine.table()
    await openRecords(table, item).create(await read(item))
    expect(await items(table)).toEqual([item])
  },
)

it.each(['archiveInterrupted', 'bothFailed', 'eventBridgeRunning', 'subscribedFailed', 'againFailed'])(
  'the recorded replay %s may be resumed',
  async (kind) => {
    const record = await read(replays[kind])
    expect(() => assertResumable(record, NOW)).not.toThrow()
  },
)

it('a replay with --subscribed names its consumer', async () => {
  const { plan } = await read(replays['subscribedFailed'])
  expect(plan).toMatchObject({ subscribed: true, consumer: { name: 'Big' } })
})

it("a replay with --again has its range, and its consumer's name has a mark only in the table", async () => {
  const item = replays['againFailed']
  const { again, consumer } = item['outboxReplay'].plan
  expect(consumer.name).toBe('Mail --again')
  expect((await read(item)).plan).toMatchObject({
    again: { since: again.since, until: again.until },
    consumer: { name: 'Mail' },
  })
})

it('a replay of two events names each of them', async () => {
  const { plan } = await read(replays['severalEvents'])
  const id = expect.stringMatching(/^[\da-f-]{36}$/)
  expect(namedEventIds(plan.filters)).toEqual([id, id])
})

it('a resend is not resumed', async () => {
  const record = await read(replays['resendRunning'])
  expect(() => assertIsReplay(record)).toThrow('is not a replay')
})

it.each(Object.entries(redrives))(
  'the recorded %s is read whole for `verify`, and is not resumed',
  async (_, item) => {
    expect(parseReplayRecords([item])).toEqual([item['outboxReplay']])
    const record = await read(item)
    expect(() => assertIsReplay(record)).toThrow('what is left to redrive')
  },
)
