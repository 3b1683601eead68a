import { readFileSync } from 'node:fs'
import { DynamoDBClient, UpdateItemCommand } from '@aws-sdk/client-dynamodb'
import { SQSClient } from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { afterAll, expect, it, vi } from 'vitest'
import { createConsumer, defineConsumer, RetryLaterError } from '../../../lib/index.js'
import { orderPaid } from '../../support/events.js'
import { FakeClock, START } from '../../support/fake-clock.js'
import { setUpSqs } from '../../support/mocked-sqs.js'
import { capturedOutput } from '../../support/output.js'
import { paid, receivedBatch, stubRetryVariables } from '../set-up.js'

const output = capturedOutput()
setUpSqs(mockClient(SQSClient))
const table = mockClient(DynamoDBClient)
afterAll(() => table.restore())

it("logs a pause with its event, in a line that the runbook's filter finds", async () => {
  stubRetryVariables()
  vi.stubEnv('OUTBOX_RATE_LIMIT', 'limit 525 25')
  table.onAnyCommand().resolves({})
  table.on(UpdateItemCommand).resolves({ Attributes: { nextAt: { N: `${START + 525}` } } })
  const causes: object[] = []
  const handler = createConsumer(
    defineConsumer('Mail', { events: [orderPaid], effects: 'repeatable' }),
    {
      OrderPaid: ({ eventId, eventType, aggregateId }) => {
        causes.push({ eventId, eventType, aggregateId, errorCode: 'Quota' })
        throw new RetryLaterError('Quota', { seconds: 60, pausesRateLimit: true })
      },
    },
    { clock: new FakeClock() },
  )
  await handler(receivedBatch([paid()], {}), { getRemainingTimeInMillis: () => 30_000 })

  const phrase = readFileSync('docs/operations.md', 'utf8').match(/--filter-pattern '"(paused.*?)"'/)?.[1]
  const found = output()
    .split('\n')
    .filter((line) => line.includes(String(phrase)))
  expect(causes).toHaveLength(1)
  expect(found.map((line) => JSON.parse(line))).toMatchObject(causes)
})
