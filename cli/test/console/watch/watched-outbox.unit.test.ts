import { expect, it } from 'vitest'
import type { RecordedCall } from '../../../../local/cloud/index.js'
import type { OutboxResources } from '../../../commands/shared/aws/find-outbox.js'
import { EventIds } from '../../../console/watch/event-ids.js'
import { Journeys } from '../../../console/watch/journeys.js'
import { FunctionCounts } from '../../../console/watch/resource-counts.js'
import type { WatchedBus } from '../../../console/watch/watched-bus.js'
import { WatchedOutbox, type WatchedOutboxOptions } from '../../../console/watch/watched-outbox.js'

const journeys = new Journeys()
const bus = { name: 'Bus', step: 'On the bus' } as unknown as WatchedBus

/** The construct has the same ID in each stack, so its functions have the same logical IDs too. */
function outboxOf(stack: string): WatchedOutbox {
  const outbox = {
    name: stack,
    stack,
    keys: {},
    tableName: stack,
    relayFunctionName: `${stack}-Relay`,
    sweeperFunctionName: `${stack}-Sweeper`,
  } as unknown as OutboxResources
  const cloud = { clock: { now: () => 0 } }
  const functions = new FunctionCounts()
  const options = {
    clients: {},
    cloud,
    outbox,
    bus,
    journeys,
    ids: new EventIds(),
    functions,
    recordAge: 3_600_000,
  }
  return new WatchedOutbox({ ...options, pathOf: (id: string) => id } as unknown as WatchedOutboxOptions)
}

function call(operation: string, eventIds: readonly string[], errorCode?: string): RecordedCall {
  const sourceArn = 'arn:aws:lambda:us-east-1:000000000000:function:One-Relay'
  return {
    service: 'events',
    operation,
    caller: { kind: 'function', name: 'Relay', sourceArn },
    at: new Date(0),
    input: { Entries: eventIds.map((id) => ({ Detail: `{"metadata":{"eventId":"${id}"}}` })) },
    ...(errorCode !== undefined && { errorCode }),
  } as unknown as RecordedCall
}

it('does not count calls from the relay of another stack with the same IDs', () => {
  const [one, two] = [outboxOf('One'), outboxOf('Two')]
  journeys.add('event', 0, bus.step)
  for (const outbox of [two, one]) outbox.onCall(call('PutEvents', ['event']))
  expect([one.state().relay.sent, two.state().relay.sent]).toEqual([1, 0])
})

it('counts accepted entries as sent, and failed calls as refused', () => {
  const one = outboxOf('One')
  journeys.add('taken', 0, bus.step)
  one.onCall(call('PutEvents', ['taken', 'failed']))
  one.onCall(call('PutEvents', ['failed'], 'ConnectionReset'))
  // In an outage, the relay makes this call before it sends anything.
  one.onCall(call('DescribeEventBus', [], 'ServiceUnavailable'))
  const { relay } = one.state()
  expect([relay.sent, relay.refused]).toEqual([1, 2])
})

it("does not blame the relay for the sweeper's refused calls", () => {
  const one = outboxOf('One')
  const refused = call('DescribeEventBus', [], 'ServiceUnavailable')
  const sourceArn = 'arn:aws:lambda:us-east-1:000000000000:function:One-Sweeper'
  one.onCall({ ...refused, caller: { ...refused.caller, sourceArn } })
  expect(one.state()).toMatchObject({ relay: { refused: 0 }, sweeper: { refused: 1 } })
})
