// Runs the real `createConsumer` through a backlog in exact time, in which the clock jumps from one wait to the next.
// Lambda's poller, its processors, DynamoDB and the provider are models.

import type { DynamoDBClient, UpdateItemInput } from '@aws-sdk/client-dynamodb'
import { createConsumer } from 'serverless-outbox'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import type { Clock } from '../../lib/util/clock.js'
import { seededRandom } from '../../local/cloud/time/seeded-random.js'
import { LambdaClock, WHOLE_PROCESSOR } from '../drain/lambda-clock.js'
import { counted } from '../handlers/counter.js'
import { type Deployment, mailer, RESOURCE } from './deployment.js'
import { ModelledItem } from './modelled-item.js'
import { Processor } from './processor.js'

/** Milliseconds. A receive is not billed. */
const LATENCY = { table: 8, receive: 30 } as const
export const MEGABYTES = 256
const SILENT = { POWERTOOLS_LOG_LEVEL: 'SILENT', POWERTOOLS_METRICS_DISABLED: 'true' } as const

interface BacklogOptions {
  /** The number of events. */
  readonly backlog: number
  /** The provider's usual milliseconds for an answer. Each answer takes from half to one and a half times that. */
  readonly answer: number
  /** The handler's work before its call, in milliseconds of a whole processor. */
  readonly cpu: number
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
  { backlog, answer, cpu, sleep }: BacklogOptions,
): Promise<BacklogResult> {
  const clock = new LambdaClock(WHOLE_PROCESSOR, () => 0)
  const tables = new Tables(clock)
  const starts: number[] = []
  const random = seededRandom(1)
  const instances = Array.from({ length: maxConcurrency }, () => {
    const processor = new Processor(clock, MEGABYTES)
    const callProvider = async (): Promise<void> => {
      if (sleep !== undefined) await processor.sleep(sleep)
      processor.compute(cpu)
      await processor.call(() => {
        starts.push(clock.now())
        return clock.sleep(answer * (0.5 + random()))
      })
    }
    const send = ({ input }: { readonly input: UpdateItemInput }): Promise<object> =>
      processor.call(() => tables.answer(input))
    const client = { config: { translateConfig: {} }, send } as unknown as DynamoDBClient
    const options = { client, clock: processor, random, ...(sleep !== undefined && { concurrency: 1 }) }
    return { processor, handler: createConsumer(mailer, { [counted.type]: callProvider }, options) }
  })
  // An instance loads modules in real time, and the clock would not wait for that.
  await Promise.all(instances.map(({ handler }) => handler({ Records: [] })))

  const began = clock.now()
  const queue = Array.from({ length: backlog }, (_, index) => queueRecord(`m-${index}`, began))
  const billed: number[] = []
  await Promise.all(
    instances.map(async ({ processor, handler }) => {
      while (queue.length > 0) {
        const Records = queue.splice(0, batchSize)
        await processor.sleep(LATENCY.receive)
        const invokedAt = clock.now()
        const getRemainingTimeInMillis = (): number => invokedAt + timeout - processor.now()
        const { batchItemFailures } = await handler({ Records }, { getRemainingTimeInMillis })
        if (batchItemFailures.length > 0) throw new Error('An event of the backlog went back to the queue')
        billed.push(processor.now() - invokedAt)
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

/** Stands in for DynamoDB. It has the limit's item, and accepts all of the inbox's calls. */
class Tables {
  turnWrites = 0
  readonly #clock: Clock
  readonly #turns = new ModelledItem()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  async answer(input: UpdateItemInput): Promise<object> {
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
