// The other half of each choice: a v2 bus, a table without a sort key, and events that have moved to the archive.

import { Duration } from 'aws-cdk-lib'
import { expect, it } from 'vitest'
import { passFullHour } from '../../../../../test/support/cloud/full-hour.js'
import { setUp } from './set-up.js'

const keys = { partitionKey: 'pk' }
const { cloud, provider, cli, publish, during, replay, calls, purge } = await setUp(
  { customEventBus: true, keys, archive: true, verify: true, retention: Duration.hours(25) },
  [{ name: 'Mail', effects: 'outside', props: { fifo: true } }],
)

async function check() {
  await passFullHour(cloud)
  const lines = cloud.logLines('Shop/Outbox/Verifier').join('\n')
  return { missing: Number([...lines.matchAll(/"missing":(\d+),"completed":true/g)].at(-1)?.[1]), lines }
}

it('runs archived and recent events again, and the hourly check follows a second run that has no row', async () => {
  let ids = []
  const range = await during(async () => {
    ids = await publish(['archived', 'lost', 'dropped'], { keys })
    await cloud.clock.skip('28h')
    await publish(['recent'], { keys })
  })
  provider.statusOf = (_, id) => (id === 'lost' || id === 'dropped' ? 503 : 200)
  expect(await replay(`--to Mail --again ${range}`)).toMatchObject({ code: 0, from: 'both', sent: 4 })
  expect(calls('Mail', 'archived', 'lost', 'recent')).toEqual([2, 1, 2])
  expect(await check()).toMatchObject({ missing: 0 })

  await purge('Mail')
  provider.statusOf = () => 200
  await check()
  expect(await check()).toMatchObject({ missing: 2, lines: expect.stringContaining(ids[1]) })

  const { out } = await cli('verify --since 5h')
  expect.soft(out).toContain('It also checked 3 second runs of other events')
  expect.soft(out).toMatch(new RegExp(`${ids[1]} +second run`))
  const drop = (eventId, id) => cli(`drop ${eventId} --consumer Mail --aggregate Order/${id} --yes`)
  expect.soft((await drop(ids[0], 'archived')).error).toContain('Mail has already handled it')
  expect.soft((await drop(ids[2], 'lost')).error).toContain('has no row')
  expect(await drop(ids[2], 'dropped')).toMatchObject({ code: 0 })

  const { code, error } = await cli('verify --resend --since 5h --yes')
  const [, advice] = /`outbox replay (--to Mail --again --event \S+ --include-old)/.exec(error) ?? []
  expect({ code, advice }, error).toEqual({
    code: 1,
    advice: `--to Mail --again --event ${ids[1]} --include-old`,
  })
  expect(await replay(advice)).toMatchObject({ code: 0, sent: 1 })
  expect(calls('Mail', 'archived', 'lost', 'recent')).toEqual([2, 2, 2])
  expect(await check()).toMatchObject({ missing: 0 })
}, 300_000)
