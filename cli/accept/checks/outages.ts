import { EventBridgeClient, PutPermissionCommand, RemovePermissionCommand } from '@aws-sdk/client-eventbridge'
import { LambdaClient, UpdateEventSourceMappingCommand } from '@aws-sdk/client-lambda'
import { isDenial } from '../../../lib/destination/event-bridge-errors.js'
import { ATTRIBUTE } from '../../../lib/store/layout.js'
import { isPlainObject, parseJson } from '../../../lib/util/json.js'
import { CannotRun, type Check, type CheckContext } from '../check.js'
import type { CommittedEvent } from '../probe/protocol.js'
import { poll, type Shared, shared } from './context.js'
import { mappingState } from './delivery.js'
import { arrivalsOf, LATER, missing, peek, reaches, readRow, stuck } from './evidence.js'
import { type Committed, commit, invoke, putEvents } from './probe.js'

const STATEMENT_ID = 'BlockedByCheck'

/**
 * Commits events while nobody may publish, and gives the permission back a minute later. Returns the status that the
 * first event had by then. The denial is in the bus's policy, so it goes with the bus if the run is stopped.
 */
export const blockedMinute: Shared<{ events: Committed; status: unknown }> = shared(async (context) => {
  const { client, clock, output } = context
  const [before] = await commit(context, 'Blocked', { aggregateId: 'before' })
  if (!(await reaches(context, 'Blocked', before, 'PUBLISHED')))
    throw new CannotRun(
      `The relay did not publish even with its permission. ${await mappingState(context, 'Blocked')}`,
    )

  const EventBusName = output('BlockedBusName')
  const denial = {
    Sid: STATEMENT_ID,
    Effect: 'Deny',
    Principal: { AWS: '*' },
    Action: 'events:PutEvents',
    Resource: output('BlockedBus'),
  }
  const Policy = JSON.stringify({ Version: '2012-10-17', Statement: [denial] })
  await client(EventBridgeClient).send(new PutPermissionCommand({ EventBusName, Policy }))
  await untilBlocked(context)
  const events = await commit(
    context,
    'Blocked',
    ...[1, 2, 3].map((version) => ({ aggregateId: 'blocked', version })),
  )
  await clock.sleep(60_000)
  const status = (await readRow(context, 'Blocked', events[0]))?.[ATTRIBUTE.status]
  await client(EventBridgeClient).send(
    new RemovePermissionCommand({ EventBusName, StatementId: STATEMENT_ID }),
  )
  if (status === 'PUBLISHED' && (await arrivalsOf(context, [events[0]])).length > 0)
    throw new CannotRun('EventBridge still let the relay publish after the bus was blocked.')
  return { events, status }
})

/** Waits until the bus denies calls. A new policy does not reach all of EventBridge's servers at the same moment. */
async function untilBlocked(context: CheckContext): Promise<void> {
  const calls = Array(5).fill(putEvents(context.output('BlockedBus'), 'neighbour'))
  const isBlocked = async (): Promise<boolean> =>
    (await invoke(context, 'Neighbour', 'call', calls)).every(({ codes }) => codes.every(isDenial))
  if (!(await poll(context, { within: 120, every: 10 }, isBlocked, Boolean)))
    throw new CannotRun("A denial in the bus's policy had no effect within two minutes. See guard-bus.")
  await context.clock.sleep(30_000)
}

/** An event in the outbox whose relay cannot start. */
export const strandedEvent: Shared<CommittedEvent> = shared(async (context) => {
  const [event] = await commit(context, 'Broken', { aggregateId: 'stranded' })
  return event
})

/** What Lambda sent to the failure queue, if anything. */
export const failureMessage: Shared<string | undefined> = shared(async (context) => {
  await strandedEvent(context)
  return peek(context, 'BrokenFailures')
})

/**
 * Makes the broken relay crash on a second event. The first record may expire before a new mapping invokes anything,
 * but by now the mapping is running.
 */
export const relayCrash: Shared<void> = shared(async (context) => {
  await failureMessage(context)
  await commit(context, 'Broken', { aggregateId: 'crash' })
  await context.clock.sleep(10_000)
})

const POSITION_FIELDS = ['shardId', 'startSequenceNumber', 'endSequenceNumber', 'batchSize', 'streamArn']

export const OUTAGE_CHECKS: readonly Check[] = [
  {
    id: 'permission-removed',
    kind: 'requirement',
    assumption: 'While the relay may not publish, events wait. They arrive once the permission is back.',
    dependents: ['lib/delivery/call.ts', 'lib/destination/event-bridge-errors.ts', 'docs/guarantees.md'],
    expected: 'PENDING, then all arrived',
    run: async (context) => {
      const { events, status } = await blockedMinute(context)
      const arrivals = await arrivalsOf(context, events, LATER)
      const [lost] = missing(events, arrivals)
      if (lost !== undefined) return stuck(context, 'Blocked', lost, `${status}, then not all arrived`)
      const waited = Math.max(...arrivals.map(({ at }) => at)) - events[0].at
      return {
        actual: `${status}, then all arrived`,
        detail: `${Math.round(waited / 1000)} s after their commit`,
      }
    },
  },
  {
    id: 'stream-failure-message',
    kind: 'requirement',
    assumption:
      'When Lambda gives up on a stream batch, it can send its position to the guarded failure queue.',
    dependents: ['lib/cdk/relay.ts', 'lib/cdk/guards/guards.ts', 'lib/dead-letter/redrive-message.ts'],
    expected: 'names the stream position',
    run: async (context) => {
      const body = await failureMessage(context)
      if (body === undefined) return { actual: 'no message', detail: await mappingState(context, 'Broken') }
      const message = parseJson(body)
      const batch = isPlainObject(message) ? message['DDBStreamBatchInfo'] : undefined
      const absent = POSITION_FIELDS.filter((field) => !isPlainObject(batch) || batch[field] === undefined)
      return absent.length === 0
        ? 'names the stream position'
        : { actual: `lacks ${absent.join(', ')}`, detail: body }
    },
  },
  {
    id: 'sweeper-rescues',
    kind: 'requirement',
    assumption:
      'The sweeper notices a disabled stream mapping, and delivers the event that the relay never sent.',
    dependents: ['lib/sweeper/grace.ts', 'docs/guarantees.md'],
    expected: 'arrived',
    run: async (context) => {
      const event = await strandedEvent(context)
      await relayCrash(context)
      // With the mapping enabled, the sweeper would wait a quarter of an hour for the relay.
      const disable = new UpdateEventSourceMappingCommand({
        UUID: context.output('BrokenMapping'),
        Enabled: false,
      })
      await context.client(LambdaClient).send(disable)
      const [arrival] = await arrivalsOf(context, [event], { ...LATER, within: 420 })
      if (arrival === undefined) return stuck(context, 'Broken', event, 'never arrived')
      return { actual: 'arrived', detail: `${Math.round((arrival.at - event.at) / 1000)} s after its commit` }
    },
  },
]
