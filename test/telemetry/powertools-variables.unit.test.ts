import { DynamoDBClient, PutItemCommand } from '@aws-sdk/client-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { createConsumer, defineConsumer } from '../../lib/index.js'
import { METRIC, METRICS_NAMESPACE } from '../../lib/telemetry/names.js'
import { PowertoolsSink } from '../../lib/telemetry/powertools-sink.js'
import { eventBridgeEvent } from '../../lib/testing/index.js'
import { orderPaid, payment } from '../support/events.js'
import { capturedOutput } from '../support/output.js'

const output = capturedOutput()
afterEach(() => vi.unstubAllEnvs())

/** Counts one event in total and for its type, and returns the metric lines on stdout. */
function writtenMetrics() {
  const sink = new PowertoolsSink({ serviceName: 'shop', eventTypes: ['OrderPaid'] })
  sink.count(METRIC.deduplicated, 1)
  sink.ofType('OrderPaid')?.count(METRIC.deduplicated, 1)
  sink.flush()
  return output()
    .split('\n')
    .filter((line) => line.includes('CloudWatchMetrics'))
    .map((line) => JSON.parse(line))
}

/** Delivers an event that the inbox has already recorded as done, and returns how often the effect ran. */
async function effectsOfDuplicate() {
  const client = new DynamoDBClient({ region: 'eu-west-1' })
  const done = { name: 'ConditionalCheckFailedException', Item: { obInboxStatus: { S: 'COMPLETED' } } }
  mockClient(client).on(PutItemCommand).rejects(Object.assign(new Error(), done))
  const effect = vi.fn()
  vi.stubEnv('OUTBOX_INBOX_TABLE_NAME', 'inbox')
  const mail = defineConsumer('Mail', { events: [orderPaid], effects: 'outside' })
  await createConsumer(mail, { OrderPaid: effect }, { client })(eventBridgeEvent(payment('o-1')))
  return effect.mock.calls.length
}

describe('in Lambda', () => {
  beforeEach(() => void vi.stubEnv('AWS_LAMBDA_INITIALIZATION_TYPE', 'on-demand'))

  it.each([
    ['POWERTOOLS_METRICS_DISABLED', 'true'],
    ['POWERTOOLS_METRICS_DISABLED', ''],
    ['POWERTOOLS_DEV', '1'],
    ['POWERTOOLS_METRICS_NAMESPACE', 'Mine'],
    ['POWERTOOLS_SERVICE_NAME', 'mine'],
    ['POWERTOOLS_LOG_LEVEL', 'SILENT'],
  ])('the metrics that alarms read are written despite %s=%s', (name, value) => {
    vi.stubEnv(name, value)
    const line = { service: 'shop', _aws: { CloudWatchMetrics: [{ Namespace: METRICS_NAMESPACE }] } }
    expect(writtenMetrics()).toMatchObject([line, line])
    expect(process.env[name]).toBe(value)
  })

  it('the inbox skips a duplicate despite POWERTOOLS_IDEMPOTENCY_DISABLED', async () => {
    vi.stubEnv('POWERTOOLS_IDEMPOTENCY_DISABLED', 'true')
    expect(await effectsOfDuplicate()).toBe(0)
    expect(process.env['POWERTOOLS_IDEMPOTENCY_DISABLED']).toBe('true')
  })
})

describe('in a unit test', () => {
  it('POWERTOOLS_METRICS_DISABLED switches the metrics off', () => {
    vi.stubEnv('POWERTOOLS_METRICS_DISABLED', 'true')
    expect(writtenMetrics()).toEqual([])
  })

  it('POWERTOOLS_IDEMPOTENCY_DISABLED switches the inbox off', async () => {
    vi.stubEnv('POWERTOOLS_IDEMPOTENCY_DISABLED', 'true')
    expect(await effectsOfDuplicate()).toBe(1)
  })
})
