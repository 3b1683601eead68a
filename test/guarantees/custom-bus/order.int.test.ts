import { expect, it } from 'vitest'
import { RELAY, SWEEPER } from '../../support/cloud/outbox-cloud.js'
import { readRows } from '../../support/cloud/rows.js'
import { PUT_EVENTS, setUpCustomBus } from './set-up.js'

const THROTTLE = {
  ...PUT_EVENTS,
  caller: RELAY,
  kind: 'partial',
  code: 'ThrottlingException',
  message: 'Rate exceeded.',
} as const

/** `ü` is not a valid SQS group ID. */
const AGGREGATES = ['a', 'b', 'c', 'ü']

const versions = (aggregateId: string, count: number): string[] =>
  Array.from({ length: count }, (_, index) => `${aggregateId}${index + 1}`)

const isEvent = (name: string) => (entry: Readonly<Record<string, unknown>>) =>
  String(entry['Detail']).includes(`"${name}"`)

it('keeps commit order up to the handler through a backlog, retries, a kill and a throttled aggregate', async () => {
  const { cloud, commit, handled } = await setUpCustomBus()
  const endOutage = cloud.faults.outage('eventsv2')
  // More than 100 rows would be sent in concurrent parts, whose calls would use up each other's faults.
  for (let version = 1; version <= 25; version += 1) await commit(...AGGREGATES.map((name) => name + version))
  await cloud.clock.advance('30s')

  // Only one fault applies to a call, so each fault gets a different part of the backlog.
  const faults: Record<string, () => void> = {
    a5: () => cloud.faults.inject({ ...PUT_EVENTS, kind: 'lost-answer', times: 1 }),
    a10: () => cloud.faults.inject({ ...THROTTLE, entries: isEvent('a11'), times: 4 }),
    b15: () =>
      cloud.faults.inject({
        ...THROTTLE,
        code: 'INTERNAL_ERROR',
        message: '',
        entries: isEvent('b16'),
        times: 2,
      }),
    c20: () => void cloud.kill(RELAY),
  }
  cloud.intercept((call, next) => {
    for (const [name, inject] of Object.entries(faults))
      if (call.operation === 'PutEvents' && (call.input['Entries'] as []).some(isEvent(name))) {
        delete faults[name]
        inject()
      }
    return next()
  })
  endOutage()
  await cloud.clock.advance('3m')

  expect(cloud.faults.applied().filter(({ kind }) => kind === 'partial')).toHaveLength(6)
  expect(cloud.deduplicatedEvents().length).toBeGreaterThan(AGGREGATES.length)
  for (const name of AGGREGATES) expect(handled(name)).toEqual(versions(name, 25))
})

it('keeps the order of a shuffled transaction through a crash, and through an unknown error code', async () => {
  const { cloud, commit, handled } = await setUpCustomBus()
  cloud.faults.crash(RELAY, { call: 1, when: 'before' })
  await commit(...versions('a', 8))
  await cloud.clock.advance('10s')

  cloud.faults.inject({ ...THROTTLE, code: 'NEW', message: 'Try again', entries: isEvent('b1'), times: 5 })
  await commit('b1', 'c1')
  await cloud.clock.advance('1s')
  await commit('b2')
  await cloud.clock.advance('10s')

  expect(cloud.faults.applied()).toHaveLength(6)
  expect([handled('a'), handled('b')]).toEqual([versions('a', 8), ['b1', 'b2']])
})

it('lets a later event overtake a throttled one when strictOrder is off', async () => {
  const { cloud, commit, handled } = await setUpCustomBus({ OUTBOX_STRICT_ORDER: 'false' })
  cloud.faults.inject({ ...THROTTLE, entries: isEvent('a1'), times: 1 })

  await commit('a1', 'a2')
  await cloud.clock.advance('30s')

  expect(handled('a')).toEqual(['a2', 'a1'])
})

it('delivers the other aggregates of a shard while one stays throttled', async () => {
  const setup = await setUpCustomBus()
  const { cloud, commit, handled } = setup
  const endThrottle = cloud.faults.inject({ ...THROTTLE, entries: isEvent('a1') })

  await commit('a1', 'a2', 'b1')
  await cloud.clock.advance('1s')
  await commit('b2')
  await cloud.clock.advance('10s')

  expect([handled('a'), handled('b')]).toEqual([[], ['b1', 'b2']])
  expect(cloud.logLines(RELAY).join()).not.toContain('Outages')
  expect((await readRows(setup)).filter(({ obAttempts }) => obAttempts !== undefined)).toEqual([])

  endThrottle()
  await cloud.clock.advance('2m')
  await cloud.invoke(SWEEPER, {})
  await cloud.clock.advance('5s')
  expect(handled('a')).toEqual(['a1', 'a2'])
})
