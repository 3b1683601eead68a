// The outbox on a v2 bus, from a commit to a consumer. The other files here experiment with the bus alone.

import { customBusEntry } from '../../../../lib/destination/custom-bus-destination.js'
import { CUSTOM_BUS_MAX_EVENT_BYTES } from '../../../../lib/limits.js'
import { ATTRIBUTE } from '../../../../lib/store/layout.js'
import { aggregateKey } from '../../../../lib/store/row.js'
import { CannotRun, type Check, type CheckContext, type Finding } from '../../check.js'
import { type Call, SOURCE } from '../../probe/protocol.js'
import { AS_INTENDED, attempt } from '../attempts.js'
import { poll, shared } from '../context.js'
import { arrivalsOf, effectsOf, LATER, positions, readRow, stuck } from '../evidence.js'
import { commit, prepareAs } from '../probe.js'
import { STACK_EVENT_SUBSCRIBER } from '../stack-events.js'
import { busPolicy, DEPLOYMENT_CHECKS } from './deployments.js'
import { PAGE, testEvent } from './experiment.js'
import { BILLED_SIZE, quietMinute, sumsOf } from './metrics.js'
import { PUBLISHING_CHECKS } from './publishing.js'
import { SUBSCRIBER_CHECKS } from './subscribers.js'

/** The relay has to work with the bus policy in place. If AWS rejects the policy, the checks go on without it. */
async function ready(context: CheckContext): Promise<void> {
  await Promise.allSettled([quietMinute(context), busPolicy(context)])
}

function putEntry(context: CheckContext, entry: object): Call {
  return { operation: 'CustomBusPutEvents', input: { EventBusArn: context.output('Bus'), Entries: [entry] } }
}

/** Lets the relay publish an event, then repeats it under the relay's role, as a retry after a lost response would. */
async function deduplication(context: CheckContext): Promise<Finding | string> {
  await ready(context)
  const [event] = await commit(context, 'Main', { aggregateId: 'repeated' })
  if ((await arrivalsOf(context, [event], LATER)).length === 0)
    return stuck(context, 'Main', event, 'never arrived')
  const row = await readRow(context, 'Main', event)
  // Leave out the time, because a Date cannot be sent to the probe as JSON.
  const { Time: _, ...entry } = customBusEntry({
    id: event.eventId,
    aggregate: aggregateKey(event),
    source: SOURCE,
    type: event.aggregateType,
    detail: String(row?.[ATTRIBUTE.detail]),
    time: new Date(event.at).toISOString(),
  })
  const { successCode } = await prepareAs(context, 'Relay', putEntry(context, entry))
  if (successCode !== 'DEDUPLICATED') return `the repeat was answered with ${successCode}`
  const later = await commit(context, 'Main', { aggregateId: 'repeated', version: 2 })
  if ((await arrivalsOf(context, later, { within: 60 })).length === 0)
    throw new CannotRun('The next event did not arrive in 60 s, so the repeat may still be on its way.')
  await context.clock.sleep(10_000)
  const { length } = await arrivalsOf(context, [event])
  return `sent twice, arrived ${length === 1 ? 'once' : `${length} times`}`
}

const VERSIONS = 20
const IN_ORDER = `${VERSIONS} events, once each and in order`

/** SQS would reject this aggregate's ID as a message group, so the relay has to replace it. */
const fifoHistory = shared(async (context) => {
  await ready(context)
  const aggregate = { aggregateType: 'Fifo', aggregateId: 'Zoë & co' } as const
  const events = await commit(
    context,
    'Main',
    ...Array.from({ length: VERSIONS }, (_, index) => ({ ...aggregate, version: index + 1 })),
  )
  return { events, handled: positions(events, await effectsOf(context, events, LATER)) }
})

async function order(context: CheckContext): Promise<Finding | string> {
  const { events, handled } = await fifoHistory(context)
  if (handled.length === 0) return stuck(context, 'Main', events[0], 'no event was handled')
  if (handled.length === VERSIONS && handled.every((position, index) => position === index)) return IN_ORDER
  return {
    actual: 'events are missing, repeated or out of order',
    detail: `Versions handled: ${handled.map((position) => position + 1).join(', ')}.`,
  }
}

