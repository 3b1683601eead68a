import { SQSClient } from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { openTelemetry } from '../../lib/opentelemetry/index.js'
import { eventBridgeEvent, sqsEvent } from '../../lib/testing/index.js'
import { stubHoldVariables } from '../consumer/set-up.js'
import { useDynamoDbEngine } from '../support/dynamodb-engine.js'
import { orderPaid } from '../support/events.js'
import { setUpSqs } from '../support/mocked-sqs.js'
import { type Sdk, startSdk } from '../support/opentelemetry.js'
import { setUpOrderConsumer } from '../support/order-consumer.js'
import { capturedOutput } from '../support/output.js'

capturedOutput()
const engine = useDynamoDbEngine()
setUpSqs(mockClient(SQSClient))
let sdk: Sdk
beforeEach(() => {
  sdk = startSdk()
})
afterEach(() => sdk.stop())

/** The writer's span ID is the version, repeated. */
function message(aggregateVersion: number) {
  const traceparent = `00-${'a'.repeat(32)}-${String(aggregateVersion).repeat(16)}-01`
  const data = { cents: 1, currency: 'EUR' }
  return sqsEvent([
    eventBridgeEvent(orderPaid.create({ aggregateId: 'o', aggregateVersion, traceparent, data })),
  ])
}

async function setUp(before?: Parameters<typeof setUpOrderConsumer>[2]) {
  stubHoldVariables(600, 10)
  return setUpOrderConsumer(await engine.table(), { tracing: openTelemetry(), order: 'fromFirst' }, before)
}

const spanSummaries = () =>
  sdk.spans().map(({ links, attributes }) => {
    const from = 'messaging.message.id' in attributes ? 'message' : 'copy'
    return `${links[0]?.context.spanId[0]} ${from} ${attributes['error.type'] ?? attributes['outbox.outcome']}`
  })

it('a held event that is handled from its copy links to the span that wrote it', async () => {
  const { handler } = await setUp(({ aggregateVersion }) => {
    if (aggregateVersion === 3) throw new TypeError('No')
  })
  const second = message(2)
  for (const batch of [second, message(3), message(1), second]) await handler(batch)
  expect(spanSummaries()).toEqual([
    '2 message held',
    '3 message held',
    '1 message handled',
    '2 copy handled',
    '3 copy TypeError',
    '2 message duplicate',
  ])
  expect(new Set(sdk.spans().map(({ name }) => name))).toEqual(new Set(['process queue']))
})

it("a copy's span ends when time runs out, even if its handler never does", async () => {
  const { handler } = await setUp(async ({ aggregateVersion }) => {
    if (aggregateVersion === 1) return
    // A copy's time is up after 59 seconds.
    vi.advanceTimersByTime(59_000)
    await new Promise(() => {})
  })
  await handler(message(2))
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  await handler(message(1), { getRemainingTimeInMillis: () => 60_000 })
  expect(spanSummaries()).toEqual(['2 message held', '1 message handled', '2 copy OutOfTime'])
})
