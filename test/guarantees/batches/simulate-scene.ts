// Runs the real `createConsumer` with the construct's variables and sizes, against models of SQS, Lambda and DynamoDB. The
// consumer counts each tenant's calls. Time is exact, because only fake timers move it. Times are seconds.

import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { SQSClient } from '@aws-sdk/client-sqs'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { vi } from 'vitest'
import { z } from 'zod'
import { ENVIRONMENT } from '../../../lib/environment.js'
import { createConsumer, defineConsumer, defineEvent, type Transaction } from '../../../lib/index.js'
import { eventBridgeEvent } from '../../../lib/testing/index.js'
import { seededRandom } from '../../../local/cloud/time/seeded-random.js'
import { START } from '../../support/fake-clock.js'
import { type DeploySettings, deployConsumers } from '../../support/simulation/deploy-consumers.js'
import { ModelledQueue } from '../../support/simulation/modelled-queue.js'
import { hasTimedOut, ModelledMapping } from './modelled-mapping.js'
import { never, sleep, time } from './time.js'
import { type TableFaults, UsageTable } from './usage-table.js'

/** An event's data. An event is innocent unless it is to blame for the scene's fault. */
const call = z.object({ tenant: z.string(), isToBlame: z.boolean() })
export type Call = z.infer<typeof call>

export interface Scene extends TableFaults {
  /** The events that arrive in one second, each at a random moment of it. */
  readonly traffic: (second: number, random: () => number) => Call[]
  /** For how long events arrive. */
  readonly seconds: number
  /** When the scene ends, unless the queue is empty earlier. @default - `seconds` */
  readonly until?: number
  /** Ends the scene early. It gets the number of events that have arrived, but are not handled. */
  readonly isOver?: (backlog: number) => boolean
  /** What the handler does before it adds to the counters. */
  readonly work?: (calls: readonly Call[], tx: Transaction) => Promise<unknown>
  /** Both kinds of consumer get two invocations by default. */
  readonly deploy?: Pick<DeploySettings, 'timeout' | 'batchSize' | 'batchingWindow' | 'maxConcurrency'>
  /** The `maxReceiveCount` of the user's own queue, on which only SQS retries. @default - the construct's queue */
  readonly ownQueueReceives?: number
}

export type Kind = 'with batch' | 'without batch'

interface Arrival extends Call {
  readonly at: number
}

export type Outcome = ReturnType<typeof measure>

const POLL_MS = 200
const SQS_CALL_MS = 8
const MAX_EVENTS = 50
const DEFAULT_TIMEOUT = 30

const called = defineEvent('Called', { version: 1, aggregateType: 'Call', schema: call })
const single = { events: [called], effects: 'transaction' } as const
const DEFINITIONS = {
  'with batch': defineConsumer('Usage', { ...single, batch: { maxEvents: MAX_EVENTS } }),
  'without batch': defineConsumer('Usage', single),
}

const deployments = new Map<string, ReturnType<typeof deployConsumers>>()

function deploy(kind: Kind, scene: Scene) {
  const settings = { maxConcurrency: 2, timeout: DEFAULT_TIMEOUT, ...scene.deploy }
  const key = JSON.stringify([kind, settings])
  const [deployed] = deployments.get(key) ?? deployConsumers(DEFINITIONS[kind], settings)
  if (deployed === undefined) throw new Error('Expected a consumer in the template')
  deployments.set(key, [deployed])
  const { ownQueueReceives } = scene
  const environment = {
    ...deployed.environment,
    [ENVIRONMENT.inboxIsShared]: 'true',
    ...(ownQueueReceives && { [ENVIRONMENT.retryGiveUpSeconds]: undefined }),
    POWERTOOLS_LOG_LEVEL: 'SILENT',
    POWERTOOLS_METRICS_DISABLED: 'true',
  }
  const maxReceiveCount = ownQueueReceives ?? deployed.queue.maxReceiveCount
  const queue = { ...deployed.queue, maxReceiveCount, retriesGoLast: false }
  return { ...deployed, timeout: settings.timeout, environment, queue }
}

