// An outside effect has failed over a day ago, and its message is lost. So a resend refuses the event.

import { Duration } from 'aws-cdk-lib'
import { expect, it } from 'vitest'
import { order, setUp } from './set-up.js'

const { cloud, cli, must, publish, purge, effects } = await setUp(
  { sweeper: { interval: Duration.hours(1) } },
  [
    { name: 'Mail', types: ['Paid'], effects: 'outside', fifo: true },
    { name: 'Shipping', types: ['Moved'], effects: 'outside' }, // it ignores replays
  ],
)

const losesAnswer = () => ({ losesAnswerUntil: cloud.clock.now() + 60_000 })

async function resend(consumer: string) {
  const result = await cli(['verify', '--consumer', consumer, '--resend', '--yes'])
  await cloud.clock.advance('1m')
  return result
}

async function runPrintedResend(printed: string) {
  const [, command = ''] = /`outbox (verify .*? --include-old)/.exec(printed) ?? []
  const result = await cli([...command.split(' '), '--yes'])
  await cloud.clock.advance('1m')
  return result
}

it("keeps a FIFO consumer's later events of that aggregate behind it", async () => {
  await publish(order('Paid', 'stuck', 1, losesAnswer()))
  await publish(order('Paid', 'stuck', 2))
  await must('pause', '--consumer', 'Mail')
  await cloud.clock.advance('1m')
  await publish(order('Paid', 'other', 1))
  await purge('Shop/Outbox/Mail')
  await must('resume', '--consumer', 'Mail')
  await cloud.clock.skip('25h')

  const refused = await resend('Mail')
  expect([await effects('Mail', 'stuck'), await effects('Mail', 'other')]).toEqual([[1], [1]])
  expect(refused).toMatchObject({
    code: 1,
    error: expect.stringContaining('it waits for an earlier event of its aggregate'),
  })
  expect(refused.error).toContain('Later events of the same aggregates wait too.')

  expect(await runPrintedResend(refused.error)).toMatchObject({
    code: 0,
    error: expect.stringContaining('Mail will get 1 event that it first tried over 23 h'),
  })
  expect(await effects('Mail', 'stuck')).toEqual([1, 1, 2])
})

it('prints a resend with --include-old, which reaches a handler that ignores replays', async () => {
  await publish(order('Moved', 'ignored', 1, losesAnswer()))
  await purge('Shop/Outbox/Shipping')
  await cloud.clock.skip('25h')

  const refused = await resend('Shipping')
  expect([refused.code, await effects('Shipping', 'ignored')]).toEqual([1, [1]])
  expect(await runPrintedResend(refused.error)).toMatchObject({ code: 0 })
  expect(await effects('Shipping', 'ignored')).toEqual([1, 1])
})

it('refuses --include-old without --resend', async () => {
  expect(await cli(['verify', '--include-old'])).toMatchObject({
    code: 2,
    error: expect.stringContaining('--include-old only works with --resend'),
  })
})
