import { Duration } from 'aws-cdk-lib'
import { expect, it } from 'vitest'
import { REDRIVE, RELAY, SWEEPER, setUpOutboxCloud } from '../../support/cloud/outbox-cloud.js'
import { moveNotices } from '../../support/cloud/queues.js'
import { readRows } from '../../support/cloud/rows.js'
import { thingHappened } from '../../support/events.js'
import { published } from '../calls.js'
import { IN_COMMIT_ORDER, setUpDeadLetter, writeDueEvents } from '../set-up.js'

// Each call has a timeout, so that the function has time left to record what it did. If Lambda stopped the invocation,
// that knowledge would be lost.

it.each([
  ['events', 'PutEvents'],
  ['dynamodb', 'BatchGetItem'],
  ['dynamodb', 'BatchExecuteStatement'],
])(
  'the relay does not time out when its calls of %s %s get no response for two minutes',
  async (service, operation) => {
    const setup = await setUpOutboxCloud(
      () => ({ sweeper: { interval: Duration.hours(1) } }),
      {},
      { streams: { shards: 1, ...IN_COMMIT_ORDER } },
    )
    const { cloud, outbox, ledger } = setup
    cloud.faults.inject({ service, operation, caller: RELAY, kind: 'time-out', to: '2m' })
    const events = Array.from({ length: 30 }, (_, index) =>
      thingHappened.create({ aggregateId: `${index % 3}`, data: { text: `${index}` } }),
    )
    await outbox.transact((tx) => tx.publish(...events))
    for (const { eventId } of events) ledger.acknowledge(eventId)
    await cloud.clock.advance('4m')
    await ledger.complete()
    await ledger.arrived(published(cloud).length)
    const rows = await readRows(setup)
    expect(rows.map(({ obStatus }) => obStatus)).toEqual(rows.map(() => 'PUBLISHED'))
    for (const row of rows) expect(row).not.toHaveProperty('obAttempts')
    // Only marks can have taken effect without a response, and the environment remembers which events were accepted.
    expect(ledger.balance()).toMatchObject({ arrived: 30, lost: [], phantom: [], duplicates: 0, altered: [] })
    expect(cloud.faults.applied().length).toBeGreaterThan(2)
    expect(cloud.invocations(RELAY).map(({ outcome }) => outcome)).not.toContain('error')
  },
)

it.each(['events', 'dynamodb', 'lambda'])(
  'the sweeper does not time out when its calls of the %s API get no response for three minutes',
  async (service) => {
    const setup = await setUpOutboxCloud(() => ({ sweeper: { interval: Duration.minutes(1) } }))
    const { cloud, ledger } = setup
    const caller = SWEEPER
    const stop = cloud.faults.inject({ service, caller, kind: 'time-out', to: '4m' })
    await writeDueEvents(setup, ['a', 'a', 'b', 'c'])
    await cloud.clock.advance('3m')
    expect(cloud.faults.applied().length).toBeGreaterThan(2)
    stop()
    await cloud.clock.advance('3m')
    await ledger.complete()
    await ledger.arrived(published(cloud).length)
    const rows = await readRows(setup)
    expect(rows.map(({ obStatus }) => obStatus)).toEqual(rows.map(() => 'PUBLISHED'))
    for (const row of rows) expect(row).not.toHaveProperty('obAttempts')
    expect(ledger.balance()).toMatchObject({ arrived: 4, lost: [], phantom: [], duplicates: 0, altered: [] })
    expect(cloud.invocations(SWEEPER).map(({ outcome }) => outcome)).not.toContain('error')
  },
)

it('the redrive does not time out when its write gets no response for eight minutes', async () => {
  const setup = await setUpDeadLetter()
  const { cloud, ledger, repair } = setup
  await repair()
  const fault = { service: 'dynamodb', operation: 'UpdateItem', caller: REDRIVE } as const
  cloud.faults.inject({ ...fault, kind: 'time-out', to: '8m' })
  await moveNotices(setup)
  await cloud.clock.advance('20m')
  await ledger.complete()
  await ledger.arrived(published(cloud).length)
  expect(cloud.faults.applied().length).toBeGreaterThan(2)
  expect(ledger.balance()).toMatchObject({ arrived: 1, lost: [], phantom: [], duplicates: 0, altered: [] })
  expect(cloud.invocations(REDRIVE).map(({ outcome }) => outcome)).not.toContain('error')
})
