import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { METRIC, METRICS_NAMESPACE } from '../../lib/telemetry/names.js'
import { PowertoolsSink } from '../../lib/telemetry/powertools-sink.js'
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
})

describe('in a unit test', () => {
  it('POWERTOOLS_METRICS_DISABLED switches the metrics off', () => {
    vi.stubEnv('POWERTOOLS_METRICS_DISABLED', 'true')
    expect(writtenMetrics()).toEqual([])
  })
})
