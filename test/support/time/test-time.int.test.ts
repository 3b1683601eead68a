import { setTimeout as sleep } from 'node:timers/promises'
import { App, Duration, Stack } from 'aws-cdk-lib'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { LocalCloud } from 'serverless-outbox/local'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Activity } from '../../../local/cloud/time/activity.js'
import { getTestTime, isPaused } from '../../../local/cloud/time/test-time.js'
import { START, useRealTime } from './test-time.js'

/** It computes for longer than its timeout, as on a slow machine. It has a timer that is due meanwhile. */
const SLOW = `exports.handler = async ({ wait }) => {
  if (wait) await new Promise((resolve) => setTimeout(resolve, wait))
  const [began, end] = [Date.now(), performance.now() + 1500]
  let hasFired = false
  setTimeout(() => { hasFired = true }, 500)
  while (performance.now() < end) await require('node:fs/promises').stat('.')
  return { took: Date.now() - began, hasFired }
}`

const app = new App({ context: { 'aws:cdk:enable-path-metadata': true } })
new LambdaFunction(new Stack(app, 'Shop'), 'Slow', {
  runtime: Runtime.NODEJS_26_X,
  handler: 'index.handler',
  code: Code.fromInline(SLOW),
  timeout: Duration.seconds(1),
})
const assembly = app.synth().directory

async function setUp(): Promise<LocalCloud> {
  const cloud = await LocalCloud.start({ assembly })
  onTestFinished(() => cloud.stop())
  return cloud
}

it('no time passes for a function while it is busy', async () => {
  const cloud = await setUp()
  const result = await cloud.invoke('Shop/Slow', {})
  expect(result).toMatchObject({ kind: 'success', payload: { took: 0, hasFired: false } })
})

it('the time stands still again when a function goes on after a timer', async () => {
  const cloud = await setUp()
  expect(await cloud.invoke('Shop/Slow', { wait: 20 })).toMatchObject({ kind: 'success' })
})

it('work that outlasts its cloud does not keep the time still', () => {
  const activity = new Activity(getTestTime())
  onTestFinished(activity.begin('an interceptor'))
  expect(isPaused(getTestTime()?.shared)).toBe(true)
  activity.releaseTestTime()
  activity.begin('a late call')()
  expect(isPaused(getTestTime()?.shared)).toBe(false)
})

it("the time runs while the cloud is idle, and the test's `Date` has it", async () => {
  const cloud = await setUp()
  await cloud.quiet()
  const before = Date.now()
  await sleep(50)
  expect(cloud.clock.now()).toBeGreaterThan(before)
  expect(new Date().getUTCFullYear()).toBeGreaterThanOrEqual(new Date(START).getUTCFullYear())
})

it('a cloud begins at the start, also after another one has moved its clock and a test has mocked the date', async () => {
  const first = await setUp()
  await first.clock.advance('3h')
  await first.stop()
  vi.setSystemTime(0)
  vi.useRealTimers()
  const { clock } = await setUp()
  expect(Math.floor((clock.now() - START) / 3_600_000)).toBe(0)
})

it('after `useRealTime`, a slow function runs into its timeout', async () => {
  useRealTime()
  const cloud = await setUp()
  expect(Date.now()).toBeLessThan(START)
  expect(await cloud.invoke('Shop/Slow', {})).toMatchObject({ errorType: 'Sandbox.Timedout' })
})
