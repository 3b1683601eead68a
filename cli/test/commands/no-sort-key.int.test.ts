import { expect, it } from 'vitest'
import { setUpCliCloud } from '../../../test/support/cli/cli-cloud.js'
import { runCli } from '../../../test/support/cli/run-cli.js'
import { readRows, untilSettled } from '../../../test/support/cloud/rows.js'
import { registerRunningCloud } from '../../commands/running-cloud.js'
import { findsAggregatesWithSlashes } from './aggregates-with-slashes.js'

// Without a sort key, the event's ID is the last part of the partition key.
const setup = await setUpCliCloud({ keys: { partitionKey: 'id' } })
const { cloud, folder, write, writeBroken } = setup
const local = `--local=${folder}`
await registerRunningCloud(folder, cloud)

it('doctor says that the table cannot keep order, and still succeeds', async () => {
  const { code, out } = await runCli(['doctor', local, '--json'])
  expect(JSON.parse(out).findings).toContainEqual(
    expect.objectContaining({ result: 'unknown', what: expect.stringContaining('in any order') }),
  )
  expect(code).toBe(0)
})

it('lists, shows and redrives the events of a table without a sort key', async () => {
  const done = await write('done')
  const dead = await writeBroken('dead')
  await untilSettled(cloud, async () => {
    const shards = (await readRows(setup)).map(({ obShard }) => String(obShard).slice(0, 2))
    return shards.includes('D#') && shards.includes('un')
  })
  const json = async (...args: readonly string[]): Promise<unknown> =>
    JSON.parse((await runCli([...args, local, '--json'])).out)

  expect(await json('list', '--status', 'dead')).toMatchObject({
    events: [{ eventId: dead.eventId, aggregateId: 'dead' }],
    more: false,
  })
  expect(await json('list', '--status', 'published', '--scan', '--max-rcu', '10')).toMatchObject({
    events: [{ eventId: done.eventId, aggregateId: 'done' }],
    complete: true,
  })
  expect(await runCli(['list', '--status', 'published', '--aggregate', 'Thing/done', local])).toMatchObject({
    code: 1,
    error: expect.stringContaining('has no sort key'),
  })
  expect(await json('show', dead.eventId)).toMatchObject({ status: 'DEAD', notice: 'inQueue' })
  expect(await json('show', done.eventId, '--aggregate', 'Thing/done')).toMatchObject({
    status: 'PUBLISHED',
    row: { partitionKey: `OUTBOX#Thing#done#${done.eventId}` },
  })
  expect(await json('history', 'Thing/dead')).toMatchObject({
    events: [{ eventId: dead.eventId, status: 'dead', note: expect.stringContaining('InvalidRow') }],
  })
  expect(await runCli(['history', 'Thing/done', local])).toMatchObject({
    code: 0,
    out: expect.stringContaining('Found no events of Thing/done'),
    error: expect.stringContaining('Published events are missing, because the table has no sort key'),
  })
  cloud.faults.inject({ service: 'events', kind: 'unavailable' })
  expect(await json('redrive', dead.eventId, '--yes')).toMatchObject({ redriven: 1, noticesDeleted: 1 })
})

it('finds aggregates with slashes in their type or ID', () =>
  findsAggregatesWithSlashes(setup, { partitionKey: 'id' }, [local]))
