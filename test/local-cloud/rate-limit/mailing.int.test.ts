// Two consumers share a limit through faults and deployments. The last test removes the limit.

import { setImmediate } from 'node:timers/promises'
import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { Duration } from 'aws-cdk-lib'
import { expect, it, onTestFinished, vi } from 'vitest'
import { ENVIRONMENT } from '../../../lib/environment.js'
import { expectPaced, setUp, TWO_A_MINUTE } from './set-up.js'

const NEWS = 'Shop/NewsFunction'
const { cloud, clients, provider, assembly, publish, untilSent, countLeft } = await setUp({
  limit: TWO_A_MINUTE,
  consumers: { News: {}, Reset: {} },
})

async function expectSentOnce(ids: readonly string[]): Promise<void> {
  expect(await countLeft('News')).toEqual([0, 0])
  expect(provider.sent.toSorted()).toEqual(ids.toSorted())
}

it('sends an urgent mail long before a mailing has ended', async () => {
  const mailing = await publish('News', 10)
  await untilSent(1)
  const [urgent = ''] = await publish('Reset', 1)
  await untilSent(11, 30)

  await expectSentOnce([...mailing, urgent])
  expectPaced(provider.calls, 30_000)
  // One mail was sent before it, and the mailing's two invocations have a turn each.
  expect(provider.sent.indexOf(urgent)).toBeLessThanOrEqual(3)
  expect(provider.errors).toEqual([])
})

it('takes no turn for a duplicate', async () => {
  const ids = await publish('News', 2)
  await untilSent(2)
  await expectSentOnce(ids)
  const TableName = cloud.physicalId('Shop/Provider/Table')
  let tableCalls = 0
  onTestFinished(
    cloud.intercept((call, send) => {
      if (call.input['TableName'] === TableName) tableCalls += 1
      return send()
    }),
  )
  const QueueUrl = cloud.physicalId('Shop/Outbox/News/Queue')
  for (const { envelope } of cloud
    .events()
    .filter((one) => one.envelope['detail-type'] === 'News')
    .slice(-2))
    await clients.sqs.send(new SendMessageCommand({ QueueUrl, MessageBody: JSON.stringify(envelope) }))
  await cloud.clock.advance('5s')

  await expectSentOnce(ids)
  expect(tableCalls).toBe(0)
})

it("sends every mail once after an hour's outage of the provider, and paces the retries", async () => {
  provider.isDown = true
  const ids = await publish('News', 2)
  await cloud.clock.skip('1h')
  expect(provider.calls.length).toBeGreaterThan(4 * ids.length)
  expect(provider.errors).toHaveLength(provider.calls.length)
  provider.isDown = false
  await cloud.clock.skip('20m')

  await expectSentOnce(ids)
  expectPaced(provider.calls, 30_000)
})

it('stops both consumers while the provider asks for a pause, and counts no failure', async () => {
  provider.isOverQuota = true
  const [news = ''] = await publish('News', 1)
  await cloud.clock.advance('2m')
  const [urgent = ''] = await publish('Reset', 1)
  await cloud.clock.advance('8m')
  expect(provider.calls).toHaveLength(1)
  expect(cloud.logLines(NEWS).join('\n')).toMatch(
    new RegExp(`paused its rate limit for 900 seconds.*${news}`),
  )
  provider.isOverQuota = false
  await untilSent(2, 60)

  await expectSentOnce([news, urgent])
  expect(provider.errors).toEqual([])
})

it('keeps to a lower rate after a deployment in the middle of a mailing', async () => {
  const slower = assembly({ limit: { events: 1, per: Duration.minutes(1) } })
  const ids = await publish('News', 9)
  await untilSent(1)
  await cloud.deploy(slower)
  // The two turns that were booked before the deployment still have the old interval.
  await untilSent(provider.sent.length + 2)
  const before = provider.calls.length
  await untilSent(ids.length, 30)

  await expectSentOnce(ids)
  expectPaced(provider.calls.slice(before), 60_000)
  expect(provider.errors).toEqual([])
})

it('sends every mail once after a crash during the wait', async () => {
  const ids = await publish('News', 4)
  await untilSent(1)
  await cloud.kill(NEWS)
  // The messages come back after the queue's visibility timeout.
  await cloud.clock.skip('100m')

  await expectSentOnce(ids)
  expect(cloud.invocations(NEWS).filter(({ errorType }) => errorType !== undefined)).not.toEqual([])
  expectPaced(provider.calls, 60_000)
  expect(provider.errors).toEqual([])
})

it('loses nothing if the limit and its table are removed in the middle of a mailing', async () => {
  const unlimited = assembly({ limit: undefined })
  const ids = await publish('News', 6)
  await untilSent(1)
  let isDeploying = true
  const deployment = cloud.deploy(unlimited).finally(() => {
    isDeploying = false
  })
  // The mapping's new sizes take effect once its sleeping invocations have ended, and those need the clock to move.
  await vi.waitUntil(() => !(ENVIRONMENT.rateLimit in cloud.environmentOf(NEWS)), { timeout: 60_000 })
  while (isDeploying) await Promise.all([cloud.clock.advance('10s'), setImmediate()])
  await deployment
  await untilSent(ids.length, 30)

  await expectSentOnce(ids)
  expect(provider.errors).toEqual([])
})
