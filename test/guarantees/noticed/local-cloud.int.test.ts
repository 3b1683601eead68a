// Confirms three rows of the simulation with the real template, bundled functions and alarms. Each consumer still deletes
// some messages, so it looks alive. They share one cloud, because that is quicker.
//
// - NoCredit: the provider's credit is used up, so every call gets a pause of an hour. Skipped events make no call.
// - OneRefused: one event always gets a pause of a day. The other events' calls succeed.
// - Throttled: Lambda throttles most invocations of a consumer without a rate limit.

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CloudWatch } from '@aws-sdk/client-cloudwatch'
import { Lambda } from '@aws-sdk/client-lambda'
import { Duration } from 'aws-cdk-lib'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { defineConsumer, defineEvent } from 'serverless-outbox'
import { RateLimit } from 'serverless-outbox/cdk'
import type { LocalCloud } from 'serverless-outbox/local'
import { expect, it, onTestFinished } from 'vitest'
import * as z from 'zod'
import { responseBody } from '../../../local/cloud/gateway/gateway-message.js'
import { bundleFunction } from '../../support/cloud/bundle-function.js'
import { setUpOutboxCloud } from '../../support/cloud/outbox-cloud.js'

const HANDLER = `
  import * as z from 'zod'
  import { createConsumer, defineConsumer, defineEvent, RetryLaterError, withTurns } from '../../../lib/index.js'
  const name = process.env.OUTBOX_CONSUMER_NAME
  const happened = defineEvent(name, { version: 1, aggregateType: 'Thing', schema: z.any() })
  const callProvider = withTurns(async ({ data }, turn) => {
    if (data.isSkipped) return
    await turn()
    if (data.retryAfter)
      throw new RetryLaterError('TooManyRequests', { seconds: data.retryAfter, pausesRateLimit: true })
  })
  export const handler = createConsumer(defineConsumer(name, { events: [happened], effects: 'outside' }), {
    [name]: name === 'Throttled' ? () => {} : callProvider,
  })`

const CONSUMERS = ['NoCredit', 'OneRefused', 'Throttled'] as const
type Consumer = (typeof CONSUMERS)[number]

const MINUTE = 60_000
const DURATION = 120 * MINUTE
/** Lambda runs one of this many invocations, so it throttles 97%. */
const ONE_IN = 33

interface Data {
  readonly isSkipped?: boolean
  /** The seconds of the pause that the provider asks for. Without it, the call succeeds. */
  readonly retryAfter?: number
}

/** Events from `first` until the end. Times are milliseconds from the start. */
const repeat = (consumer: Consumer, first: number, interval: number, data: Data = {}) =>
  Array.from({ length: Math.ceil((DURATION - first) / interval) }, (_, index) => ({
    at: first + index * interval,
    consumer,
    data,
  }))

const EVENTS = [
  { at: 0, consumer: 'NoCredit', data: { retryAfter: 3600 } } as const,
  ...repeat('NoCredit', 10 * MINUTE, 20 * MINUTE, { isSkipped: true }),

  { at: 0, consumer: 'OneRefused', data: { retryAfter: 24 * 3600 } } as const,
  // The refused event renews its pause every 15 minutes. Another event only gets a turn if it is already waiting by then.
  ...repeat('OneRefused', 15 * MINUTE - 10_000, 15 * MINUTE),

  // With exactly four minutes, messages would come back at the same instant, and chance would decide which share a batch.
  ...repeat('Throttled', 0, 4 * MINUTE - 5_000),
].sort((one, other) => one.at - other.at)

/** Each consumer has an event type of its own. */
const eventOf = (consumer: Consumer) =>
  defineEvent(consumer, { version: 1, aggregateType: 'Thing', schema: z.any() })

