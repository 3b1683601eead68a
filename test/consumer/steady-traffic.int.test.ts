import { SQSClient } from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it, onTestFinished, vi } from 'vitest'
import { eventBridgeEvent, sqsEvent } from '../../lib/testing/index.js'
import { seededRandom } from '../../local/cloud/time/seeded-random.js'
import { useDynamoDbEngine } from '../support/dynamodb-engine.js'
import { payment } from '../support/events.js'
import { setUpOrderConsumer } from '../support/order-consumer.js'
import { capturedOutput } from '../support/output.js'

capturedOutput()
const engine = useDynamoDbEngine()

const EVENTS = 80
const HOLD = { deadlineSeconds: 600, retrySeconds: 10, queueUrl: 'queue', deadLetterQueueUrl: 'dead' }

it('two shuffled events per second on one aggregate are delayed no longer than the shuffle itself', async () => {
  const sqs = mockClient(SQSClient)
  sqs.onAnyCommand().resolves({})
  vi.stubEnv('AWS_REGION', 'us-east-1')
  vi.useFakeTimers({ toFake: ['Date'] })
  onTestFinished(() => {
    sqs.restore()
    vi.unstubAllEnvs()
    vi.useRealTimers()
  })
  const start = Date.now()
  const delays: number[] = []
  const setup = setUpOrderConsumer(
    await engine.table(),
    { allEventsOf: 'Order', hold: { start: 'first', ...HOLD } },
    ({ aggregateVersion = 0 }) => delays.push(Date.now() - start - aggregateVersion * 500),
  )
  // Each event is up to two seconds late.
  const random = seededRandom(1)
  const queue = Array.from({ length: EVENTS }, (_, index) => ({
    body: eventBridgeEvent(payment('o', index + 1)),
    visibleAt: start + (index + 1) * 500 + Math.floor(random() * 2000),
    attempt: 1,
  }))

  let held = 0
  const take = () => queue.sort((a, b) => a.visibleAt - b.visibleAt).shift()
  for (let message = take(); message !== undefined; message = take()) {
    const { body, visibleAt, attempt } = message
    vi.setSystemTime(visibleAt)
    const { batchItemFailures } = await setup.handler(sqsEvent([body], { attempt }))
    if (batchItemFailures.length === 0) continue
    held += 1
    expect(attempt, 'a message is a duplicate at its first check').toBe(1)
    queue.push({ body, visibleAt: visibleAt + HOLD.retrySeconds * 1000, attempt: attempt + 1 })
  }

  expect(held).toBeGreaterThan(EVENTS / 4)
  expect(setup.seenOrder).toEqual([
    '1 first',
    ...Array.from({ length: EVENTS - 1 }, (_, at) => `${at + 2} next`),
  ])
  expect(Math.max(...delays)).toBeLessThan(2000)
})
