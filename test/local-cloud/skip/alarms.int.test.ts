import { EventBridge } from '@aws-sdk/client-eventbridge'
import { Scheduler, type UpdateScheduleInput } from '@aws-sdk/client-scheduler'
import { Duration } from 'aws-cdk-lib'
import type { LocalCloud } from 'serverless-outbox/local'
import { beforeAll, expect, it } from 'vitest'
import { setTimers } from '../../../bench/skip/timer-app.js'
import { DAY, HOUR, MINUTE } from '../../../local/cloud/time/clock.js'
import { firingAlarms, runsOf, setUp, synth } from './set-up.js'

let assembly: string

beforeAll(async () => {
  assembly = await synth({ names: ['Loans'], consumer: { retry: { giveUpAfter: Duration.minutes(5) } } })
})

async function setSchedule(cloud: LocalCloud, part: string, State: 'ENABLED' | 'DISABLED') {
  const scheduler = new Scheduler(cloud.clientConfig)
  const Name = cloud
    .resources('AWS::Scheduler::Schedule')
    .find(({ logicalId }) => logicalId.includes(part))?.ref
  await scheduler.updateSchedule({
    ...((await scheduler.getSchedule({ Name })) as UpdateScheduleInput),
    State,
  })
  scheduler.destroy()
}

async function setRule(cloud: LocalCloud, action: 'disableRule' | 'enableRule') {
  const rule = cloud.resources('AWS::Events::Rule').find(({ logicalId }) => logicalId.includes('Timers'))
  const [EventBusName, Name] = String(rule?.ref).split('|')
  const events = new EventBridge(cloud.clientConfig)
  await events[action]({ EventBusName, Name }).finally(() => events.destroy())
}

it('no alarm fires for the runs that a skip leaves out, even if it is stopped', async () => {
  const cloud = await setUp(assembly)
  const start = cloud.clock.now()
  const stopping = new AbortController()
  void cloud.clock.sleep(DAY / 4).then(() => stopping.abort())

  await cloud.clock.skip('30d', stopping.signal)
  expect(cloud.clock.now()).toBeLessThan(start + DAY)
  expect(firingAlarms(cloud)).toEqual([])
  await cloud.clock.advance('3m')
  expect(firingAlarms(cloud)).toEqual([])
  for (const duration of ['2h', '2h', '2h', '1d']) {
    await cloud.clock.skip(duration)
    expect(firingAlarms(cloud)).toEqual([])
  }
})

it('an alarm that began early in a skip says since when', async () => {
  const cloud = await setUp(assembly)
  const dueAt = cloud.clock.now() + HOUR
  await setTimers(cloud, { broken: { dueAt, later: [], failsUntil: dueAt + DAY } })
  await cloud.clock.skip('3d')
  const firing = cloud.alarms
    .all()
    .map((alarm) => cloud.alarms.statusOf(alarm))
    .filter(({ state }) => state === 'ALARM')
  expect(firing).toHaveLength(1)
  expect(firing[0]?.since).toBeGreaterThan(dueAt + 5 * MINUTE)
  expect(firing[0]?.since).toBeLessThan(dueAt + 20 * MINUTE)
})

it.each(['2h', '3d', '40d'])('a skip of %s raises the alarm for a missed event', async (duration) => {
  const cloud = await setUp(
    await synth({ names: ['Loans'], outbox: { archive: false, keepArchiveFor: undefined } }),
  )
  const dueAt = cloud.clock.now() + MINUTE
  await setTimers(cloud, { handled: { dueAt, later: [], failsUntil: 0 } })
  await cloud.clock.skip('10m')
  await setRule(cloud, 'disableRule')
  await setTimers(cloud, { lost: { dueAt, later: [], failsUntil: 0 } })
  await cloud.clock.skip('3m')
  await setRule(cloud, 'enableRule')

  const fired = cloud.clock.sleep(2 * HOUR - 1).then(() => firingAlarms(cloud))
  await cloud.clock.skip(duration)

  expect(await fired).toEqual(['events-missing'])
  // As on AWS, the alarm ends when the event's row expires.
  expect(firingAlarms(cloud)).toEqual(duration === '40d' ? [] : ['events-missing'])
  expect(runsOf(cloud, 'Loans/Verifier').length).toBeLessThan(10)
  const queries = cloud.calls({ service: 'dynamodb', operation: 'Query' })
  expect(queries.length).toBeLessThan(1_500)
})

it('a real fault raises its alarm by the end of a skip, although no event is due', async () => {
  const cloud = await setUp(assembly)
  const alarmsAfterSkip = async () => {
    await cloud.clock.skip('6h')
    return firingAlarms(cloud)
  }

  cloud.faults.outage('events')
  expect(await alarmsAfterSkip()).toEqual(['no-heartbeat', 'verify-failing'])
  cloud.faults.clear()

  cloud.faults.outage('s3')
  expect(await alarmsAfterSkip()).toEqual(['keeper-failing'])
  cloud.faults.clear()

  await setSchedule(cloud, 'Sweep', 'DISABLED')
  expect(await alarmsAfterSkip()).toEqual(['no-heartbeat'])
  await setSchedule(cloud, 'Sweep', 'ENABLED')

  await setRule(cloud, 'disableRule')
  expect(await alarmsAfterSkip()).toEqual(['consumer-stalled'])
})