async function setUp() {
  const code = await mkdtemp(join(tmpdir(), 'outbox-noticed-'))
  onTestFinished(() => rm(code, { recursive: true }))
  bundleFunction({ contents: HANDLER, resolveDir: import.meta.dirname }, code)
  const { cloud, outbox } = await setUpOutboxCloud(
    () => ({ sweeper: { interval: Duration.hours(1) } }),
    {},
    {},
    (stack, construct) => {
      for (const name of CONSUMERS)
        construct.addConsumer(defineConsumer(name, { events: [eventOf(name)], effects: 'outside' }), {
          rateLimit:
            name === 'Throttled'
              ? undefined
              : new RateLimit(stack, `${name}Limit`, { events: 2, per: Duration.seconds(1) }),
          handler: new LambdaFunction(stack, `${name}Handler`, {
            runtime: Runtime.NODEJS_26_X,
            handler: 'index.handler',
            code: Code.fromAsset(code),
            timeout: Duration.seconds(name === 'Throttled' ? 30 : 60),
          }),
        })
    },
  )
  const cloudWatch = new CloudWatch(cloud.clientConfig)
  onTestFinished(() => cloudWatch.destroy())
  const start = cloud.clock.now()
  const minuteOf = (time: Date | undefined): number => (Number(time) - start) / MINUTE

  const advanceTo = (time: number) => cloud.clock.advance(Math.max(0, start + time - cloud.clock.now()))

  const runEvents = async (): Promise<void> => {
    for (const [index, { at, consumer, data }] of EVENTS.entries()) {
      await advanceTo(at)
      await outbox.transact((tx) => tx.publish(eventOf(consumer).create({ aggregateId: `${index}`, data })))
    }
    await advanceTo(DURATION)
  }

  /** The consumer's alarms that are on, by the last part of their names. */
  const firing = async (consumer: Consumer) => {
    const { MetricAlarms = [] } = await cloudWatch.describeAlarms({
      AlarmNamePrefix: `Shop-Outbox-${consumer}-`,
      StateValue: 'ALARM',
    })
    return MetricAlarms.map(({ AlarmName = '', StateReason = '', StateTransitionedTimestamp }) => ({
      name: AlarmName.replace(/^.*-[0-9A-F]{8}-/, ''),
      minute: minuteOf(StateTransitionedTimestamp),
      value: Math.max(...JSON.parse(/\[.*\]/.exec(StateReason)?.[0] ?? '[]')),
    }))
  }

  /** The most minutes that have passed without a deletion from the consumer's queue. */
  const longestWithoutDeletion = (consumer: Consumer): number => {
    const deletions = cloud
      .calls({ service: 'sqs', operation: 'DeleteMessageBatch' })
      .filter(({ input }) => input['QueueUrl'] === queueOf(cloud, consumer))
      .map(({ at }) => Number(at))
    const ends = [...deletions, cloud.clock.now()]
    return Math.max(...ends.map((end, index) => end - (ends[index - 1] ?? start))) / MINUTE
  }
  return { cloud, runEvents, firing, longestWithoutDeletion }
}

const queueOf = (cloud: LocalCloud, consumer: Consumer) => cloud.physicalId(`Shop/Outbox/${consumer}/Queue`)

/** Sets the function's concurrency just before each batch reaches it. */
function throttleMostly(cloud: LocalCloud, consumer: Consumer): void {
  const lambda = new Lambda(cloud.clientConfig)
  onTestFinished(() => lambda.destroy())
  const FunctionName = cloud.physicalId(`Shop/${consumer}Handler`)
  let batches = 0
  cloud.intercept(async ({ operation, input }, next) => {
    const response = await next()
    if (operation !== 'ReceiveMessage' || input['QueueUrl'] !== queueOf(cloud, consumer)) return response
    const { Messages } = responseBody(response)
    if (Array.isArray(Messages) && Messages.length > 0) {
      const ReservedConcurrentExecutions = batches++ % ONE_IN === 0 ? 1 : 0
      await lambda.putFunctionConcurrency({ FunctionName, ReservedConcurrentExecutions })
    }
    return response
  })
}

const between = (from: number, to: number) =>
  expect.toSatisfy((minute: number) => minute >= from && minute <= to, `from ${from} to ${to}`)

it('endless pauses and heavy throttling raise an alarm, although some messages are still deleted', async () => {
  const { cloud, runEvents, firing, longestWithoutDeletion } = await setUp()
  throttleMostly(cloud, 'Throttled')
  await runEvents()

  // A pause is healthy for its first hour.
  const failing = { name: 'consumer-failing', minute: between(60, 90) }
  expect.soft(await firing('NoCredit'), 'NoCredit').toMatchObject([failing])
  expect.soft(await firing('OneRefused'), 'OneRefused').toMatchObject([failing])
  expect
    .soft(await firing('Throttled'), 'Throttled')
    .toEqual([{ name: 'consumer-stalled', minute: between(0, 120), value: 1 }])

  // `consumer-stalled` also fires after 50 minutes without a deletion. That rule alone would have stayed silent.
  for (const consumer of CONSUMERS) expect.soft(longestWithoutDeletion(consumer), consumer).toBeLessThan(50)
})
