import { isDeepStrictEqual } from 'node:util'
import { GetEventSourceMappingCommand, LambdaClient } from '@aws-sdk/client-lambda'
import { DEFAULT_MAX_EVENT_BYTES } from '../../../lib/limits.js'
import { ATTRIBUTE } from '../../../lib/store/layout.js'
import { CannotRun, type Check, type CheckContext, type Finding } from '../check.js'
import type { CommittedEvent } from '../probe/protocol.js'
import { type Shared, shared } from './context.js'
import { arrivalsOf, effectsOf, LATER, missing, reaches, readRow, SOON, stuck } from './evidence.js'
import { type Committed, commit } from './probe.js'

/** The main outbox's first event. It is sent alone, so it meets a cold relay and a cold consumer. */
export const firstEvent: Shared<CommittedEvent> = shared(async (context) => {
  const [event] = await commit(context, 'Main', { aggregateId: 'first' })
  return event
})

/** Resolves once the main outbox is known to deliver. A new stream mapping can take minutes to start. */
export const delivering: Shared<void> = shared(async (context) => {
  const arrivals = await arrivalsOf(context, [await firstEvent(context)], LATER)
  if (arrivals.length === 0) throw new CannotRun('The first event never arrived. See delivery-cold.')
})

const WARM_EVENTS = 100
/** Events per round. It is small enough for one invocation of the writer. */
const WARM_ROUND = 20

/** Each event has its own aggregate, so the consumer holds none of them back. */
const warmEvents = shared(async (context): Promise<{ events: CommittedEvent[]; latencies: number[] }> => {
  await delivering(context)
  await effectsOf(context, [await firstEvent(context)])
  // Each shard of the stream starts its own relay, so the first round is not warm yet.
  await latenciesOf(context, await commitRound(context, 'warm-up'))
  const events: CommittedEvent[] = []
  while (events.length < WARM_EVENTS) events.push(...(await commitRound(context, `warm-${events.length}`)))
  return { events, latencies: await latenciesOf(context, events) }
})

function commitRound(context: CheckContext, name: string): Promise<Committed> {
  const round = Array.from({ length: WARM_ROUND }, (_, index) => ({ aggregateId: `${name}-${index}` }))
  return commit(context, 'Main', ...round)
}

/** Milliseconds from commit to consumer, shortest first. Events that were not handled in time are left out. */
async function latenciesOf(context: CheckContext, events: readonly CommittedEvent[]): Promise<number[]> {
  const deadline = context.clock.now() + SOON.within * 1000
  const latencies: number[] = []
  for (const event of events) {
    const [effect] = await effectsOf(context, [event], { within: (deadline - context.clock.now()) / 1000 })
    if (effect !== undefined) latencies.push(Math.round(effect.at - event.at))
  }
  return latencies.sort((a, b) => a - b)
}

/** How many events each transaction of `history` publishes. Equal sizes are the hardest case for an ordered consumer. */
export const TRANSACTION_SIZES: readonly number[] = [5, 5, 5, 5]

/**
 * Commits four transactions of one aggregate. It waits until latency has been measured, because held events keep the
 * consumer busy.
 */
export const history: Shared<Committed> = shared(async (context) => {
  await warmEvents(context)
  const commitVersion = (version: number): Promise<Committed> =>
    commit(context, 'Main', { aggregateId: 'history', version, events: TRANSACTION_SIZES[version - 1] })
  let events = await commitVersion(1)
  for (let version = 2; version <= TRANSACTION_SIZES.length; version += 1) {
    await context.clock.sleep(1000)
    events = [...events, ...(await commitVersion(version))]
  }
  return events
})

const DELAY_SECONDS = 90