/** Leaves room for the event's metadata. */
const LARGEST_TEXT = CUSTOM_BUS_MAX_EVENT_BYTES - 1000

async function largestEvent(context: CheckContext): Promise<Finding | string> {
  await ready(context)
  const events = await commit(context, 'Main', { aggregateId: 'largest', text: 'x'.repeat(LARGEST_TEXT) })
  const effects = await effectsOf(context, events, LATER)
  return effects.length > 0 ? 'handled' : stuck(context, 'Main', events[0], 'not handled')
}

async function guard(context: CheckContext): Promise<Finding> {
  if (!(await busPolicy(context)).succeeded)
    throw new CannotRun('The bus has no policy. See custom-bus-policy.')
  await ready(context)
  const { entry } = testEvent('Unheard')
  return attempt(context, 'Neighbour', {
    allowed: { 'its own source': putEntry(context, entry) },
    denied: { "the outbox's source": putEntry(context, { ...entry, Source: SOURCE }) },
  })
}

async function subscriberMetrics(context: CheckContext): Promise<string> {
  if ((await fifoHistory(context)).handled.length === 0)
    throw new CannotRun('No event was handled. See custom-order.')
  const dimensions = JSON.parse(context.output('FifoDimensions'))
  const hasData = async (): Promise<boolean> =>
    (await sumsOf(context, 'EventsDelivered', dimensions)).size > 0
  if (await poll(context, { within: 240, every: 30 }, hasData, Boolean)) return 'has data'
  const arns = { EventBus: context.output('Bus'), Subscriber: context.output('FifoSubscriber') }
  return (await sumsOf(context, 'EventsDelivered', arns)).size > 0
    ? 'the dimensions are ARNs'
    : 'no data in 240 s'
}

/** The checks of the stack in `../../stack-custom-bus.ts`. They can run only once per deployment. */
export const CUSTOM_BUS_CHECKS: readonly Check[] = [
  {
    id: 'custom-deduplication',
    kind: 'requirement',
    assumption: 'The bus drops a repeat of an event that the relay has published.',
    dependents: ['lib/destination/custom-bus-destination.ts', 'docs/guarantees.md', PAGE],
    expected: 'sent twice, arrived once',
    run: deduplication,
  },
  {
    id: 'custom-order',
    kind: 'requirement',
    assumption:
      "A FIFO consumer gets an aggregate's events in commit order, even if SQS would reject its ID.",
    dependents: ['lib/cdk/consumer/subscriber.ts', 'lib/destination/custom-bus-ids.ts', 'docs/guarantees.md'],
    expected: IN_ORDER,
    run: order,
  },
  {
    id: 'custom-largest-event',
    kind: 'requirement',
    assumption: "An event just below the outbox's size limit reaches a consumer.",
    dependents: ['lib/limits.ts', PAGE],
    expected: 'handled',
    run: largestEvent,
  },
  {
    id: 'custom-bus-guard',
    kind: 'requirement',
    assumption: "The bus policy stops another role from calling PutEvents with the outbox's source.",
    dependents: ['lib/cdk/guards/bus-guard.ts', 'docs/custom-event-bus.md'],
    expected: AS_INTENDED,
    run: guard,
  },
  {
    id: 'custom-subscriber-metrics',
    kind: 'requirement',
    assumption: "A subscriber's metrics have the dimensions that its alarms use.",
    dependents: ['lib/cdk/consumer/subscriber.ts', 'docs/operations.md'],
    expected: 'has data',
    run: subscriberMetrics,
  },
  ...PUBLISHING_CHECKS,
  ...SUBSCRIBER_CHECKS,
  ...DEPLOYMENT_CHECKS,
  BILLED_SIZE,
  STACK_EVENT_SUBSCRIBER,
]
