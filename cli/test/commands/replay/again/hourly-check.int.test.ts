// The hourly check has long settled these events when they are to run again.

import { AwsError } from 'serverless-outbox/local'
import { expect, it } from 'vitest'
import { passFullHour } from '../../../../../test/support/cloud/full-hour.js'
import { setUp } from './set-up.js'

const { cloud, provider, cli, publish, during, replay, json, calls, commits, purge } = await setUp({}, [
  { name: 'Mail', effects: 'outside' },
  { name: 'Books', effects: 'transaction' },
])

/** How many events the next run finds missing. */
async function check() {
  await passFullHour(cloud)
  const lines = cloud.logLines('Shop/Outbox/Verifier').join('\n')
  const { missing, completed } = JSON.parse(lines.match(/\{"events":.*\}/g).at(-1))
  expect(completed).toBe(true)
  return missing
}

it('a second run that is retried or dead is no loss, and one that is purged is', async () => {
  const range = await during(() => publish(['fine', 'refused', 'purged']))
  expect([await check(), await check()]).toEqual([0, 0])

  provider.statusOf = (_, id) => ({ refused: 400, purged: 503 })[id] ?? 200
  for (const name of ['Mail', 'Books']) await replay(`--to ${name} --again ${range}`)
  expect([await check(), await check()]).toEqual([0, 0])
  for (const { counts } of (await json('verify --since 1d')).consumers)
    expect(counts).toMatchObject({ handled: 1, dead: 1, missing: 0, unknown: 1 })

  for (const name of ['Mail', 'Books']) await purge(name)
  provider.statusOf = () => 200
  expect(await check()).toBe(2)
  expect(await cli('verify --resend --since 1d --yes')).toMatchObject({ code: 0 })
  for (const name of ['Mail', 'Books']) await cli(`redrive --consumer ${name} --all --yes`)
  expect(await check()).toBe(0)
  const ids = ['fine', 'refused', 'purged']
  expect([calls('Mail', ...ids), await commits('Books', ...ids)]).toEqual([
    [2, 2, 2],
    [2, 2, 2],
  ])
}, 300_000)

it('an event that a command has reopened and never sent is missing, although it was once dropped', async () => {
  provider.statusOf = () => 400
  const [eventId] = await publish(['unsent'])
  provider.statusOf = () => 200
  for (const name of ['Mail', 'Books']) await cli(`drop ${eventId} --consumer ${name} --yes`)
  const range = await during(() => replay(`--to Books --event ${eventId}`))
  expect([await check(), await check()]).toEqual([0, 0])

  const end = cloud.intercept(({ operation }, next) => {
    if (operation === 'SendMessageBatch') throw new AwsError('AccessDenied', 'No')
    return next()
  })
  expect(await replay(`--to Books --again ${range}`).finally(end)).toMatchObject({ code: 1, sent: 0 })
  expect(await check()).toBe(1)
  const plan = await cli('verify --resend --consumer Books --since 2h --dry-run')
  expect(plan.error).toContain('This sends 1 event')
  expect(plan.error).not.toContain('WARNING')
  expect(await replay(`--to Books --again ${range}`)).toMatchObject({ code: 0, sent: 1 })
  expect([await check(), await commits('Books', 'unsent')]).toEqual([0, [2]])
}, 300_000)
