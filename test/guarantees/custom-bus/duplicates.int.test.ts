import { expect, it } from 'vitest'
import { killCaller, type OutboxCloudSetup, RELAY, SWEEPER } from '../../support/cloud/outbox-cloud.js'
import { readRows } from '../../support/cloud/rows.js'
import { published } from '../calls.js'
import { writeDueEvents } from '../set-up.js'
import { PUT_EVENTS, setUpCustomBus } from './set-up.js'

/** Counts the calls that send an aggregate's events. Add it after any interceptor that stops a call. */
function countSends({ cloud }: OutboxCloudSetup): (text: string) => number {
  const bodies: string[] = []
  cloud.intercept((call, next) => {
    if (call.operation === 'PutEvents') bodies.push(JSON.stringify(call.input))
    return next()
  })
  return (text) => bodies.filter((body) => body.includes(`Thing#${text}`)).length
}

async function expectEachOnce(setup: OutboxCloudSetup, events: number): Promise<void> {
  expect(await readRows(setup)).toMatchObject(Array(events).fill({ obStatus: 'PUBLISHED' }))
  expect(published(setup.cloud)).toHaveLength(events)
  await setup.ledger.arrived(events)
  expect(setup.ledger.balance()).toMatchObject({ arrived: events, lost: [], duplicates: 0 })
}

it('stores each event once despite lost responses, a killed relay and failed updates', async () => {
  const setup = await setUpCustomBus()
  const { cloud, commit } = setup
  const sends = countSends(setup)

  cloud.faults.inject({ ...PUT_EVENTS, caller: RELAY, kind: 'lost-answer', times: 3 })
  await commit('a1')
  await cloud.clock.advance('30s')

  // The relay's calls are the look-up, PutEvents and the mark.
  cloud.faults.crash(RELAY, { call: 2, when: 'after' })
  await commit('b1')
  await cloud.clock.advance('30s')

  const repair = cloud.faults.inject({
    service: 'dynamodb',
    operation: 'BatchExecuteStatement',
    kind: 'server-error',
  })
  await commit('c1')
  await cloud.clock.advance('20s')
  // A new process does not remember what the old one sent.
  await cloud.kill(RELAY)
  repair()
  await cloud.clock.advance('1m')

  expect(['a', 'b', 'c'].map(sends)).toEqual([4, 2, 2])
  await expectEachOnce(setup, 3)
})

it('stores an event once when two sweepers send it, but twice when the second copy is over five minutes late', async () => {
  const setup = await setUpCustomBus()
  const { cloud } = setup
  let lateCall: (() => Promise<unknown>) | undefined
  cloud.intercept((call, next) => {
    if (
      lateCall !== undefined ||
      call.operation !== 'PutEvents' ||
      !JSON.stringify(call.input).includes('Thing#')
    )
      return next()
    lateCall = next
    return killCaller(cloud, call)
  })
  const sends = countSends(setup)
  const sweepTwice = async (aggregateId: string): Promise<void> => {
    await writeDueEvents(setup, [aggregateId])
    await cloud.invoke(SWEEPER, {})
    await cloud.clock.advance('3m')
    await cloud.invoke(SWEEPER, {})
  }

  // The first sweeper's call is still on its way when its lease ends and the second one sends the event.
  await sweepTwice('a')
  await lateCall?.()
  expect(sends('a')).toBe(2)
  await expectEachOnce(setup, 1)

  await cloud.clock.advance('301s')
  await lateCall?.()
  expect(published(cloud)).toHaveLength(2)
})

it('keeps events while the bus is missing, and counts no attempt', async () => {
  const setup = await setUpCustomBus()
  const { cloud, commit } = setup
  const repair = cloud.faults.inject({
    ...PUT_EVENTS,
    kind: 'error',
    code: 'ResourceNotFoundException',
    status: 404,
  })

  await commit('a1', 'b1')
  await cloud.clock.advance('1m')
  const rows = await readRows(setup)
  expect(rows.map(({ obShard, obAttempts }) => [String(obShard)[0], obAttempts])).toEqual(
    Array(2).fill(['P', undefined]),
  )

  repair()
  await cloud.clock.advance('2m')
  await expectEachOnce(setup, 2)
})
