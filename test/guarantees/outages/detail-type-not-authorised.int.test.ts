import { EventBridgeClient, PutPermissionCommand, RemovePermissionCommand } from '@aws-sdk/client-eventbridge'
import { Duration } from 'aws-cdk-lib'
import { defineEvent } from 'serverless-outbox'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { RELAY } from '../../support/cloud/outbox-cloud.js'
import { sumOfMetric } from '../calls.js'
import { HOUR, IN_COMMIT_ORDER, MINUTE } from '../set-up.js'
import { denyUntil } from './admin-changes.js'
import { arrivalDelay, expectSettled, RELAY_DELAY } from './expectations.js'
import { advanceTo, setUpOutage } from './set-up.js'

const INTERVAL = 10 * MINUTE

const thingForbidden = defineEvent('ThingForbidden', {
  version: 1,
  aggregateType: 'Thing',
  schema: z.object({}),
})

// EventBridge did not accept the denied entries, so there are no duplicates.
it('events whose detail-type the role may not send wait for hours, and do not delay other types', async () => {
  const setup = await setUpOutage({
    props: () => ({ sweeper: { interval: Duration.millis(INTERVAL) } }),
    local: { streams: { shards: 1, ...IN_COMMIT_ORDER } },
  })
  const { cloud, writer, watch } = setup
  const begin = cloud.clock.now()
  const end = begin + 6 * HOUR
  denyUntil(setup, end, {
    Action: 'events:PutEvents',
    Resource: '*',
    Condition: { StringEquals: { 'events:detail-type': thingForbidden.type } },
  })
  const forbidden: string[] = []
  const behind: string[] = []
  const others: string[] = []
  for (const at of [begin, begin + 3 * HOUR, end - 5 * MINUTE]) {
    await advanceTo(cloud, at)
    const event = thingForbidden.create({ aggregateId: 'half', data: {} })
    const later = writer.event('behind', 'half')
    const free = [writer.event(), writer.event(), writer.event()]
    await writer.commit(...free, event, later)
    forbidden.push(event.eventId)
    behind.push(later.eventId)
    others.push(...free.map(({ eventId }) => eventId))
    await cloud.clock.advance(MINUTE)
  }
  // Single entries were denied, in calls whose other entries were accepted.
  expect(await sumOfMetric(cloud, 'EventsDenied')).toBeGreaterThan(forbidden.length)
  expect(watch.accepted.filter((eventId) => forbidden.includes(eventId))).toEqual([])
  for (const eventId of others) expect(arrivalDelay(setup, eventId)).toBeLessThan(RELAY_DELAY)

  // Waits for the longest backoff and one sweep.
  await advanceTo(cloud, end + 15 * MINUTE + INTERVAL)
  await expectSettled(setup)
  // The relay hands over an aggregate's later events with the failed one, and the next sweep sends them.
  for (const eventId of behind)
    expect(arrivalDelay(setup, eventId)).toBeLessThan(MINUTE + INTERVAL + RELAY_DELAY)
})

// Unlike a condition on the role, this fails the whole call, including the entries of other types.
it("events whose detail-type the bus's policy denies wait, and do not delay the others in their call", async () => {
  const setup = await setUpOutage({ local: { streams: { shards: 1, delayedTransactions: 0 } } })
  const { cloud, writer, watch } = setup
  const bus = new EventBridgeClient(cloud.clientConfig)
  const EventBusName = cloud.physicalId('Shop/Outbox/EventBus')
  const Statement = {
    Sid: 'NoForbiddenThings',
    Effect: 'Deny',
    Principal: '*',
    Action: 'events:PutEvents',
    Resource: cloud.attribute('Shop/Outbox/EventBus', 'Arn'),
    Condition: { StringEquals: { 'events:detail-type': thingForbidden.type } },
  }
  await bus.send(
    new PutPermissionCommand({ EventBusName, Policy: JSON.stringify({ Statement: [Statement] }) }),
  )

  const others = [writer.event(), writer.event(), writer.event()]
  await writer.commit(thingForbidden.create({ aggregateId: 'alone', data: {} }), ...others)
  await cloud.clock.advance(3 * MINUTE)
  expect(cloud.calls({ operation: 'PutEvents', caller: RELAY })[0]?.errorCode).toBe('AccessDeniedException')
  expect([...watch.accepted].sort()).toEqual(others.map(({ eventId }) => eventId).sort())
  for (const { eventId } of others) expect(arrivalDelay(setup, eventId)).toBeLessThan(RELAY_DELAY)

  await bus.send(new RemovePermissionCommand({ EventBusName, RemoveAllPermissions: true }))
  await cloud.clock.advance(INTERVAL)
  await expectSettled(setup)
})