/** The same seed gives both kinds of consumer the same events at the same times. */
export async function simulateScene(scene: Scene, kind: Kind, seed: number): Promise<Outcome> {
  const { seconds, until = seconds } = scene
  const deployed = deploy(kind, scene)
  const random = seededRandom(seed)
  const arrivals = planArrivals(scene, random)
  const queue = new ModelledQueue(deployed.queue)
  const table = new UsageTable(scene, random)
  /** By event ID, which is also the message's ID. */
  const sent = new Map<string, Arrival>()
  let errors = 0

  function sendArrivals(): void {
    for (let next = arrivals[sent.size]; next && next.at <= time(); next = arrivals[sent.size]) {
      const { at, ...data } = next
      const envelope = eventBridgeEvent(called.create({ aggregateId: `call-${sent.size}`, data }))
      const { eventId } = Object(envelope.detail['metadata'])
      queue.send(eventId, JSON.stringify(envelope), eventId, START + Math.floor(at * 1000))
      sent.set(eventId, next)
    }
  }
  function onError(_: unknown, event: { readonly data: unknown } | undefined): void {
    if (!Object(event?.data).isToBlame) errors += 1
  }
  const isOver = () =>
    time() >= until ||
    (time() >= seconds && queue.size === 0) ||
    scene.isOver?.(sent.size - table.handledAt.size)

  for (const [name, value] of Object.entries(deployed.environment)) vi.stubEnv(name, value)
  const disconnect = connectModels(queue, table)
  try {
    const options = { clock: { now: () => Date.now(), sleep }, random, onError }
    const handler = createConsumer(DEFINITIONS[kind], handlersOf(kind, scene) as never, options)
    // Modules load in real time, which the fake timers would not wait for.
    await import('@aws-sdk/client-sqs')
    await handler({ Records: [] })
    vi.useFakeTimers({ now: START, toFake: ['setTimeout', 'clearTimeout', 'Date', 'performance'] })
    const mapping = new ModelledMapping(queue, handler, deployed, sendArrivals)
    do {
      await vi.advanceTimersByTimeAsync(POLL_MS)
      mapping.poll()
    } while (!isOver())
    if (mapping.thrown.length > 0) throw mapping.thrown[0]
    return measure(sent, queue, table, errors)
  } finally {
    vi.useRealTimers()
    vi.unstubAllEnvs()
    disconnect()
  }
}

function planArrivals({ traffic, seconds }: Scene, random: () => number): Arrival[] {
  const inSecond = (second: number) =>
    traffic(second, random).map((data) => ({ ...data, at: second + random() }))
  return Array.from({ length: seconds }, (_, second) => inSecond(second))
    .flat()
    .sort((a, b) => a.at - b.at)
}

function handlersOf(kind: Kind, { work }: Scene): object {
  async function count(events: readonly { readonly data: Call }[], tx: Transaction): Promise<void> {
    const calls = events.map(({ data }) => data)
    await work?.(calls, tx)
    for (const [pk, added] of countByTenant(calls))
      tx.update({
        Key: { pk, sk: 'USAGE' },
        UpdateExpression: 'ADD calls :calls',
        ExpressionAttributeValues: { ':calls': added },
      })
  }
  if (kind === 'with batch') return count
  return { Called: (event: { readonly data: Call }, tx: Transaction) => count([event], tx) }
}

function countByTenant(calls: readonly Call[]): Map<string, number> {
  const counts = new Map<string, number>()
  for (const { tenant } of calls) counts.set(tenant, (counts.get(tenant) ?? 0) + 1)
  return counts
}

/** Sends the SDK's requests to the models. Returns the function that undoes this. */
function connectModels(queue: ModelledQueue, table: UsageTable): () => void {
  async function send(this: unknown, { input }: { input: never }): Promise<object> {
    if (hasTimedOut()) return never()
    if (!(this instanceof SQSClient)) return table.answer(input)
    await sleep(SQS_CALL_MS)
    return queue.answer(input)
  }
  // A spy would keep every call.
  const clients = [DynamoDBClient, DynamoDBDocumentClient, SQSClient]
  for (const { prototype } of clients) Object.assign(prototype, { send })
  return () => {
    for (const { prototype } of clients) Reflect.deleteProperty(prototype, 'send')
  }
}

function measure(
  sent: ReadonlyMap<string, Arrival>,
  queue: ModelledQueue,
  table: UsageTable,
  errors: number,
) {
  const { handledAt, counters, transactions } = table
  const events = [...sent].map(([id, arrival]) => ({ id, ...arrival }))
  const handled = events.filter(({ id }) => handledAt.has(id))
  const innocent = events.filter(({ isToBlame }) => !isToBlame)
  // An event that still waits counts with its delay so far.
  const delays = innocent.map(({ id, at }) => (handledAt.get(id) ?? time()) - at).sort((a, b) => a - b)
  const percentile = (share: number) => Number(delays[Math.floor(share * (delays.length - 1))])
  return {
    counters,
    /** What the counters must be, according to the inbox's records. */
    expectedCounters: countByTenant(handled),
    /** The events that have left the queue, but are neither handled nor dead letters. */
    lost: events.filter(({ id }) => !handledAt.has(id) && !queue.has(id) && !queue.deadLetters.has(id))
      .length,
    seconds: time(),
    eventsPerSecond: handled.length / time(),
    transactionsPerEffect: transactions / handled.length,
    // The remaining figures only count innocent events.
    errors,
    deadLetters: innocent.filter(({ id }) => queue.deadLetters.has(id)).length,
    unhandled: innocent.filter(({ id }) => !handledAt.has(id)).length,
    medianDelay: percentile(0.5),
    p99Delay: percentile(0.99),
  }
}
