// With the scheduled check and no archive, a published row has its TTL and stays in the index. No command may take it for
// a row that waits for an archive.

import { beforeAll, expect, it } from 'vitest'
import { newExpiringFence } from '../../../lib/store/row.js'
import { setUpCliCloud } from '../../../test/support/cli/cli-cloud.js'
import { runCli } from '../../../test/support/cli/run-cli.js'
import { editRow, readRows } from '../../../test/support/cloud/rows.js'
import { registerRunningCloud } from '../../commands/running-cloud.js'
import { useShortPolls } from './erase/short-polls.js'

useShortPolls()

const DAY = 86_400_000
const setup = await setUpCliCloud({ verify: true })
const { cloud, folder, write } = setup
await registerRunningCloud(folder, cloud)
const run = (...args: string[]) => runCli([...args, `--local=${folder}`])
const [fresh, overdue, foreign] = [await write('fresh'), await write('overdue'), await write('foreign')]

beforeAll(async () => {
  await cloud.clock.advance('5s')
  // DynamoDB can take days to delete an expired row.
  await editRow(setup, overdue, { obDue: newExpiringFence(cloud.clock.now() - 2 * DAY) })
  await editRow(setup, foreign, { obShard: 'A#ap-south-1#00' })
  await cloud.clock.advance('1m')
})

it('the relay gives the row its TTL, and it stays in the index', async () => {
  const rows = await readRows(setup)
  expect(rows.map(({ obShard }) => String(obShard).slice(0, 2))).toEqual(['A#', 'A#', 'A#'])
  for (const { obExpiresAt, obPublishedAt } of rows)
    expect(Number(obExpiresAt)).toBe(Math.ceil((Date.parse(String(obPublishedAt)) + 30 * DAY) / 1_000))
})

it('`status` counts none as waiting', async () => {
  const { out } = await run('status', '--json')
  expect(JSON.parse(out)).toMatchObject({ pending: 0, waitingForArchive: 0, isWhole: true })
})

it('`show` says when the row expires', async () => {
  const { out } = await run('show', fresh.eventId, '--aggregate', 'Thing/fresh')
  expect(out).toContain('nothing to do; the row expires at')
  expect(out).not.toMatch(/archiv/)
})

it('`list` shows the row as not due', async () => {
  const { out } = await run('list', '--status', 'published', '--aggregate', 'Thing/fresh', '--json')
  expect(JSON.parse(out).events).toMatchObject([{ dueAt: null }])
})

it('`doctor` finds nothing waiting for an archive, and no row of another Region', async () => {
  const { code, out } = await run('doctor', '--json')
  expect(JSON.parse(out).findings).toContainEqual({
    check: 'waiting for archive',
    result: 'ok',
    what: 'none',
  })
  expect(code, out).toBe(0)
})

it('`takeover` leaves the row to expire', async () => {
  const { out } = await run('takeover', '--from', 'ap-south-1', '--yes', '--json')
  expect(JSON.parse(out).taken).toMatchObject({ waitingForArchive: 0 })
})

it('`erase` deletes a row that is past its retention', async () => {
  const { code, out, error } = await run('erase', 'Thing/overdue', '--yes')
  expect(code, out + error).toBe(0)
  expect((await readRows(setup)).map(({ sk }) => sk)).not.toContain(overdue.eventId)
})
