// Runs the real `createConsumer` through a backlog in exact time: computing takes no time, and the clock jumps from one
// wait to the next. Lambda's poller, DynamoDB and the provider are models.

import type { DynamoDBClient, UpdateItemInput } from '@aws-sdk/client-dynamodb'
import { createConsumer } from 'serverless-outbox'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import type { Clock } from '../../lib/util/clock.js'
import { LambdaClock, WHOLE_PROCESSOR } from '../drain/lambda-clock.js'
import { counted } from '../handlers/counter.js'
import { type Deployment, mailer, RESOURCE } from './deployment.js'
import { TurnsItem } from './turns-item.js'

/** Milliseconds. A receive is not billed. */
const LATENCY = { provider: 200, table: 8, receive: 30 } as const
const SILENT = { POWERTOOLS_LOG_LEVEL: 'SILENT', POWERTOOLS_METRICS_DISABLED: 'true' } as const

interface BacklogOptions {
  /** The number of events. */
  readonly backlog: number
  /** The handler sleeps for these milliseconds before its call, and gets one event at a time. @default - it does not */
  readonly sleep?: number
}

export interface BacklogResult {
  /** When the provider was called, in milliseconds and in ascending order. */
  readonly starts: readonly number[]
  /** How long the whole backlog took. */
  readonly seconds: number
  readonly billedSeconds: number
  readonly invocations: number
  /** Writes to the limit's item, including those whose condition failed. */
  readonly turnWrites: number
}

/** @throws Error if an event goes back to the queue, which the construct's sizes must prevent */
export async function runBacklog(deployment: Deployment, options: BacklogOptions): Promise<BacklogResult> {
  const variables = { ...deployment.variables, ...SILENT }
  const before = { ...process.env }
  Object.assign(process.env, variables)
  try {
    return await drainQueue(deployment, options)
  } finally {
    for (const name of Object.keys(variables)) delete process.env[name]
    Object.assign(process.env, before)
  }
}

async function drainQueue(
  { timeout, batchSize, maxConcurrency }: Deployment,
  { backlog, sleep }: BacklogOptions,
): Promise<BacklogResult> {
  const clock = new LambdaClock(WHOLE_PROCESSOR, () => 0)
  const tables = new Tables(clock)
  const starts: number[] = []
  const callProvider = async (): Promise<void> => {
    if (sleep !== undefined) await clock.sleep(sleep)
    starts.push(clock.now())
    await clock.sleep(LATENCY.provider)
  }
  const client = tables as unknown as DynamoDBClient
  const options = { client, clock, ...(sleep !== undefined && { concurrency: 1 }) }
  const instances = Array.from({ length: maxConcurrency }, () =>
    createConsumer(mailer, { [counted.type]: callProvider }, options),
  )
  // An instance loads modules in real time, and the clock would not wait for that.
  await Promise.all(instances.map((handler) => handler({ Records: [] })))

  const began = clock.now()
  const queue = Array.from({ length: backlog }, (_, index) => queueRecord(`m-${index}`, began))
  const billed: number[] = []
  await Promise.all(
    instances.map(async (handler) => {
      while (queue.length > 0) {
        const Records = queue.splice(0, batchSize)
        await clock.sleep(LATENCY.receive)
        const invokedAt = clock.now()
        const getRemainingTimeInMillis = (): number => invokedAt + timeout - clock.now()
        const { batchItemFailures } = await handler({ Records }, { getRemainingTimeInMillis })
        if (batchItemFailures.length > 0) throw new Error('An event of the backlog went back to the queue')
        billed.push(clock.now() - invokedAt)
      }
    }),
  )
  return {
    starts,
    seconds: (clock.now() - began) / 1_000,
    billedSeconds: billed.reduce((sum, time) => sum + time, 0) / 1_000,
    invocations: billed.length,
    turnWrites: tables.turnWrites,
  }
}

function queueRecord(id: string, sentAt: number): object {
  return {
    messageId: id,
    receiptHandle: id,
    body: JSON.stringify(eventBridgeEvent(counted.create({ aggregateId: id, data: {} }))),
    eventSourceARN: RESOURCE,
    attributes: { ApproximateReceiveCount: '1', SentTimestamp: `${sentAt}` },
  }
}

/** Stands in for DynamoDB's client. It has the limit's item, and accepts all of the inbox's calls. */
class Tables {
  readonly config: object = {}
  turnWrites = 0
  readonly #clock: Clock
  readonly #turns = new TurnsItem()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  async send({ input }: { readonly input: UpdateItemInput }): Promise<object> {
    await this.#clock.sleep(LATENCY.table / 2)
    try {
      if (input.Key?.['pk']?.S !== 'TURNS') return {}
      this.turnWrites += 1
      return this.#turns.update(input)
    } finally {
      await this.#clock.sleep(LATENCY.table / 2)
    }
  }
}
