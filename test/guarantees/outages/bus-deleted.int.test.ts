import {
  CreateEventBusCommand,
  DeleteEventBusCommand,
  DeleteRuleCommand,
  EventBridgeClient,
  ListRulesCommand,
  ListTargetsByRuleCommand,
  PutRuleCommand,
  PutTargetsCommand,
  RemoveTargetsCommand,
} from '@aws-sdk/client-eventbridge'
import { Duration } from 'aws-cdk-lib'
import { expect, it } from 'vitest'
import { MINUTE } from '../set-up.js'
import { expectSettled } from './expectations.js'
import type { OutageSetup } from './set-up.js'
import { advanceTo, CALM, setUpOutage } from './set-up.js'

// When the bus is back, some records are older than the mapping's limit of two minutes, and some are younger. Nothing
// is sent without a bus, so there are no duplicates.
it('all events arrive when the bus is deleted and later recreated', async () => {
  const setup = await setUpOutage({
    // A bus with rules cannot be deleted, and the heartbeat alarm adds one.
    props: () => ({
      monitoring: false,
      relay: { maxRecordAge: Duration.minutes(2) },
      sweeper: { interval: Duration.minutes(5) },
    }),
    local: { streams: { shards: 1 } },
  })
  const { cloud, writer, watch, relay, sweeper } = setup
  await writer.keepWriting(CALM, MINUTE)
  const before = watch.accepted.length
  expect(before).toBe(writer.written.length)
  // Events sent within a minute of the last check of the bus can be lost. The next test covers that.
  await cloud.clock.advance('61s')
  const recreateBus = await deleteBus(setup)
  const begin = cloud.clock.now()
  for (const at of [0, 24 * MINUTE]) {
    await advanceTo(cloud, begin + at)
    await writer.keepWriting(CALM, MINUTE)
  }
  expect(watch.accepted).toHaveLength(before)
  const duringOutage = writer.written.slice(before).map(({ eventId }) => eventId)
  await recreateBus()
  await writer.keepWriting(CALM, 2 * MINUTE)
  await cloud.clock.advance('25m')
  await expectSettled(setup)
  expect(watch.sentBy(sweeper)).toContain(duringOutage.at(0))
  expect(watch.sentBy(relay)).toContain(duringOutage.at(-1))
})

// PutEvents reports success for a missing bus, so the relay checks the bus once a minute. That limits the guarantee.
it('deleting the bus loses only events that were sent within a minute of its last check', async () => {
  const setup = await setUpOutage({
    props: () => ({ monitoring: false, sweeper: { interval: Duration.minutes(10) } }),
    local: { streams: { shards: 1 } },
  })
  const { cloud, writer, ledger } = setup
  await writer.commit(writer.event())
  await cloud.quiet()
  const lastSeen = cloud.calls({ operation: 'DescribeEventBus' }).at(-1)?.at.getTime() ?? Number.NaN
  const recreateBus = await deleteBus(setup)
  for (let time = 0; time < 3 * MINUTE; time += 15_000) {
    await writer.commit(writer.event())
    await cloud.clock.advance(15_000)
  }
  await recreateBus()
  await cloud.clock.advance('2m')
  const late = writer.written.filter(({ at }) => at > lastSeen + MINUTE).map(({ eventId }) => eventId)
  const { lost, phantom, altered, duplicates } = ledger.balance()
  expect(late.length).toBeGreaterThan(5)
  expect(lost.filter((eventId) => late.includes(eventId))).toEqual([])
  expect(lost.length).toBeLessThan(writer.written.length - late.length)
  expect({ phantom, altered, duplicates }).toEqual({ phantom: [], altered: [], duplicates: 0 })
})

/** Deletes the outbox's bus and the ledger's rule. Returns a function that recreates both with the same names. */
async function deleteBus({ cloud, relay, sweeper }: OutageSetup): Promise<() => Promise<void>> {
  const events = new EventBridgeClient(cloud.clientConfig)
  const EventBusName = cloud.physicalId('Shop/Outbox/EventBus')
  const { Rules: [rule] = [] } = await events.send(new ListRulesCommand({ EventBusName }))
  const Rule = rule?.Name
  const { Targets = [] } = await events.send(new ListTargetsByRuleCommand({ EventBusName, Rule }))
  const Ids = Targets.flatMap(({ Id }) => Id ?? [])
  await events.send(new RemoveTargetsCommand({ EventBusName, Rule, Ids }))
  await events.send(new DeleteRuleCommand({ EventBusName, Name: Rule }))
  await events.send(new DeleteEventBusCommand({ Name: EventBusName }))

  return async () => {
    // As on AWS, an event that arrives between the creation of the bus and of its rule goes nowhere. That is not the
    // outbox's fault, so its calls fail until the rule exists.
    const faults = [relay, sweeper].map((caller) =>
      cloud.faults.inject({ service: 'events', caller, kind: 'unavailable' }),
    )
    await events.send(new CreateEventBusCommand({ Name: EventBusName }))
    await events.send(new PutRuleCommand({ EventBusName, Name: Rule, EventPattern: rule?.EventPattern }))
    await events.send(new PutTargetsCommand({ EventBusName, Rule, Targets }))
    for (const remove of faults) remove()
    events.destroy()
  }
}
