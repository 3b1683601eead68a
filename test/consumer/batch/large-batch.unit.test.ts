import { SQSClient } from '@aws-sdk/client-sqs'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { beforeEach, expect, it, vi } from 'vitest'
import { createConsumer } from '../../../lib/index.js'
import { payment } from '../../support/events.js'
import { rawClient } from '../../support/mocked-outbox.js'
import { setUpSqs } from '../../support/mocked-sqs.js'
import { capturedOutput } from '../../support/output.js'
import { stubRetryVariables } from '../set-up.js'
import { batchOf, defineTotals, type Handler } from './set-up.js'

const MESSAGES = 200

capturedOutput()
const sqs = setUpSqs(mockClient(SQSClient))
beforeEach(() => {
  stubRetryVariables()
  vi.stubEnv('OUTBOX_INBOX_TABLE_NAME', 'inbox')
})

function deliver(handler: Handler, attempt: number) {
  const client = DynamoDBDocumentClient.from(rawClient())
  mockClient(client).resolves({})
  const events = Array.from({ length: MESSAGES }, (_, index) => payment(String(index)))
  return createConsumer(defineTotals(99), handler, { client })(batchOf(events, attempt))
}

it.each<[string, Handler, number]>([
  ['come again', () => undefined, 2],
  ['fail', () => Promise.reject(new Error('Down')), 1],
])('has at most 50 calls to SQS open if all messages %s', async (_, handler, attempt) => {
  const open = { now: 0, most: 0 }
  let answer = () => {}
  const answered = new Promise<void>((resolve) => {
    answer = resolve
  })
  sqs.onAnyCommand().callsFake(async () => {
    open.now += 1
    open.most = Math.max(open.most, open.now)
    // All other messages can reach SQS before this callback, because they wait for no I/O.
    if (open.now === 50) setImmediate(answer)
    await answered
    open.now -= 1
    return {}
  })
  await deliver(handler, attempt)
  expect([open.most, sqs.calls().length]).toEqual([50, MESSAGES])
})

it('does not join the signals of its messages with `AbortSignal.any`, whose checks visit them all on Node 24', async () => {
  const any = vi.spyOn(AbortSignal, 'any')
  expect(await deliver(() => undefined, 1)).toEqual({ batchItemFailures: [] })
  expect(any.mock.calls.filter(([signals]) => signals.length > 2)).toEqual([])
})