export const DELIVERY_CHECKS: readonly Check[] = [
  {
    id: 'delivery-cold',
    kind: 'requirement',
    assumption:
      'The first event after a deployment passes the stream filter, is marked as published, and reaches its consumer.',
    dependents: ['lib/cdk/relay.ts', 'lib/cdk/consumer/rule.ts', 'docs/guarantees.md'],
    expected: 'published and handled',
    run: async (context) => {
      const event = await firstEvent(context)
      if (!(await reaches(context, 'Main', event, 'PUBLISHED'))) {
        const { actual, detail } = await stuck(context, 'Main', event, 'not published')
        return { actual, detail: `${detail} ${await mappingState(context, 'Main')}` }
      }
      const [effect] = await effectsOf(context, [event])
      if (effect === undefined) return 'published, but not handled'
      return {
        actual: 'published and handled',
        detail: `${Math.round(effect.at - event.at)} ms from commit to consumer`,
      }
    },
  },
  {
    id: 'delivery-warm',
    kind: 'requirement',
    assumption: 'Every committed event reaches its consumer.',
    dependents: ['lib/relay/relay.ts', 'docs/guarantees.md', 'docs/scaling.md'],
    expected: `${WARM_EVENTS} handled`,
    run: async (context) => {
      const { latencies } = await warmEvents(context)
      if (latencies.length === 0) return '0 handled'
      const [p50, p99] = [0.5, 0.99].map((share) => latencies[Math.ceil(share * latencies.length) - 1])
      return {
        actual: `${latencies.length} handled`,
        detail: `p50 ${p50} ms, p99 ${p99} ms from commit to consumer`,
      }
    },
  },
  {
    id: 'delivery-duplicates',
    kind: 'observation',
    assumption: 'While nothing fails, does each event come out of the bus only once?',
    dependents: ['docs/guarantees.md'],
    expected: '0 missing, 0 duplicates',
    run: async (context) => {
      const { events } = await warmEvents(context)
      await context.clock.sleep(60_000)
      const arrivals = await arrivalsOf(context, events)
      const lost = missing(events, arrivals).length
      return `${lost} missing, ${arrivals.length - (events.length - lost)} duplicates`
    },
  },
  {
    id: 'delivery-identity',
    kind: 'requirement',
    assumption: 'An event with unusual characters arrives with the data that was stored.',
    dependents: ['lib/event/detail.ts', 'docs/guarantees.md'],
    expected: 'unchanged and handled',
    run: (context) => deliverText(context, 'identity', 'é 漢 😀 "\\ </ \n \u2028 \uffff'),
  },
  {
    id: 'delivery-large',
    kind: 'requirement',
    assumption:
      'An event close to the default `maxEventBytes` fits through the table, the bus and the queue.',
    dependents: ['lib/limits.ts', 'lib/cdk/consumer/queues.ts'],
    expected: 'unchanged and handled',
    run: (context) => deliverText(context, 'large', 'x'.repeat(DEFAULT_MAX_EVENT_BYTES - 1000)),
  },
  {
    id: 'delivery-scheduled',
    kind: 'requirement',
    assumption: 'The schedule runs the sweeper, which sends a scheduled event once it is due.',
    dependents: ['lib/cdk/sweeper.ts', 'lib/sweeper/deliver-due.ts'],
    expected: 'arrived when due',
    run: async (context) => {
      await firstEvent(context)
      const [event] = await commit(context, 'Main', { aggregateId: 'scheduled', delaySeconds: DELAY_SECONDS })
      await context.clock.sleep(DELAY_SECONDS * 1000)
      const [arrival] = await arrivalsOf(context, [event], LATER)
      if (arrival === undefined) return stuck(context, 'Main', event, 'never arrived')
      const late = Math.round((arrival.at - event.at) / 1000) - DELAY_SECONDS
      return {
        actual: late < 0 ? 'arrived early' : 'arrived when due',
        detail: `${late} s after its due time`,
      }
    },
  },
]

async function deliverText(
  context: CheckContext,
  aggregateId: string,
  text: string,
): Promise<Finding | string> {
  await warmEvents(context)
  const [event] = await commit(context, 'Main', { aggregateId, text })
  const [arrival] = await arrivalsOf(context, [event])
  if (arrival === undefined) return stuck(context, 'Main', event, 'never arrived')
  const stored = String((await readRow(context, 'Main', event))?.[ATTRIBUTE.detail])
  if (!isDeepStrictEqual(JSON.parse(arrival.body).detail, JSON.parse(stored))) return 'changed'
  if ((await effectsOf(context, [event])).length === 0) return 'unchanged, but not handled'
  const detail = arrival.body.includes(stored)
    ? 'The bytes are the same.'
    : 'EventBridge wrote the JSON differently.'
  return { actual: 'unchanged and handled', detail }
}

/** Describes the stream mapping's state and last result, where Lambda reports why it cannot read a stream. */
export async function mappingState({ client, output }: CheckContext, outbox: string): Promise<string> {
  const command = new GetEventSourceMappingCommand({ UUID: output(`${outbox}Mapping`) })
  const { State, LastProcessingResult = 'none' } = await client(LambdaClient).send(command)
  return `The stream mapping is ${State}. Its last result: ${LastProcessingResult}.`
}
